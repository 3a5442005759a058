// The privileges on relations that a statement needs. They are gathered during its analysis and
// checked at the end of it. A plan is kept for one role and one version of the catalog, so running
// it needs no further check.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/catalog/routine.h"
#include "values/types/acl_item.h"

namespace quorate::sql {

class AccessList {
 public:
  using Entry = uint32_t;  // one mention of a relation; 0: none

  // One of `table` and `system` is set. `views`: those being expanded, outermost first.
  Entry add(TablePtr table, const SystemTable* system, const std::vector<TablePtr>& views,
            uint32_t privileges);
  // After a view's query was analyzed: the next entry is the relation that writes go to.
  void expanded(Entry view, const Query& query);
  Entry last() const { return static_cast<Entry>(entries_.size()); }
  // Column 0: any column will do. Any other number that is no column's: the whole relation.
  void need(Entry entry, uint32_t privilege, ColumnId column = 0);
  void need_lock(const Relation& r);
  void clear() { entries_.clear(); }
  Status check(const AnalyzeContext& context) const;

  // --- for row_security.h ---
  bool has_row_security(const AnalyzeContext& context) const;
  // Of a view that is written to: the entry of the table below it.
  Entry table_below(Entry entry) const;
  // Whose rights count today, or counted at the time that is read.
  Oid role_of(Entry entry, const AnalyzeContext& context, bool in_past) const;
  bool needs(Entry entry, uint32_t privilege) const;
  // A policy of `table` was analyzed as a view, from entry `first` on. It reads its own row
  // without privileges, and other tables with the rights that count for `table`.
  void adopt_policy(Entry first, Entry table);

 private:
  struct Use {
    TablePtr table;
    const SystemTable* system = nullptr;
    TablePtr view;  // whose query names it; null: the statement does
    std::map<ColumnId, uint32_t> needs;
    std::vector<ColumnId> base_columns;  // of a view
  };
  static Status check_held(const Use& use, const AnalyzeContext& context,
                           const CatalogSnapshot& catalog, Oid role);
  static Status check_past(const Use& use, const AnalyzeContext& context);
  static Status check_held_then(const Use& use, const AnalyzeContext& context, Oid role);
  Status check_lent_in_past(const Use& use, const AnalyzeContext& context) const;

  std::vector<Use> entries_;
};

// Whose privileges and policies count: today's, also if the past is read.
inline const CatalogSnapshot& present_catalog(const AnalyzeContext& context) {
  return context.present ? *context.present : *context.catalog;
}
// Whether those of the time that is read must allow the statement too (docs/decisions/0120).
bool needs_past_rights(const AnalyzeContext& context);
// 42501 unless `outer` existed at the time of `past`, and the session's role could SET ROLE to it.
Status check_role_in_past(const CatalogSnapshot& past, const CatalogSnapshot& present, Oid database,
                          Oid session, Oid outer);
// The routines that a view or a policy calls, at any depth. None if it may read more than one relation.
std::optional<std::vector<RoutinePtr>> routines_of_closed(const CatalogSnapshot& catalog,
                                                          const ViewDefinition& condition);
// The table itself if it was dropped since.
TablePtr present_table(const AnalyzeContext& context, const TablePtr& table);

// 42501 unless the current role holds one of the privileges on the object.
Status require_privilege(const AnalyzeContext& context, Oid object, uint32_t privileges);
// USAGE, if there is such a schema.
Status require_schema_usage(const AnalyzeContext& context, std::string_view schema);
Status require_language(const AnalyzeContext& context, std::string_view name);
Status require_checkpoint_role(const AnalyzeContext& context);
// The default of an identity column needs no privilege on its sequence.
void trust_identity_default(const TableDescriptor& table, std::string_view sql, Expr* e);

}  // namespace quorate::sql
