#include "sql/context/partition_locks.h"

#include "base/mark.h"
#include "sql/context/changed_result.h"
#include "sql/context/context.h"
#include "sql/context/plan_choice.h"
#include "sql/context/statement_run.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Adds the table in the modes that the plan needs.
void add_planned_use(const Plan& plan, Oid table, TableUses* out) {
  std::ranges::copy(std::ranges::equal_range(*plan.tables, table, {}, &TableUse::table),
                    std::back_inserter(*out));
}

TableUses scanned_partitions(SessionContext& session, const Plan& plan,
                             std::span<const Datum> params) {
  Frame frame;
  frame.params = params;
  frame.context = &session.eval;
  TableUses out;
  for (const auto& append : plan.appends)
    for (const Oid table : append->filter.tables_at_start(*append->tree, frame))
      add_planned_use(plan, table, &out);
  return out;
}

// For tables that are locked. The bound of a default partition changes with its parent alone, so the
// tables above a partition must be among them.
bool have_changed(const SessionContext& session, const Plan& plan, const TableUses& tables) {
  const CatalogData& newest = *session.node.catalog.newest();
  return newest.published_at() > plan.partitions_as_of &&
         std::ranges::any_of(tables, [&](const TableUse& use) {
           return newest.table(use.table) == nullptr ||
                  newest.stored_at(use.table) > plan.partitions_as_of;
         });
}

Status lock_partition_late(SessionContext& session, const Plan& plan, const PartitionTree& tree,
                           uint32_t leaf) {
  const TableDescriptor* table = tree.leaves()[leaf].table.get();
  const std::string& name = table->name;
  TableUses path;
  for (;; table = &tree.levels().at(table->partition_of).table()) {
    add_planned_use(plan, table->oid, &path);
    if (table->oid == tree.top()->oid) break;
  }
  normalize(&path);
  locks::TransactionLocks& held = session.transaction.locks;
  // A routine may have locked it during the statement, by a newer catalog.
  if (!plan.calls_routines && held.missing(path).empty()) return {};
  const size_t mark = held.mark();
  if (session.tables.try_lock_late(path) &&
      (!have_changed(session, plan, path) ||
       session.node.client.planted.has<"late_partition_trusted">()))
    return {};
  MARK("sql: a row goes to a partition that is locked or has changed");
  held.release_since(mark);
  session.statement.wanted_partitions = std::move(path);
  session.statement.restart_reason = RestartReason::kFurtherPartition;
  return concurrent_schema_change().with_detail(
      fmt::format("A row needs partition \"{}\", which is locked or has changed.", name));
}

}  // namespace

Task<Status> lock_reached_partitions(SessionContext* session, PlanRef plan,
                                     std::span<const Datum> params, Restart restart) {
  TableUses& wanted = session->statement.wanted_partitions;
  if (session->tables.locks_on_demand(*plan)) {
    TableUses uses = may_reach_partitions_late(*plan) && restart == Restart::kImpossible
                         ? *plan->tables
                         : scanned_partitions(*session, *plan, params);
    for (const TableUse& use : wanted) add_planned_use(*plan, use.table, &uses);
    CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
    CO_ASSIGN_OR_RETURN(const bool again, co_await session->versions.use_tables(uses));
    if (again || have_changed(*session, *plan, uses)) co_return session->outdated_plan();
  }
  wanted.clear();
  co_return Status();
}

Task<Status> plan_for_partitions(SessionContext* session, StatementRef* statement,
                                 std::span<const Datum> params) {
  MARK("sql: a statement is planned again for a partition");
  const StatementRef old = *statement;
  CO_ASSIGN_OR_RETURN(const StatementRef made,
                      co_await session->preparer.make_statement(old->parsed, old->params, false));
  const auto type_of = [](const PlanColumn& column) { return column.type; };
  if (!std::ranges::equal(old->plan->columns, made->plan->columns, {}, type_of, type_of))
    co_return changed_result();
  *statement = statement_for_values(*session, made, params);
  co_return Status();
}

Task<Status> lock_partitions(SessionContext* session, StatementRef* statement,
                             std::span<const Datum> params) {
  const auto lock = [&] {
    return lock_reached_partitions(session, (*statement)->plan, params, Restart::kImpossible);
  };
  const auto plan = [&] { return plan_for_partitions(session, statement, params); };
  RepeatedSteps locking(*session, lock, plan);
  co_return co_await locking.run();
}

void lock_partitions_on_demand(SessionContext* session, const PlanRef& plan, ExecContext* exec) {
  if (!session->tables.locks_on_demand(*plan)) return;
  exec->lock_partition = [session, plan](const PartitionTree& tree, uint32_t leaf) {
    return lock_partition_late(*session, *plan, tree, leaf);
  };
}

}  // namespace quorate::sql
