#include "sql/analyze/depth.h"

namespace quorate::sql {
namespace {

// Goes no deeper than the bound.
class DepthWalk {
 public:
  template <class Tree>
  static Status check(const Tree& tree, size_t above) {
    DepthWalk walk;
    walk.enter(&tree, above);
    return walk.exceeded_ ? too_deep() : Status();
  }

 private:
  template <class Pointer>
  void enter(const Pointer& tree, size_t depth) {
    if (tree == nullptr || exceeded_) return;
    exceeded_ = depth >= kTreeDepthMax;
    if (!exceeded_) inside(*tree, depth + 1);
  }

  void inside(const Expr& e, size_t depth) {
    for (const ExprPtr& arg : e.args) enter(arg, depth);
    enter(e.subquery, depth);
    if (e.aggregate == nullptr) return;
    enter(e.aggregate->filter, depth);
    for (const auto& order : e.aggregate->order_by) enter(order.expr, depth);
  }

  void inside(const FromNode& n, size_t depth) {
    enter(n.left, depth);
    enter(n.right, depth);
    enter(n.condition, depth);
  }

  void inside(const std::vector<Assignment>& list, size_t depth) {
    for (const Assignment& a : list) enter(a.expr, depth);
  }

  void inside(const Query& q, size_t depth) {
    check_stack();
    for (const Relation& r : q.relations) {
      enter(r.subquery, depth);
      enter(r.function, depth);
      enter(r.policy, depth);
      for (const auto& row : r.values)
        for (const ExprPtr& e : row) enter(e, depth);
    }
    enter(q.from, depth);
    for (const ExprPtr* e : {&q.where, &q.having, &q.limit, &q.offset}) enter(*e, depth);
    for (const Target& t : q.targets) enter(t.expr, depth);
    for (const ExprPtr& key : q.group_by) enter(key, depth);
    for (const auto* part : {&q.left, &q.right, &q.source}) enter(*part, depth);
    for (const auto& cte : q.writing_ctes) enter(cte, depth);
    inside(q.assignments, depth);
    inside(q.defaults, depth);
    for (const auto& check : q.checks) enter(check.second, depth);
    for (const auto& check : q.view_checks) enter(check.second, depth);
    for (const PolicyCheck& check : q.policy_checks) enter(check.condition, depth);
    for (const MergeAction& m : q.merge_actions) {
      enter(m.condition, depth);
      inside(m.assignments, depth);
      inside(m.defaults, depth);
    }
    if (q.on_conflict == nullptr) return;
    inside(q.on_conflict->assignments, depth);
    enter(q.on_conflict->where, depth);
  }

  bool exceeded_ = false;
};

}  // namespace

Status check_depth(const Expr& e, size_t above) { return DepthWalk::check(e, above); }
Status check_depth(const Query& q, size_t above) { return DepthWalk::check(q, above); }

}  // namespace quorate::sql
