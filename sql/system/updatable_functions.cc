// What can be written to a relation.
#include "sql/analyze/routines.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/views.h"

namespace quorate::sql::system {
namespace {

constexpr int64_t kTakesUpdate = 4, kTakesInsert = 8, kTakesDelete = 16;

// `column`: a number; 0: any.
int64_t events_taken(const CatalogReader& r, Oid relation, size_t column, bool by_triggers) {
  const TablePtr t = r.view().catalog().table(relation);
  if (t == nullptr || t->composite || t->materialized) return 0;
  if (!t->view) return kTakesUpdate | kTakesInsert | kTakesDelete;
  int64_t events = 0;
  for (const auto& [command, bit] : {std::pair(Command::kUpdate, kTakesUpdate),
                                     {Command::kInsert, kTakesInsert},
                                     {Command::kDelete, kTakesDelete}})
    if (by_triggers && has_instead_trigger(*t, command)) events |= bit;
  const Source source{r.view().catalog(), r.view().database(), nullptr, nullptr, nullptr};
  Relation view;
  view.table = t;
  const std::vector<bool> columns = writable_columns(source, view);
  for (size_t i = 0; i < columns.size(); ++i)
    if (columns[i] && (column == 0 || column == i + 1)) events |= kTakesUpdate | kTakesInsert;
  return columns.empty() ? events : events | kTakesDelete;
}

Result<Datum> relation_is_updatable(const CatalogReader& r, Args args) {
  return num(events_taken(r, oid_of(args[0]), 0, args[1].as_bool()));
}

Result<Datum> column_is_updatable(const CatalogReader& r, Args args) {
  if (args[1].as_int() <= 0) return flag(false);
  const int64_t events =
      events_taken(r, oid_of(args[0]), static_cast<size_t>(args[1].as_int()), args[2].as_bool());
  return flag((events & kTakesUpdate) != 0 && (events & kTakesDelete) != 0);
}

constexpr FunctionInfo kUpdatableFunctions[] = {
    catalog_function<relation_is_updatable>(3842, "pg_relation_is_updatable", oid::kInt4,
                                            {oid::kRegclass, oid::kBool}),
    catalog_function<column_is_updatable>(3843, "pg_column_is_updatable", oid::kBool,
                                          {oid::kRegclass, oid::kInt2, oid::kBool}),
};

}  // namespace

std::span<const FunctionInfo> updatable_functions() { return kUpdatableFunctions; }

}  // namespace quorate::sql::system
