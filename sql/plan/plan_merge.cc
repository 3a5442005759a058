// The actions of MERGE.
#include "sql/plan/planner_impl.h"

namespace quorate::sql {

Status QueryPlanner::add_merge_steps(MergeNode* node, const Layout& layout) {
  for (const MergeAction& action : query_.merge_actions) {
    MergeNode::Step& step = node->merge_steps.emplace_back();
    step.matched = action.matched;
    step.command = action.command;
    if (action.condition) {
      ASSIGN_OR_RETURN(step.condition, compile(*action.condition, layout));
    }
    for (const auto* list : {&action.assignments, &action.defaults}) {
      for (const Assignment& a : *list) {
        ASSIGN_OR_RETURN(CompiledExpr value, compile(*a.expr, layout));
        step.assignments.emplace_back(a.column, std::move(value));
      }
    }
  }
  return Status();
}

}  // namespace quorate::sql
