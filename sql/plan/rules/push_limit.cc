// Repeats ORDER BY and LIMIT inside a view or sub-query that can't be pulled up, and in the branches
// of a UNION ALL, where an index may give the first rows:
//
//   SELECT * FROM (SELECT ... UNION ALL SELECT ...) u ORDER BY at DESC LIMIT 20 OFFSET 40
//
// Here each branch gets ORDER BY at DESC LIMIT 60. The query keeps its own ORDER BY and LIMIT.
#include "base/stack.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/rewrites.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// Beyond this, to sort twice costs more than an index may save.
constexpr int64_t kPushedLimitMax = 10'000;

struct PushedLimit {
  std::vector<SortItem> order;  // by the inner query's targets; empty: any rows will do
  std::vector<const Collation*> collations;
  int64_t rows = 0;
};

std::optional<int64_t> small_row_count(const ExprPtr& e) {
  const std::optional<Datum> value = e ? known_value(*e) : Datum::of_int(0);
  if (!value || value->is_null() || value->as_int() < 0 || value->as_int() > kPushedLimitMax)
    return std::nullopt;
  return value->as_int();
}

bool is_union_all(const Query& q) {
  return q.set_operation == SetOperation::kUnion && q.set_all && !q.recursive;
}

void limit_inner_query(Query& inner, const PushedLimit& limit, const PlanContext& context) {
  check_stack();
  const bool has_order = !inner.order_by.empty() || !inner.distinct_on.empty();
  if (inner.command != Command::kSelect || inner.limit || inner.offset || inner.shared ||
      inner.recursive || !inner.locks.empty() || (has_order && !limit.order.empty()))
    return;
  // Without an order, a query that neither sorts nor groups stops by itself.
  if (limit.order.empty() && !has_order && !inner.has_aggregates) return;
  if (inner.set_operation == SetOperation::kNone ? !inner.from : !is_union_all(inner)) return;
  for (size_t i = 0; i < limit.order.size(); ++i) {
    const Expr& key = *inner.targets[limit.order[i].target].expr;
    if (order_of_collation(key.collation) != limit.collations[i]) return;
  }
  if (is_union_all(inner) && !has_order) {
    limit_inner_query(*inner.left, limit, context);
    limit_inner_query(*inner.right, limit, context);
    return;
  }
  if (is_volatile(inner)) return;
  MARK("sql: rule push_limit");
  if (!has_order) inner.order_by = limit.order;
  inner.limit = make_const({oid::kInt8, -1}, Datum::of_int(limit.rows));
  apply_rules(inner, context);
}

// The sub-query whose rows `q` sorts and limits, all of them and no others; or null.
Query* only_subquery(Query& q) {
  if (q.command != Command::kSelect || !q.from || !q.from->relation || q.where ||
      q.has_aggregates || q.has_windows || q.has_set_returning || q.distinct ||
      !q.distinct_on.empty() || !q.locks.empty())
    return nullptr;
  return q.relations[*q.from->relation].subquery.get();
}

}  // namespace

void push_limit(Query& q, const PlanContext& context) {
  if (!q.limit || q.with_ties) return;
  const std::optional<int64_t> rows = small_row_count(q.limit), skipped = small_row_count(q.offset);
  if (!rows || !skipped) return;
  PushedLimit limit;
  limit.rows = *rows + *skipped;
  for (SortItem item : q.order_by) {
    const Expr& key = *q.targets[item.target].expr;
    if (key.kind != ExprKind::kColumn || key.levels_up != 0) return;
    item.target = key.index;
    limit.order.push_back(item);
    limit.collations.push_back(order_of_collation(key.collation));
  }
  if (is_union_all(q)) {
    limit_inner_query(*q.left, limit, context);
    limit_inner_query(*q.right, limit, context);
  } else if (Query* inner = q.set_operation == SetOperation::kNone ? only_subquery(q) : nullptr) {
    limit_inner_query(*inner, limit, context);
  }
}

}  // namespace quorate::sql
