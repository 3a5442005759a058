#include "sql/plan/row_goals.h"

#include "base/stack.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// One read that is a little too large costs less than a second one. An operator over sorted runs
// also needs the first row of the next run.
constexpr double kGoalSlack = 1.25;

void pass_goal(PlanNode& node, RowGoal goal) {
  check_stack();
  if (auto* scan = node.get_if<TableScanNode>()) {
    MARK("sql: rule row_goals");
    goal.factor = std::max(1.0, goal.factor);
    scan->goal = std::move(goal);
    return;
  }
  // A WITH query is read only as far as its readers ask.
  if (const auto* cte = node.get_if<CteScanNode>())
    return pass_goal(*cte->cte_plan, std::move(goal));
  if (node.children.empty()) return;
  PlanNode& input = *node.children[0];
  const double ratio = input.rows / std::max(1.0, node.rows);
  switch (node.kind) {
    case NodeKind::kSetOperation:
      if (node.as<SetOperationNode>().set_operation != SetOperation::kUnion) return;
      [[fallthrough]];
    case NodeKind::kAppend:
      for (const PlanPtr& child : node.children) pass_goal(*child, goal);
      return;
    case NodeKind::kSort:
      if (node.as<SortNode>().presorted.empty()) return;
      goal.factor *= kGoalSlack;
      break;
    case NodeKind::kAggregate:
      if (node.as<AggregateNode>().presorted.empty()) return;
      goal.factor *= ratio * kGoalSlack;
      break;
    case NodeKind::kFilter:
      goal.factor *= ratio * kGoalSlack;
      break;
    case NodeKind::kProjectSet:
      break;
    case NodeKind::kProject:
    case NodeKind::kLockRows:
    case NodeKind::kDistinct:
    case NodeKind::kLookupJoin:
    case NodeKind::kNestedLoop:
    case NodeKind::kHashJoin:
    case NodeKind::kMergeJoin:
      goal.factor *= ratio > 1 ? ratio * kGoalSlack : ratio;
      break;
    default:
      return;
  }
  pass_goal(input, std::move(goal));
}

// Whether the rows that an OFFSET skips can be skipped in an index, without fetching them.
bool can_skip_in_index(const PlanNode& node) {
  if (const auto* project = node.get_if<ProjectNode>()) {
    const auto is_column = [](const CompiledExpr& e) { return e.plain_slot().has_value(); };
    return std::ranges::all_of(project->exprs, is_column) && can_skip_in_index(*node.children[0]);
  }
  const auto* scan = node.get_if<TableScanNode>();
  return scan != nullptr && !scan->covered && scan->range.searches.empty();
}

class GoalSetter {
 public:
  GoalSetter(const RuleSwitches& rules, CompiledExpr one)
      : rules_(rules), one_row_{std::move(one)} {}

  void visit(const SubPlan& sub) {
    if (sub.kind == SubqueryKind::kExists) set(*sub.plan, one_row_);
    visit(*sub.plan);
  }

  void visit(PlanNode& node) {
    check_stack();
    if (auto* limit = node.get_if<LimitNode>()) visit_limit(*limit);
    if (const auto* loop = node.get_if<NestedLoopNode>();
        loop != nullptr && (loop->join == JoinKind::kSemi || loop->join == JoinKind::kAnti))
      set(*node.children[1], one_row_);
    if (const auto* cte = node.get_if<CteScanNode>();
        cte && ctes_.insert(cte->cte_plan.get()).second)
      visit(*cte->cte_plan);
    for (const PlanPtr& child : node.children) visit(*child);
  }

 private:
  void visit_limit(LimitNode& node) {
    // A scan evaluates them again, in another frame.
    if (node.limit.is_plain_input() && (!node.offset.valid() || node.offset.is_plain_input()))
      set(*node.children[0], {node.limit, node.offset});
    if (!node.offset.valid() || !rules_.enabled("offset_in_index")) return;
    node.scan_skips = can_skip_in_index(*node.children[0]);
    MARK_IF(node.scan_skips, "sql: rule offset_in_index");
  }

  void set(PlanNode& node, const RowGoal& goal) const {
    if (rules_.enabled("row_goals")) pass_goal(node, goal);
  }

  const RuleSwitches& rules_;
  const RowGoal one_row_;
  std::set<const PlanNode*> ctes_;  // visited already
};

}  // namespace

Status set_row_goals(Plan* plan, const RuleSwitches& rules) {
  const Layout none;
  const ExprScope scope{nullptr, &none, nullptr, nullptr, nullptr};
  ASSIGN_OR_RETURN(CompiledExpr one,
                   scope.compile(*make_const({oid::kInt8, -1}, Datum::of_int(1))));
  GoalSetter setter(rules, std::move(one));
  setter.visit(*plan->root);
  for (const auto& sub : plan->subplans) setter.visit(*sub);
  return Status();
}

}  // namespace quorate::sql
