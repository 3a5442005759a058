// The pg_advisory_ functions, and what a lock means for its session's snapshot and catalog.
#include <fmt/format.h>

#include "base/work_meter.h"
#include "sql/services/advisory/lock_store.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"
#include "values/types/date_time.h"

namespace quorate::sql {

using runtime::Task;

namespace {
// Longer than an election.
constexpr runtime::Duration kAdvisoryListPatience = std::chrono::seconds(4);
std::string_view advisory_mode(bool shared) { return shared ? "ShareLock" : "ExclusiveLock"; }
}  // namespace

// pg_[try_]advisory_[xact_]lock[_shared], pg_advisory_unlock[_shared], pg_advisory_unlock_all.
Task<Result<Datum>> SessionWorld::advisory_call(AwaitedCalls::Call call) {
  const std::string_view name = call.function;
  const bool for_transaction = name.find("_xact_") != std::string_view::npos;
  if (!for_transaction) ++irreversible_calls;
  if (call.args.empty()) {
    locks.unlock_all();
    co_await locks.await_releases(cancel);
    co_return Datum::of_bytes("");
  }
  advisory::SessionLocks::Request request;
  request.shared = name.ends_with("_shared");
  request.name.database = database;
  request.name.parts = static_cast<uint32_t>(call.args.size());
  request.name.key = static_cast<uint64_t>(call.args[0]);
  if (call.args.size() == 2)
    request.name.key = request.name.key << 32 | static_cast<uint32_t>(call.args[1]);
  if (name.starts_with("pg_advisory_unlock")) {
    if (!locks.unlock(request)) co_return not_locked(advisory_mode(request.shared));
    co_await locks.await_releases(cancel);
    co_return Datum::of_bool(true);
  }
  advisory::WaitOptions options;
  options.waits = !name.starts_with("pg_try_");
  options.timeout_ms = settings_.typed().lock_timeout_ms;
  options.cancel = cancel;
  options.before_wait = before_lock_wait;
  const WaitScope wait(waiting, wait_event::kAdvisoryLock);
  CO_ASSIGN_OR_RETURN(const bool granted,
                      co_await locks.lock(request, for_transaction, pid, options));
  if (granted) {
    lock_taken = true;
    // The last holder may have changed schemas through another node. Where this fails, the lock is
    // held all the same, and the node's next poll finds the change.
    (void)co_await node_.catalog.catch_up();
  }
  co_return options.waits ? Datum::of_bytes("") : Datum::of_bool(granted);
}

Task<Result<std::vector<AdvisoryLockRow>>> SessionWorld::advisory_locks() {
  const Result<advisory::Queues> queues = co_await advisory_queues(kAdvisoryListPatience);
  std::vector<AdvisoryLockRow> out;
  if (!queues.ok()) {
    if (cancel.cancelled() || queues.status().code() != StatusCode::kUnavailable)
      co_return queues.status();
    warnings.push_back(failed_precondition(
        "advisory locks are left out: " + queues.status().message(), sqlstate::kWarning));
    co_return std::move(out);
  }
  for (const auto& [name, queue] : *queues) {
    for (const advisory::Claim& c : queue) {
      const bool of_earlier_life = c.lease.node == node_.catalog.node().value &&
                                   c.lease.began < node_.catalog.began().packed;
      out.push_back({name.database, name.key, name.parts, fmt::format("{}/{}", c.lease.node, c.pid),
                     of_earlier_life ? 0 : c.pid, advisory_mode(c.shared), c.granted,
                     static_cast<int64_t>(c.since) - kEpochMicros});
    }
  }
  co_return std::move(out);
}

// The holder of a lock often changes schemas, which waits until no session uses an old version of
// the catalog. So a session that waits for the lock keeps only a copy without a lease. If the
// version has changed after the wait the copy stays, and no write can commit by it (40001).
Task<Status> SessionImpl::await_missing(ExecContext* exec) {
  const Interruptible below(false);  // no exception may pass through txn/
  bool copied = false;
  world_.before_lock_wait = [this, exec, &copied] {
    const auto* data = dynamic_cast<const CatalogData*>(catalog_.get());
    if (data == nullptr || writer_ != nullptr || modes_.as_of) return;
    if (routines_->running()) routines_->release_catalog();
    used_.give_back(world_.database, txn_ != nullptr && txn_->has_writes());
    auto copy = std::make_shared<CatalogData>(*data);
    copy->set_lease(std::make_shared<LeaseTerm>());
    exec->system.catalog = world_.catalog = catalog_ = std::move(copy);
    copied = true;
  };
  const Status s = co_await world_.await_missing();
  world_.before_lock_wait = nullptr;
  const CatalogPtr leased = copied ? node_.catalog.snapshot() : nullptr;
  if (leased != nullptr && leased->version() == catalog_->version())
    exec->system.catalog = world_.catalog = catalog_ = leased;
  co_return s;
}

// After a statement that took a lock: the next ones should see what its last holder committed. A
// transaction that has read nothing begins anew; at READ COMMITTED only the catalog can be old.
Task<Status> SessionImpl::renew_snapshot() {
  if (changes_schema() || modes_.as_of || txn_->has_writes()) co_return Status();
  for (const auto& entry : portals_)
    if (entry.second->execution != nullptr) co_return Status();
  if (txn_->isolation() == txn::Isolation::kReadCommitted) {
    drop_catalog();
    used_.clear();
    co_return co_await need_catalog();
  }
  if (txn_->stats().requests > 0 || !savepoints_.empty()) co_return Status();
  co_await txn_->rollback();
  txn_.reset();
  drop_catalog();
  co_return co_await need_txn();
}

}  // namespace quorate::sql
