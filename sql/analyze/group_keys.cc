#include "sql/analyze/group_keys.h"

#include <algorithm>

#include "sql/catalog/inheritance.h"

namespace quorate::sql {
namespace {

bool is_table_column(const Query& q, const Expr& e, uint32_t relation, ColumnId id) {
  const TableDescriptor& table = *q.relations[relation].table;
  return e.kind == ExprKind::kColumn && e.levels_up == 0 && e.relation == relation &&
         e.index < table.columns.size() && table.columns[e.index].id == id;
}

}  // namespace

bool key_is_grouped(const Query& q, uint32_t relation) {
  const Relation& r = q.relations[relation];
  if (!r.table || r.kind != Relation::Kind::kTable) return false;
  const IndexDescriptor* primary = grouping_key(*r.table);
  if (primary == nullptr) return false;
  for (const IndexColumn& c : primary->columns) {
    const auto found = std::ranges::find_if(
        q.group_by, [&](const ExprPtr& g) { return is_table_column(q, *g, relation, c.column); });
    if (found == q.group_by.end()) return false;
    for (const auto& omitted : q.omitted_keys)
      if (std::ranges::count(omitted, found - q.group_by.begin()) > 0) return false;
  }
  return true;
}

bool is_dependent_row(const Query& q, const Expr& e) {
  if (e.kind != ExprKind::kRow || !e.fields || e.args.empty()) return false;
  const uint32_t relation = e.args[0]->relation;
  const auto is_its_column = [relation](const ExprPtr& arg) {
    return arg->kind == ExprKind::kColumn && arg->levels_up == 0 && arg->relation == relation;
  };
  return std::ranges::all_of(e.args, is_its_column) && key_is_grouped(q, relation);
}

bool is_dependent_key(const Query& q, uint32_t key) {
  const Expr& e = *q.group_by[key];
  if (is_dependent_row(q, e)) return true;
  if (e.kind != ExprKind::kColumn || e.levels_up != 0 || !key_is_grouped(q, e.relation))
    return false;
  return std::ranges::none_of(
      grouping_key(*q.relations[e.relation].table)->columns,
      [&](const IndexColumn& c) { return is_table_column(q, e, e.relation, c.column); });
}

bool is_collated_copy(const Expr& key, const Expr& e) {
  if (e.collate == 0 || e.collate == key.collate || e.kind != key.kind) return false;
  const ExprPtr copy = clone(e);
  copy->collate = key.collate;
  return same_expr(key, *copy);
}

}  // namespace quorate::sql
