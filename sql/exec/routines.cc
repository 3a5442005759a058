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

// A TypeScope that is open on the fiber is set aside with it.
bool run_with_types(runtime::Fiber* fiber, const TypeCatalog** types) {
  const TypeScope scope(*types);
  const bool done = fiber->run();
  *types = TypeScope::current();
  return done;
}

// A task of its own, so that its awaiter can pause afterwards (runtime/pausable.h).
runtime::Task<void> until_ready(runtime::Fiber* fiber) { co_await fiber->ready(); }

runtime::Task<Status> on_new_fiber(runtime::Task<Status> task) {
  Status result;
  runtime::Fiber fiber([&result, &task] { result = runtime::Fiber::wait(std::move(task)); });
  if (!fiber.valid()) co_return out_of_memory();
  const TypeCatalog* types = nullptr;
  while (!run_with_types(&fiber, &types)) co_await until_ready(&fiber);
  co_return result;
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
  if (runtime::Fiber::inside()) return task;
  return on_new_fiber(std::move(task));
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
