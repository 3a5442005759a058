#include "sql/commands/truncate_triggers.h"

#include <deque>

#include "sql/catalog/temporary_schema.h"
#include "sql/commands/schema_change.h"
#include "sql/exec/write/triggers.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"

namespace quorate::sql::commands {

using runtime::Fiber;
using runtime::Task;

namespace {

// None if the statement is not allowed, which it then tells itself.
std::vector<TablePtr> emptied_tables(const CatalogSnapshot& catalog, const Ddl& ddl,
                                     const DdlContext& c) {
  std::vector<TablePtr> out;
  const auto& data = static_cast<const CatalogData&>(catalog);
  if (!std::holds_alternative<Truncate>(ddl) || !authorize_ddl(data, c, ddl).ok()) return out;
  for (Oid oid : truncated_tables(data, c, std::get<Truncate>(ddl))) out.push_back(data.table(oid));
  return out;
}

bool has_truncate_trigger(const TablePtr& table) {
  return std::ranges::any_of(table->triggers, [](const TriggerDescriptor& t) {
    return t.fires_on(TriggerEvent::kTruncate);
  });
}

// After a wait the names may mean other tables.
Status lock_emptied_tables(SessionContext& session, const Ddl& ddl, const DdlContext& c) {
  for (bool lacked = true; lacked;) {
    const CatalogPtr catalog = session.transaction.catalog;
    TableUses wanted;
    for (const TablePtr& table : emptied_tables(*catalog, ddl, c))
      if (!is_temporary_schema(*catalog, table->schema))
        wanted.push_back({table->oid, TableMode::kAccessExclusive});
    ASSIGN_OR_RETURN(lacked, Fiber::wait(session.tables.lock(std::move(wanted))));
    if (lacked) RETURN_IF_ERROR(Fiber::wait(session.versions.need_catalog()));
  }
  return {};
}

Status truncate_firing(const CommandContext& call, const Ddl& ddl, DdlContext* c) {
  SessionContext& session = call.session;
  RETURN_IF_ERROR(lock_emptied_tables(session, ddl, *c));
  std::vector<TablePtr> tables = emptied_tables(*session.transaction.catalog, ddl, *c);
  // A trigger may rename a table, or wait while another session hides one.
  check_each_attempt(c, [&ddl, c, tables](const CatalogData& data) {
    constexpr auto kOid = &TableDescriptor::oid;
    RETURN_IF_ERROR(authorize_ddl(data, *c, ddl));
    if (std::ranges::equal(emptied_tables(data, ddl, *c), tables, {}, kOid, kOid)) return Status();
    return ddl_error(sqlstate::kObjectInUse,
                     "the tables of TRUNCATE have changed while its triggers ran");
  });
  std::erase_if(tables, std::not_fn(has_truncate_trigger));
  RETURN_IF_ERROR(Fiber::wait(session.block.need_txn()));
  RETURN_IF_ERROR(Fiber::wait(session.portals.settle_portals(nullptr)));
  session.block.begin_statement();
  ExecContext exec;
  session.runner.fill_exec(&exec, {});
  exec.system.catalog = nullptr;
  std::deque<TableWrite> writes;
  std::deque<TableTriggers> triggers;
  for (const TablePtr& table : tables) {
    writes.emplace_back().table = table;
    RETURN_IF_ERROR(add_triggers(session.preparer.plan_context(),
                                 static_cast<uint8_t>(TriggerEvent::kTruncate), &writes.back()));
    RETURN_IF_ERROR(triggers.emplace_back(writes.back(), exec)
                        .begin(static_cast<uint8_t>(TriggerEvent::kTruncate), {}));
  }
  ++session.transaction.statements;
  RETURN_IF_ERROR(Fiber::wait(ddl_in_block(call, &ddl, c)));
  for (TableTriggers& t : triggers) RETURN_IF_ERROR(t.finish());
  return {};
}

Task<Status> truncate_on_fiber(CommandContext call, const Ddl* ddl, DdlContext* c) {
  co_return truncate_firing(call, *ddl, c);
}

}  // namespace

bool fires_truncate_triggers(const CatalogSnapshot& catalog, const Ddl& ddl, const DdlContext& c) {
  return std::ranges::any_of(emptied_tables(catalog, ddl, c), has_truncate_trigger);
}

void stop_at_new_trigger(const Ddl* ddl, DdlContext* c, bool* met) {
  check_each_attempt(c, [=](const CatalogData& data) {
    *met = fires_truncate_triggers(data, *ddl, *c);
    return *met ? failed_precondition("a table to be truncated has got a trigger") : Status();
  });
}

Task<Status> truncate_with_triggers(CommandContext call, const Ddl* ddl, DdlContext* c) {
  return on_fiber(truncate_on_fiber(std::move(call), ddl, c));
}

}  // namespace quorate::sql::commands
