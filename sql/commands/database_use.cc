#include "sql/commands/database_use.h"

#include <fmt/format.h>

#include "base/mark.h"
#include "sql/commands/schema_change.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/database.h"
#include "sql/services/other_sessions.h"
#include "sql/system/activity.h"
#include "sql/system/replication_slots.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr int64_t kLeavingMillis = 5000;
// A session may have logged in just before the claim closed the database.
constexpr runtime::Duration kForceInterval = std::chrono::milliseconds(200);
constexpr runtime::Duration kAskAgainInterval = std::chrono::milliseconds(500);

struct NeededDatabase {
  std::string name;
  TableUses lock;  // empty: there is no such database
};

bool needs_vacant_database(const Ddl& ddl) {
  const auto* rename = std::get_if<Rename>(&ddl);
  return std::holds_alternative<DropDatabase>(ddl) || std::holds_alternative<CreateDatabase>(ddl) ||
         (rename != nullptr && rename->kind == Rename::Kind::kDatabase);
}

// The statement's other errors come first, so that one which cannot succeed disturbs nobody.
Result<NeededDatabase> needed_database(const CatalogData& data, const DdlContext& c,
                                       const Ddl& ddl) {
  RETURN_IF_ERROR(authorize_ddl(data, c, ddl));
  const auto* create = std::get_if<CreateDatabase>(&ddl);
  const auto* drop = std::get_if<DropDatabase>(&ddl);
  const auto* rename = std::get_if<Rename>(&ddl);
  const std::string& name = create ? create->source : drop ? drop->name : rename->name.name;
  const DatabaseDescriptor* const database = data.database(name);
  if (database == nullptr) return NeededDatabase();
  if (create) RETURN_IF_ERROR(describe_database(data, c, *create).status());
  if (drop) RETURN_IF_ERROR(check_database_droppable(data, c, *database));
  if (rename) RETURN_IF_ERROR(check_database_renamable(data, c, *database, rename->new_name));
  const TableMode mode = create ? TableMode::kShare : TableMode::kAccessExclusive;
  return NeededDatabase{name, {TableUse{database->oid, mode}}};
}

// As in PostgreSQL, FORCE does not end a stream.
Task<Status> check_no_active_slot(SessionContext* session, const NeededDatabase* database) {
  CO_ASSIGN_OR_RETURN(const auto slots, co_await session->lists->replication_slots());
  const auto active = std::ranges::count_if(slots, [database](const ReplicationSlot& slot) {
    return slot.database == database->lock[0].table && slot.holder;
  });
  if (active == 0) co_return Status();
  co_return ddl_error(
      sqlstate::kObjectInUse,
      "database \"" + database->name + "\" is used by an active logical replication slot")
      .with_detail(active == 1 ? std::string("There is 1 active slot.")
                               : fmt::format("There are {} active slots.", active));
}

Status database_in_use(const NeededDatabase& database, size_t sessions) {
  const bool is_source = database.lock[0].mode == TableMode::kShare;
  return ddl_error(sqlstate::kObjectInUse,
                   fmt::format("{}database \"{}\" is being accessed by other users",
                               is_source ? "source " : "", database.name))
      .with_detail(sessions == 1
                       ? std::string("There is 1 other session using the database.")
                       : fmt::format("There are {} other sessions using the database.", sessions));
}

// A session that the role may not terminate stays, and gives 55006.
Task<void> keep_terminating(SessionServices* services, const NeededDatabase* database) {
  runtime::Executor& executor = *services->node.client.env().executor;
  for (;;) {
    const Status slept =
        co_await runtime::sleep_for(executor, kForceInterval, services->session.cancel);
    if (!slept.ok()) co_return;
    (void)co_await terminate_sessions_in(services, database->name);
  }
}

int64_t leaving_millis(const SessionContext& session) {
  const int64_t limit_ms = session.settings.typed().lock_timeout_ms;
  return limit_ms > 0 ? std::min(limit_ms, kLeavingMillis) : kLeavingMillis;
}

// While no session is to be seen, it waits as for a table: the claim may be behind that of another
// transaction, or wait for the lease of a silent node.
Task<Status> lock_database(CommandContext call, const NeededDatabase* database, bool force) {
  SessionContext& session = call.session;
  runtime::TaskScope terminating(*session.node.client.env().executor);
  if (force) {
    CO_RETURN_IF_ERROR(co_await terminate_sessions_in(&call.services, database->name));
    terminating.spawn(keep_terminating(&call.services, database));
  }
  const int64_t limit_ms = session.settings.typed().lock_timeout_ms;
  locks::WaitOptions options;
  options.timeout_ms = leaving_millis(session);
  options.cancel = session.cancel;
  options.pid = session.state.about.pid;
  session.statement.table_wait_began = session.clock_micros();
  for (int64_t waited_ms = options.timeout_ms;; waited_ms += options.timeout_ms) {
    const WaitScope wait(session.statement.waiting, wait_event::kTableLock);
    const Status locked = co_await session.transaction.locks.lock(database->lock, &options);
    if (locked.sqlstate() != sqlstate::kLockNotAvailable) co_return locked;
    const std::vector<SessionRow> others = co_await sessions_in(&call.services, database->name);
    MARK_IF(!others.empty(), "sql: a database is in use");
    if (!others.empty()) co_return database_in_use(*database, others.size());
    if (limit_ms > 0 && waited_ms >= limit_ms) co_return locked;
  }
}

Task<Result<std::vector<locks::LeaseRow>>> present_leases(SessionContext* session) {
  for (;;) {
    auto rows = co_await locks::read_leases(&session->node.client, session->cancel);
    if (rows.status().code() != StatusCode::kAborted) co_return std::move(rows);
  }
}

Status may_be_in_use(const NeededDatabase& database, NodeId node) {
  return ddl_error(sqlstate::kObjectInUse,
                   fmt::format("database \"{}\" may be in use on node {}, which does not answer",
                               database.name, node.value))
      .with_hint(
          "Try again when the node is back, has been removed, or has been silent for a minute. "
          "DROP DATABASE ... WITH (FORCE) does not wait for that.");
}

// A node whose lease has lasted from before the claim until its grant has cleared it. Any other may
// have sessions that could not object.
Task<Status> lock_vacant_database(CommandContext call, const NeededDatabase* database) {
  SessionContext& session = call.session;
  runtime::Executor& executor = *session.node.client.env().executor;
  const runtime::Instant end = executor.now() + std::chrono::milliseconds(leaving_millis(session));
  CO_ASSIGN_OR_RETURN(const auto before, co_await present_leases(&session));
  CO_RETURN_IF_ERROR(co_await lock_database(call, database, false));
  ClusterActivity* const cluster = session.node.server->activity();
  if (cluster == nullptr) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto after, co_await present_leases(&session));
  std::vector<NodeId> cleared;
  for (const locks::LeaseRow& row : after) {
    const auto is_same = [&row](const locks::LeaseRow& old) {
      return old.answer.lease == row.answer.lease;
    };
    if (std::ranges::any_of(before, is_same)) cleared.emplace_back(row.answer.lease.node);
  }
  for (;;) {
    auto asking = cluster->possible_users(executor, database->name, cleared, session.cancel);
    const std::vector<NodeId> users = co_await asking;
    CO_RETURN_IF_ERROR(session.cancel.status());
    if (users.empty()) co_return Status();
    if (executor.now() >= end) {
      const std::vector<SessionRow> others = co_await sessions_in(&call.services, database->name);
      co_return others.empty() ? may_be_in_use(*database, users[0])
                               : database_in_use(*database, others.size());
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kAskAgainInterval, session.cancel));
  }
}

}  // namespace

Task<Status> vacate_database(CommandContext call, const Ddl* d, DdlContext* c) {
  if (!needs_vacant_database(*d)) co_return Status();
  SessionContext& session = call.session;
  const auto* const drop = std::get_if<DropDatabase>(d);
  CO_RETURN_IF_ERROR(co_await session.node.catalog.catch_up(session.cancel));
  // After a wait, the name may be another database's.
  for (;;) {
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
    const auto& data = static_cast<const CatalogData&>(*session.transaction.catalog);
    CO_ASSIGN_OR_RETURN(const NeededDatabase database, needed_database(data, *c, *d));
    if (session.transaction.locks.missing(database.lock).empty()) break;
    if (drop != nullptr) CO_RETURN_IF_ERROR(co_await check_no_active_slot(&session, &database));
    const bool force = drop != nullptr && drop->force;
    // A copy takes nothing from the sessions of a node that does not answer.
    Task<Status> locking = force || std::holds_alternative<CreateDatabase>(*d)
                               ? lock_database(call, &database, force)
                               : lock_vacant_database(call, &database);
    CO_RETURN_IF_ERROR(co_await locking);
  }
  check_each_attempt(
      c, [&locks = session.transaction.locks, d, c](const CatalogData& data) -> Status {
        ASSIGN_OR_RETURN(const NeededDatabase database, needed_database(data, *c, *d));
        return locks.missing(database.lock).empty() ? Status() : changed_since_analysis();
      });
  co_return Status();
}

}  // namespace quorate::sql::commands
