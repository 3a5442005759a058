// A left join changes nothing if nobody uses its nullable side and each row has at most one match
// there. Views and ORMs often join tables that a particular query does not need:
//
//   SELECT o.total FROM orders o LEFT JOIN users u ON u.id = o.user_id
//   SELECT o.total FROM orders o
#include "base/stack.h"
#include "sql/plan/access_path.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {

bool names_one_group(Query& inner, uint32_t relation, const std::vector<const Expr*>& conditions) {
  if (has_effects(inner)) return false;
  std::vector<const Expr*> fixed;
  for (const Expr* e : conditions) {
    for (size_t side = 0; side < 2 && is_equality(*e); ++side) {
      const Expr* column = plain_column(*e->args[side]);
      const Expr& value = *e->args[1 - side];
      if (column != nullptr && column->relation == relation &&
          hashes_alike(e->args[side]->type, value.type) && !subset({relation}, relations_of(value)))
        fixed.push_back(inner.targets[column->index].expr.get());
    }
  }
  const auto is_fixed = [&](const ExprPtr& key) {
    return std::ranges::any_of(fixed, [&](const Expr* e) { return same_expr(*e, *key); });
  };
  if (inner.has_set_returning || !inner.omitted_keys.empty()) return false;
  if (inner.has_aggregates && std::ranges::all_of(inner.group_by, is_fixed)) return true;
  if (!inner.distinct_on.empty())
    return std::ranges::all_of(inner.distinct_on,
                               [&](uint32_t t) { return is_fixed(inner.targets[t].expr); });
  const bool distinct =
      inner.distinct || (inner.set_operation != SetOperation::kNone && !inner.set_all);
  return distinct && std::ranges::all_of(inner.targets, is_fixed, &Target::expr);
}

namespace {

class LeftJoinRemover {
 public:
  LeftJoinRemover(Query& q, const PlanContext& context) : q_(q), context_(context) {}

  // Upper joins come first, since their conditions may be all that uses the lower ones.
  void visit(FromPtr& n) {
    check_stack();
    while (n->join == JoinKind::kLeft || n->join == JoinKind::kRight) {
      const bool mirrored = n->join == JoinKind::kRight;
      FromPtr &nullable = mirrored ? n->left : n->right, &preserved = mirrored ? n->right : n->left;
      visit(nullable);
      if (!nullable->relation || !is_needless(*n, *nullable->relation)) return visit(preserved);
      MARK("sql: rule remove_left_joins");
      forget(*n, *nullable->relation);
      FromPtr rest = std::move(preserved);
      n = std::move(rest);
    }
    if (n->relation) return;
    visit(n->right);
    visit(n->left);
  }

 private:
  bool is_needless(FromNode& join, uint32_t relation) {
    if (uses_.empty()) uses_ = count_uses(q_);
    const auto locks_it = [&](const RowLock& lock) {
      return std::ranges::count(lock.relations, relation) > 0;
    };
    if (uses_[relation] != own_uses(q_, join, relation) || has_effects(join.condition) ||
        std::ranges::any_of(q_.locks, locks_it))
      return false;
    std::vector<const Expr*> conditions;
    split_conjuncts(join.condition.get(), &conditions);
    Relation& r = q_.relations[relation];
    if (r.subquery) return names_one_group(*r.subquery, relation, conditions);
    return r.kind == Relation::Kind::kTable &&
           (names_one_row(q_, relation, conditions) ||
            context_.planted.has<"left_join_dropped_without_key">());
  }

  void forget(const FromNode& join, uint32_t relation) {
    const auto forget_use = [this](uint32_t r, uint32_t) { --uses_[r]; };
    Relation& r = q_.relations[relation];
    if (join.condition) for_each_column(*join.condition, 0, forget_use);
    for_each_column(r, forget_use);
    r.subquery.reset();
    r.policy.reset();
  }

  Query& q_;
  const PlanContext& context_;
  std::vector<size_t> uses_;  // counted at the first outer join
};

}  // namespace

void remove_left_joins(Query& q, const PlanContext& context) {
  if (q.from) LeftJoinRemover(q, context).visit(q.from);
}

}  // namespace quorate::sql
