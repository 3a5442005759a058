// The triggers that a write fires, and writes to views that have INSTEAD OF triggers.
#include "sql/analyze/routines.h"
#include "sql/analyze/stored_expr.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {

Status add_triggers(const PlanContext& context, uint8_t events, TableWrite* write) {
  const TablePtr& table = write->table;
  const TriggerMode present = context.foreign_keys ? TriggerMode::kOrigin : TriggerMode::kReplica;
  // An update may move a row between partitions.
  if (write->bound && (events & trigger_events(Command::kUpdate)))
    events |= trigger_events(Command::kInsert) | trigger_events(Command::kDelete);
  for (const TriggerDescriptor& t : table->triggers) {
    if ((t.events & events) == 0 || (t.mode != present && t.mode != TriggerMode::kAlways)) continue;
    if (t.for_each_row && table->partition_key) continue;  // its copies fire
    ++compiled_so_far().routine_calls;
    TriggerStep& step = write->triggers.emplace_back(TriggerStep{&t, {}, t.columns});
    for (ColumnId id : t.columns) {
      const std::string& generated = table->column(id)->generated_sql;
      if (generated.empty()) continue;
      ASSIGN_OR_RETURN(const ExprPtr e, bind_stored(generated, table, context.catalog));
      std::set<uint32_t> read;
      add_columns_read(*e, &read);
      for (uint32_t at : read) step.columns.push_back(table->columns[at].id);
    }
    if (t.when_sql.empty()) continue;
    ASSIGN_OR_RETURN(const ExprPtr when,
                     bind_trigger_condition(t.when_sql, table, context.catalog));
    ASSIGN_OR_RETURN(step.when, CompiledExpr::compile(*when, [](const Expr& e) {
                       return e.kind == ExprKind::kColumn ? std::optional(Slot{e.relation, e.index})
                                                          : std::nullopt;
                     }));
  }
  return {};
}

Status QueryPlanner::add_statement_triggers(TableWrite* write) const {
  const auto add = [write](Command command, const std::vector<Assignment>& assignments) {
    write->events |= trigger_events(command);
    for (const Assignment& a : assignments)
      if (command == Command::kUpdate) write->assigned.push_back(a.column);
  };
  add(query_.command, query_.assignments);
  if (query_.on_conflict && !query_.on_conflict->do_nothing)
    add(Command::kUpdate, query_.on_conflict->assignments);
  for (const MergeAction& action : query_.merge_actions)
    if (action.command) add(*action.command, action.assignments);
  // The actions of foreign keys may write these tables, and come back to the statement's own.
  const bool acts = write->remembers_rows && write->events != trigger_events(Command::kInsert);
  const uint8_t of_actions =
      acts ? trigger_events(Command::kUpdate) | trigger_events(Command::kDelete) : 0;
  for (const auto& other : write->others) {
    const bool is_leaf =
        write->partitions && (other->bound || std::ranges::count(write->leaves, other.get()) > 0);
    const uint8_t events = of_actions | (is_leaf ? write->events : 0);
    RETURN_IF_ERROR(add_triggers(state_.context, events, other.get()));
  }
  return add_triggers(state_.context, write->events | of_actions, write);
}

// UPDATE and DELETE read the view's rows like those of a sub-query, and lock nothing.
Result<PlanPtr> QueryPlanner::plan_view_write() {
  const Relation& target = query_.relations[query_.target];
  std::vector<const Expr*> conjuncts;
  split_conjuncts(query_.where.get(), &conjuncts);
  ASSIGN_OR_RETURN(Planned p, plan_from(conjuncts));
  ASSIGN_OR_RETURN(std::unique_ptr<ChangeNode> node, make_change_node());
  for (uint32_t i = 0; i < target.table->columns.size(); ++i) {
    const auto slot = p.layout.column(query_.target, i);
    if (!slot) return internal_error("a target column is missing");
    node->target_slots.push_back(*slot);
  }
  RETURN_IF_ERROR(add_assignments(node.get(), p.layout));
  node->label = target.alias;
  const std::vector<Type> input_types = p.node->types;
  node->children.push_back(std::move(p.node));
  return add_returning(std::move(node), p.layout, input_types);
}

}  // namespace quorate::sql
