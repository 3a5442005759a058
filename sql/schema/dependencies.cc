#include "sql/schema/dependencies.h"

#include <algorithm>

#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "sql/schema/temporary.h"
#include "values/functions/quote.h"

namespace quorate::sql {
namespace {

constexpr size_t kDependentsShownMax = 100;

bool view_uses(const TableDescriptor& t, Oid relation, ColumnId column) {
  return t.view && std::binary_search(t.view->dependencies.begin(), t.view->dependencies.end(),
                                      std::pair(relation, column));
}

}  // namespace

std::string describe_relation(const CatalogData& data, const DdlContext& c, Oid relation) {
  const TablePtr t = data.table(relation);
  const SequencePtr s = data.sequence(relation);
  CHECK(t || s);
  ObjectName name;
  name.name = t ? t->name : s->name;
  std::string out = !t ? "sequence " : t->view ? "view " : "table ";
  const bool visible = t ? lookup_table(data, c, name) == t : lookup_sequence(data, c, name) == s;
  if (!visible) out += quoted_identifier(data.schema(t ? t->schema : s->schema)->name) + ".";
  return out + quoted_identifier(name.name);
}

Status drop_dependent_views(CatalogWriter& w, const DdlContext& c, Oid relation, ColumnId column,
                            const std::vector<Oid>& going, std::vector<Dependent>* out) {
  const std::vector<TablePtr> all = w.data().tables(c.database);
  std::vector<std::pair<TablePtr, std::string>> stack;
  const auto push_users = [&](Oid used, ColumnId id, const std::string& name) {
    for (auto t = all.rbegin(); t != all.rend(); ++t)
      if (view_uses(**t, used, id) &&
          std::find(going.begin(), going.end(), (*t)->oid) == going.end())
        stack.emplace_back(*t, name);
  };
  std::string object = describe_relation(w.data(), c, relation);
  if (column != 0)
    object = "column " + w.data().table(relation)->column(column)->name + " of " + object;
  push_users(relation, column, object);
  while (!stack.empty()) {
    const auto [view, on] = std::move(stack.back());
    stack.pop_back();
    if (!w.data().table(view->oid)) continue;
    const std::string name = describe_relation(w.data(), c, view->oid);
    if (!session_has_ended(c.manager, *w.data().schema(view->schema))) out->push_back({name, on});
    RETURN_IF_ERROR(w.remove(view->oid));
    push_users(view->oid, 0, name);
  }
  return {};
}

Status report_dependents(DdlContext& c, const std::string& object,
                         const std::vector<Dependent>& list, bool cascade) {
  if (list.empty()) return {};
  std::string detail;
  for (size_t i = 0; i < std::min(list.size(), kDependentsShownMax); ++i) {
    if (i > 0) detail += '\n';
    detail += cascade ? "drop cascades to " + list[i].object
                      : list[i].object + " depends on " + list[i].on;
  }
  if (list.size() > kDependentsShownMax)
    detail += "\nand " + std::to_string(list.size() - kDependentsShownMax) + " other objects";
  if (!cascade)
    return ddl_error(sqlstate::kDependentObjectsStillExist,
                     object.empty()
                         ? "cannot drop desired object(s) because other objects depend on them"
                         : "cannot drop " + object + " because other objects depend on it")
        .with_detail(detail)
        .with_hint("Use DROP ... CASCADE to drop the dependent objects too.");
  if (list.size() == 1)
    notice(&c, detail);
  else
    c.notices.push_back(
        ddl_error(sqlstate::kSuccess,
                  "drop cascades to " + std::to_string(list.size()) + " other objects")
            .with_detail(detail));
  return {};
}

Status drop_views_of_column(CatalogWriter& w, DdlContext& c, Oid table,
                            const ColumnDescriptor& column, bool cascade) {
  if (w.data().table(table)->column(column.id) == nullptr) return {};  // added by this statement
  std::vector<Dependent> views;
  RETURN_IF_ERROR(drop_dependent_views(w, c, table, column.id, {}, &views));
  return report_dependents(
      c, "column " + column.name + " of " + describe_relation(w.data(), c, table), views, cascade);
}

Status check_view_column_types(const CatalogData& data, const DdlContext& c,
                               const TableDescriptor& changed) {
  for (const ColumnDescriptor& before : data.table(changed.oid)->columns) {
    const ColumnDescriptor* now = changed.column(before.id);
    if (now != nullptr && now->type == before.type && now->collation == before.collation) continue;
    for (const TablePtr& t : data.tables(c.database))
      if (view_uses(*t, changed.oid, before.id))
        return ddl_error(sqlstate::kFeatureNotSupported,
                         "cannot alter type of a column used by a view or rule")
            .with_detail("rule _RETURN on " + describe_relation(data, c, t->oid) +
                         " depends on column \"" + before.name + "\"");
  }
  return {};
}

}  // namespace quorate::sql
