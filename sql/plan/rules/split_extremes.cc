// Gives each of several min() and max() a query of its own, which reads one end of an index:
//
//   SELECT min(a), max(a) FROM t      SELECT (SELECT min(a) FROM t), (SELECT max(a) FROM t)
#include <set>

#include "sql/catalog/gin.h"
#include "sql/plan/access_path.h"
#include "sql/plan/rules/rewrites.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// Whether an index has the column right after those that WHERE fixes, and WHERE asks about no
// others. The first entry that is read then is the answer.
bool is_at_end_of_index(const Query& q, uint32_t column, const Collation* order) {
  const TableDescriptor& table = *q.relations[0].table;
  std::vector<const Expr*> conjuncts;
  split_conjuncts(q.where.get(), &conjuncts);
  std::set<ColumnId> fixed;
  for (const Expr* e : conjuncts) {
    bool only_that_column = true;
    for_each_column(*e, 0, [&](uint32_t, uint32_t used) { only_that_column &= used == column; });
    if (only_that_column) continue;
    const auto c =
        column_condition(*e, 0, table, [](const Expr& v) { return relations_of(v).empty(); });
    if (!c || c->kind != ComparisonKind::kEqual || c->is_list()) return false;
    fixed.insert(table.columns[c->column].id);
  }
  return std::ranges::any_of(table.indexes, [&](const IndexDescriptor& index) {
    if (index.state != SchemaState::kPublic || index.partial() || !is_btree(index) ||
        index.columns.size() <= fixed.size())
      return false;
    const auto is_fixed = [&](const IndexColumn& c) { return fixed.contains(c.column); };
    return std::ranges::all_of(std::span(index.columns).first(fixed.size()), is_fixed) &&
           index.columns[fixed.size()].column == table.columns[column].id &&
           collation_of_order(index.columns[fixed.size()].order) == order;
  });
}

ExprPtr as_own_query(const Query& whole, ExprPtr aggregate) {
  ExprPtr out = make_expr(ExprKind::kScalarSubquery, aggregate->type.oid);
  out->type = aggregate->type;
  copy_collation(*aggregate, out.get());
  out->subquery = std::make_unique<Query>();
  Query& own = *out->subquery;
  const std::unique_ptr<Query> copy = clone_query(whole);
  own.relations = std::move(copy->relations);
  own.from = std::move(copy->from);
  own.where = std::move(copy->where);
  own.has_aggregates = true;
  own.targets.emplace_back().expr = std::move(aggregate);
  shift_outer_levels(own, 1);
  return out;
}

}  // namespace

void split_extremes(Query& q, const PlanContext&) {
  if (q.command != Command::kSelect || !q.has_aggregates || !q.group_by.empty() ||
      !q.omitted_keys.empty() || q.having || q.relations.size() != 1 || !q.relations[0].table ||
      q.relations[0].kind != Relation::Kind::kTable || !q.writing_ctes.empty() || is_volatile(q))
    return;
  bool splits = true;
  visit_query(q, [&](Expr& e, uint32_t) { splits &= e.subquery == nullptr; });
  std::vector<ExprPtr*> aggregates;
  for (Target& t : q.targets) {
    visit_places(t.expr, [&](ExprPtr& e, uint32_t) {
      if (e->kind != ExprKind::kAggregate) return true;
      const Expr* column = extreme_column(*e, *q.relations[0].table);
      splits = splits && column != nullptr &&
               is_at_end_of_index(q, column->index, order_of_collation(e->args[0]->collation));
      aggregates.push_back(&e);
      return false;
    });
  }
  if (!splits || aggregates.size() < 2) return;
  MARK("sql: rule split_extremes");
  Query rows;
  rows.relations = std::exchange(q.relations, {});
  rows.from = std::move(q.from);
  rows.where = std::move(q.where);
  q.has_aggregates = false;
  for (ExprPtr* place : aggregates) *place = as_own_query(rows, std::move(*place));
}

}  // namespace quorate::sql
