// The actions of MERGE, and expressions that a write evaluates for some of its rows only.
#include "sql/plan/planner_impl.h"

namespace quorate::sql {

Result<RowExpr> QueryPlanner::row_expr(const Expr& e, const Layout& layout) {
  RowExpr out;
  RETURN_IF_ERROR(plan_closed_subqueries({&e}));
  if (!runs_subquery(e)) {
    ASSIGN_OR_RETURN(out.plain, compile(e, layout));
    return out;
  }
  ASSIGN_OR_RETURN(out.query.plan, plan_value(e, layout));
  return out;
}

Status QueryPlanner::add_merge_steps(MergeNode* node, const Layout& layout) {
  for (const MergeAction& action : query_.merge_actions) {
    MergeNode::Step& step = node->merge_steps.emplace_back();
    step.matched = action.matched;
    step.command = action.command;
    if (action.condition) {
      ASSIGN_OR_RETURN(step.condition, row_expr(*action.condition, layout));
    }
    for (const auto* list : {&action.assignments, &action.defaults}) {
      for (const Assignment& a : *list) {
        ASSIGN_OR_RETURN(RowExpr value, row_expr(*a.expr, layout));
        step.assignments.emplace_back(a.column, std::move(value));
      }
    }
  }
  return Status();
}

}  // namespace quorate::sql
