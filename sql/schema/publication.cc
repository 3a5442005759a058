#include "sql/schema/publication.h"

#include "base/mark.h"
#include "runtime/sync.h"
#include "sql/schema/locked_change.h"

namespace quorate::sql {

using runtime::Task;

namespace {
// How often a block that waits for leases looks for a deadlock: PostgreSQL's deadlock_timeout.
constexpr runtime::Duration kDeadlockInterval = std::chrono::seconds(1);
// A node may begin transactions on the version before for this long after a publication.
constexpr int64_t kVersionLagMicros = 1'000'000;
}  // namespace

bool may_repeat(const Status& s) {
  return s.code() == StatusCode::kAborted || s.code() == StatusCode::kUnavailable;
}

Task<Status> pause_before_retry(const DdlContext& c) {
  return runtime::sleep_for(*c.manager->client().env().executor, std::chrono::milliseconds(5),
                            c.cancel);
}

Task<Result<Timestamp>> wait_for_older_versions(DdlContext* c, uint64_t version) {
  if (!c->blocks_older_transaction)
    co_return co_await c->manager->wait_for_leases(version, c->cancel);
  txn::Client& client = c->manager->client();
  const Timestamp published = client.now().add_micros(kVersionLagMicros);
  // A lock wait that is seen twice is no moment's picture of a transaction that has ended since.
  for (bool blocked_before = false;;) {
    const runtime::Instant until = client.env().executor->now() + kDeadlockInterval;
    CO_ASSIGN_OR_RETURN(const Timestamp free,
                        co_await c->manager->wait_for_leases(version, c->cancel, until));
    if (free) co_return free;
    const bool blocked = co_await c->blocks_older_transaction(published);
    if (!std::exchange(blocked_before, blocked) || !blocked) continue;
    MARK("sql: a schema change waits for a transaction that waits for it");
    co_return aborted("deadlock detected", sqlstate::kDeadlockDetected)
        .with_detail(
            "The schema change waits for all older transactions, and one of them waits for a lock "
            "of this transaction.");
  }
}

Task<Result<uint64_t>> settle(DdlContext* c) {
  const Status newest = co_await c->manager->catch_up();
  if (!newest.ok() || !c->manager->snapshot()) CO_RETURN_IF_ERROR(co_await c->manager->refresh());
  uint64_t version = 0;
  {
    CatalogPtr now = c->manager->snapshot();
    if (!now) co_return unavailable("the schema lease has expired");
    version = now->version();
  }
  const Result<Timestamp> free = co_await wait_for_older_versions(c, version);
  if (!free.ok()) co_return free.status();
  co_return version;
}

Task<Result<uint64_t>> publish(DdlContext* c, CatalogStep step, CatalogWriter::Lock lock) {
  for (;;) {
    const bool side_by_side = c->manager->uses_table_locks() && !c->takes_tables_offline;
    Result<uint64_t> version = uint64_t{0};
    if (!c->manager->uses_table_locks()) version = co_await settle(c);
    if (!version.ok()) co_return version.status();
    auto txn =
        c->manager->client().begin({.lock_timeout_ms = side_by_side ? c->lock_timeout_ms : 0});
    txn->set_cancel(c->cancel);
    txn->begin_statement();
    CatalogWriter writer(txn.get(), *c->manager, lock);
    size_t notices = c->notices.size();
    Status s;
    bool overtaken = false;
    if (side_by_side) {
      s = co_await step_under_locks(&step, &writer, c);
    } else {
      s = co_await writer.begin();
      if (s.ok() && c->takes_tables_offline) s = check_before_switch(writer);
      overtaken =
          s.ok() && (writer.new_version() != *version + 1 || writer.data().uses_table_locks());
      if (s.ok() && !overtaken) s = step(writer);
    }
    if (s.ok() && !overtaken) s = writer.seal();
    if (!s.ok() || overtaken) {
      co_await txn->rollback();
      c->notices.resize(notices);
      MARK_IF(overtaken, "sql: a schema change is overtaken");
      if (overtaken) continue;
      if (!may_repeat(s)) co_return s;
      CO_RETURN_IF_ERROR(co_await pause_before_retry(*c));
      continue;
    }
    const uint64_t made = writer.publishes() ? writer.new_version() : writer.data().version();
    txn->set_deadline({c->taken != nullptr ? c->taken->deadline() : Timestamp::max(), c->fence});
    s = co_await txn->commit();
    if (may_repeat(s)) {
      MARK("sql: a schema change is published again");
      c->notices.resize(notices);
      if (c->taken != nullptr && c->taken->deadline() <= c->manager->client().now()) co_return s;
      CO_RETURN_IF_ERROR(co_await pause_before_retry(*c));
      continue;
    }
    if (!s.ok()) co_return s;
    // The version stands, also if this node can't read it just now.
    c->published = made;
    (void)co_await c->manager->announce(made);
    co_return made;
  }
}

}  // namespace quorate::sql
