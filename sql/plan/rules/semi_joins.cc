// A condition with a sub-query becomes a join, which the planner can do by hash or by index:
//
//   WHERE EXISTS (...), x IN (...)            a semi join
//   WHERE NOT EXISTS (...), x NOT IN (...)    an anti join
//
// It stays a sub-query if it has volatile functions or row locks. With LIMIT, aggregates or a set
// operation, only an IN that does not refer to the outer row is joined.
#include "sql/analyze/collations.h"
#include "sql/analyze/ctid.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// A condition that is EXISTS, IN, or one of them negated.
struct Sublink {
  Expr* e = nullptr;
  bool negated = false;
};

Sublink sublink_of(ExprPtr& condition) {
  Sublink out{condition.get(), false};
  for (; out.e->kind == ExprKind::kNot; out.e = out.e->args[0].get()) out.negated = !out.negated;
  if (out.e->kind == ExprKind::kInSubquery) {
    out.negated = out.negated != out.e->negated;
  } else if (out.e->kind != ExprKind::kExists) {
    out.e = nullptr;
  }
  return out;
}

// x IN (SELECT k FROM t GROUP BY k ...) becomes x IN (SELECT k FROM (SELECT k FROM t GROUP BY k ...)),
// which is of the shape that can be joined. Without a reference to `q`, the inner query runs once.
void wrap_listed_values(Expr& in) {
  Query& inner = *in.subquery;
  const auto runs_subquery = [](const Target& t) { return has_subquery(*t.expr); };
  const bool plain = inner.from && chooses_rows(inner) && inner.distinct_on.empty() &&
                     std::ranges::none_of(inner.targets, runs_subquery);
  if (plain || !relations_at(inner, 1).empty() || has_effects(inner) ||
      std::ranges::any_of(in.args, [](const ExprPtr& arg) { return is_ctid(*arg); }))
    return;
  in.subquery = wrap_query(std::move(in.subquery));
}

// Makes the condition, which stands above `from`, a semi or anti join of `from`. `more` gets what
// the sub-query says about rows of `from` alone.
bool join_sublink(Query& q, FromPtr& from, ExprPtr& condition, std::vector<ExprPtr>* more,
                  bool planted = false) {
  if (q.relations.size() >= kJoinedRelationsMax) return false;
  const Sublink link = sublink_of(condition);
  if (link.e == nullptr) return false;
  const bool in = link.e->kind == ExprKind::kInSubquery;
  if (in && !link.negated) wrap_listed_values(*link.e);
  Query& inner = *link.e->subquery;
  if (!inner.from || !chooses_rows(inner) || (in && !inner.distinct_on.empty())) return false;
  bool joinable = true;
  // NOT IN over nulls: a comparison that is unknown excludes the row as an equal one does.
  bool unknown = false;
  std::set<uint32_t> linked;  // relations around the sub-query that it is compared with
  for (size_t i = 0; i < link.e->args.size(); ++i) {
    ExprPtr& left = link.e->args[i];
    const Expr& right = *inner.targets[i].expr;
    joinable = joinable && !has_subquery(*left) && !is_volatile(left) && !has_subquery(right) &&
               comparison_operator(ComparisonKind::kEqual, left->type.oid) != nullptr &&
               right.type.oid == left->type.oid;
    unknown = unknown || (link.negated && !(never_null(q, *left) && never_null(inner, right)));
    linked.merge(relations_at(left, 0));
  }
  if (planted) unknown = false;
  std::vector<ExprPtr> conditions = take_conditions(inner);
  bool correlated = false;
  for (ExprPtr& c : conditions) {
    std::set<uint32_t> around = relations_at(c, 1);
    // A condition on the outer row alone moves out to it, sub-queries included.
    const bool moves_out = !link.negated && relations_at(c, 0).empty();
    joinable = joinable && (around.empty() || moves_out || !has_subquery(*c));
    correlated = correlated || !around.empty();
    linked.merge(around);
  }
  const std::vector<uint32_t> available = relations_in(*from);
  joinable = joinable && relations_at(inner, 1).empty() && !linked.empty() &&
             (correlated || !unknown) &&
             std::includes(available.begin(), available.end(), linked.begin(), linked.end());
  inner.where = all_of(std::move(conditions));
  if (!joinable) return false;
  MARK("sql: rule semi_joins");
  absorb(q, inner);
  const std::vector<uint32_t> right = relations_in(*inner.from);
  std::vector<ExprPtr> pairs;
  for (size_t i = 0; i < link.e->args.size(); ++i) {
    const OperatorInfo* equal =
        comparison_operator(ComparisonKind::kEqual, link.e->args[i]->type.oid);
    ExprPtr same =
        make_comparison(equal, std::move(link.e->args[i]), std::move(inner.targets[i].expr));
    set_input_collation(same.get(), compared_collation(*link.e, i));
    pairs.push_back(unknown ? make_test(ExprKind::kIsNotFalse, std::move(same)) : std::move(same));
  }
  for (ExprPtr& c : take_conjuncts(inner.where)) {
    const std::set<uint32_t> used = relations_at(c, 0);
    const bool left_only = !used.empty() && std::none_of(used.begin(), used.end(), [&](uint32_t r) {
      return subset({r}, right);
    });
    (left_only && !link.negated ? *more : pairs).push_back(std::move(c));
  }
  from = make_join(link.negated ? JoinKind::kAnti : JoinKind::kSemi, std::move(from),
                   std::move(inner.from), all_of(std::move(pairs)));
  return true;
}

// Conditions of joins: an outer join's belong to its nullable side, if they are about that alone.
void join_sublinks(Query& q, FromPtr& n) {
  if (n->relation) return;
  join_sublinks(q, n->left);
  join_sublinks(q, n->right);
  FromNode& join = *n;
  FromPtr* side = join.join == JoinKind::kInner   ? &n
                  : join.join == JoinKind::kLeft  ? &join.right
                  : join.join == JoinKind::kRight ? &join.left
                                                  : nullptr;
  if (side == nullptr || !join.condition || !has_subquery(*join.condition)) return;
  std::vector<ExprPtr> rest;
  for (ExprPtr& c : take_conjuncts(join.condition)) {
    if (!join_sublink(q, *side, c, &rest)) rest.push_back(std::move(c));
  }
  join.condition = all_of(std::move(rest));
}

}  // namespace

void semi_joins(Query& q, const PlanContext& context) {
  if (!q.from || !context.hash_joins) return;
  join_sublinks(q, q.from);
  std::vector<ExprPtr> rest;
  std::vector<ExprPtr> conditions = take_conjuncts(q.where);
  for (size_t i = 0; i < conditions.size(); ++i) {
    ExprPtr c = std::move(conditions[i]);
    if (!join_sublink(q, q.from, c, &conditions, context.planted.has<"anti_join_ignores_null">()))
      rest.push_back(std::move(c));
  }
  q.where = all_of(std::move(rest));
}

}  // namespace quorate::sql
