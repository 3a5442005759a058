// The catalog as one statement sees it, for the functions that read it and the names of the reg*
// types. Nothing waits.
#pragma once

#include "sql/system/catalog_view.h"
#include "values/functions/eval_context.h"

namespace quorate::sql {

// What the functions know besides the catalog.
struct CatalogFacts {
  Oid role = kPostgresRole;  // the current one
  int64_t node_start = 0;    // a timestamp
  CatalogPtr present = {};   // while the past is read: roles and privileges are this one's
  CatalogPtr snapshot = {};  // what pg_catalog shows instead (sql/catalog/snapshot_catalog.h)
};

class CatalogReader final : public CatalogNames {
 public:
  // `path`: the search path's schemas in order; pg_catalog is added where it isn't named.
  CatalogReader(CatalogPtr catalog, Oid database, std::vector<std::string> path,
                CatalogFacts facts = {});
  // `view` must outlive it.
  explicit CatalogReader(const system::CatalogView& view)
      : CatalogReader(CatalogPtr(CatalogPtr(), &view.catalog()), view.database(), view.path()) {}

  Result<Oid> resolve(Oid type, std::string_view name) const override;
  std::string name_of(Oid type, Oid object) const override;

  const system::CatalogView& view() const { return view_; }
  const CatalogFacts& facts() const { return facts_; }
  void set_session(const EvalContext* session) { view_.set_session(session); }

 private:
  CatalogPtr catalog_;
  system::CatalogView view_;
  CatalogFacts facts_;
};

// A session, as the functions that read the catalog see it.
class CatalogSession : public SessionFunctions {
 public:
  // kUnavailable while constants are folded: the call is left to the execution.
  static Result<CatalogReader> reader_of(const EvalContext& context);

 private:
  virtual Result<CatalogReader> catalog_reader() const = 0;
};

namespace system {

// The columns that a table's expression names, in order of their numbers.
std::vector<ColumnId> check_columns(const TableDescriptor& table, std::string_view sql);

}  // namespace system
}  // namespace quorate::sql
