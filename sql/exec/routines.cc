#include "sql/exec/routines.h"

#include <algorithm>
#include <set>

#include "base/memory.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/nodes/with.h"
#include "sql/plan/nodes/write.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

using runtime::Fiber;

// A TypeScope that is open on the fiber is set aside with it.
bool step_with_types(Fiber* fiber, const TypeCatalog** types) {
  const TypeScope scope(*types);
  const bool done = fiber->step();
  *types = TypeScope::current();
  return done;
}

runtime::Task<Status> wait_in_place(runtime::Task<Status> task) {
  if (Fiber::running() != nullptr)
    co_return Fiber::has_spare_stack() ? Fiber::wait(std::move(task)) : out_of_memory();
  Fiber fiber;
  runtime::Task<Status> on_stack = wait_in_place(std::move(task));
  const Fiber::Run run(&fiber, &on_stack);
  const TypeCatalog* types = nullptr;
  while (!step_with_types(&fiber, &types)) co_await fiber.ready();
  co_return on_stack.await_resume();
}

void add_tables_written(const TableWrite& write, std::set<Oid>* out) {
  out->insert(write.table->oid);
  for (const ParentStep& step : write.parents) out->insert(step.parent->oid);
  for (const ChildStep& step : write.children) out->insert(step.child->oid);
  for (const auto& other : write.others) add_tables_written(*other, out);
}

void add_tables_used(const PlanNode& node, std::set<Oid>* out) {
  if (const auto* scan = node.get_if<ScanNode>()) out->insert(scan->table->oid);
  if (const auto* append = node.get_if<AppendNode>()) out->insert(append->table->oid);
  if (const TableWrite* write = written_by(node)) add_tables_written(*write, out);
  if (const auto* scan = node.get_if<CteScanNode>()) add_tables_used(*scan->cte_plan, out);
  for (const PlanPtr& child : node.children) add_tables_used(*child, out);
}

}  // namespace

runtime::Task<Status> on_fiber(runtime::Task<Status> task) {
  if (Fiber::inside()) return task;
  return wait_in_place(std::move(task));
}

bool Routines::uses_table(Oid table) const {
  std::set<Oid> used;
  for (const auto& [plan, context] : executions) {
    add_tables_used(*plan->root, &used);
    for (const auto& sub : plan->subplans) add_tables_used(*sub->plan, &used);
  }
  return used.contains(table);
}

}  // namespace quorate::sql
