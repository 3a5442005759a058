#include "sql/services/advisory/node_locks.h"

#include "base/mark.h"
#include "runtime/contain.h"
#include "sql/services/advisory/lock_store.h"
#include "sql/services/advisory/row_waits.h"
#include "txn/retry.h"

namespace quorate::sql::advisory {

using runtime::CancelToken;
using runtime::Duration;
using runtime::Instant;
using runtime::Task;

namespace {

constexpr int64_t kLeaseMicros = 12'000'000;
constexpr Duration kRenewInterval = std::chrono::seconds(2);
constexpr Duration kSweepInterval = std::chrono::seconds(60);
constexpr Duration kDeadlockInterval = std::chrono::seconds(1);
constexpr Duration kPollMin = std::chrono::milliseconds(2);
constexpr Duration kPollMax = std::chrono::milliseconds(100);

Status no_lease() {
  return unavailable("advisory locks are not available: this node could not renew its lease");
}

}  // namespace

// --- claims ---

Result<TicketPtr> NodeLocks::new_ticket(LockName name, bool shared, uint64_t session, int32_t pid) {
  if (tickets_.size() >= kClaimsMax) {
    return resource_exhausted("out of shared memory", sqlstate::kOutOfMemory)
        .with_detail("A node's sessions can have " + std::to_string(kClaimsMax) +
                     " advisory locks.");
  }
  const Timestamp now = client_.now();
  if (lease_ == nullptr || lease_->ended) {
    lease_ = std::make_shared<Lease>();
    lease_->id = {node_.value, now.packed};
    lease_->expiry = now.add_micros(kLeaseMicros);
    scope_.spawn(renew(lease_));
    scope_.spawn(watch(lease_));
    scope_.spawn(sweep(lease_));
  }
  auto ticket = std::make_shared<Ticket>(executor_);
  ticket->name = name;
  ticket->claim = {lease_->id,
                   ++last_number_,
                   session,
                   pid,
                   shared,
                   false,
                   static_cast<uint64_t>(client_.wall_micros())};
  ticket->lease = lease_;
  tickets_.emplace(ticket->claim.number, ticket);
  return ticket;
}

Task<Result<bool>> NodeLocks::run_step(TicketPtr ticket, Step step, CancelToken cancel) {
  // The write is checked against the row's version, and a lease that was read as expired stays so. At
  // SERIALIZABLE the renewals of other leases could fail a step again and again.
  txn::TxnOptions options;
  options.isolation = txn::Isolation::kReadCommitted;
  auto txn = client_.begin(options);
  txn->begin_statement();
  txn->set_cancel(cancel);
  const auto lock = step == Step::kPoll ? txn::LockMode::kNone : txn::LockMode::kExclusive;
  CO_ASSIGN_OR_RETURN(StoredQueue row, co_await read_queue(txn.get(), ticket->name, lock));
  MARK_IF(row.had_expired, "sql: an expired advisory lock is dropped");
  if (txn->read_timestamp() >= ticket->lease->expiry) co_return aborted("the lease may have ended");
  Queue& queue = row.claims;
  const Queue before = queue;
  const Claim& own = ticket->claim;
  bool granted = false;
  if (step != Step::kRemove) {
    if (find_claim(queue, own) == nullptr) queue.push_back(own);
    const bool overtakes = step == Step::kOvertake || ticket->gate != OwnGate::kNone;
    if (overtakes && !conflicts_with_holder(queue, own, ticket->gate))
      find_claim(queue, own)->granted = true;
    grant_waiters(queue);
    granted = find_claim(queue, own)->granted;
  }
  if (step == Step::kRemove || (step == Step::kTry && !granted)) {
    std::erase_if(queue, [&own](const Claim& c) { return c.is(own); });
    grant_waiters(queue);
  }
  // A removal always writes, so that an earlier step whose commit is still on its way fails.
  if (step == Step::kRemove || row.had_expired || queue != before) {
    ticket->written = true;
    CO_RETURN_IF_ERROR(write_queue(txn.get(), ticket->name, row));
  }
  CO_RETURN_IF_ERROR(co_await client_.commit_until_cancelled(std::move(txn), cancel));
  for (const Claim& c : queue) {
    if (!c.granted || c.lease != own.lease) continue;
    if (auto it = tickets_.find(c.number); it != tickets_.end()) it->second->granted.set();
  }
  co_return granted;
}

Task<Result<bool>> NodeLocks::retry_step(TicketPtr ticket, Step step, CancelToken cancel) {
  for (uint64_t attempt = 1; !ticket->lease->ended; ++attempt) {
    if (ticket->lease->stored) {
      Result<bool> granted = co_await run_step(ticket, step, cancel);
      const StatusCode code = granted.status().code();
      if (code != StatusCode::kAborted && code != StatusCode::kAmbiguous) co_return granted;
    }
    const Duration pause = txn::backoff(attempt, *client_.env().random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, pause, cancel));
  }
  co_return no_lease();
}

Task<Result<Cycle>> NodeLocks::look_for_cycle(Claim claim, const WaitOptions* options) {
  Result<Queues> queues = co_await read_queues(&client_, options->cancel);
  if (!queues.ok()) co_return Cycle::kNone;
  const Cycle among_claims = find_cycle(*queues, claim);
  if (among_claims == Cycle::kDeadlock || !options->gather_waits ||
      client_.planted.has<"row_waits_unseen">())
    co_return among_claims;
  const Activity before = co_await options->gather_waits();
  if (find_cycle(*queues, claim, row_waits(*queues, before, before)) == among_claims)
    co_return among_claims;
  // A wait that is seen before and after the queues are read was there at their time.
  queues = co_await read_queues(&client_, options->cancel);
  if (!queues.ok()) co_return among_claims;
  const Activity after = co_await options->gather_waits();
  MARK("sql: a cycle may pass through row and advisory locks");
  co_return find_cycle(*queues, claim, row_waits(*queues, before, after));
}

Task<void> NodeLocks::watch_for_cycles(TicketPtr ticket, const WaitOptions* options, Cycle* found) {
  const std::string work = "looking for deadlocks";
  for (;;) {
    (void)co_await runtime::sleep_for(executor_, kDeadlockInterval);
    Task<Result<Cycle>> job = look_for_cycle(ticket->claim, options);
    const Result<Cycle> cycle = co_await runtime::contained(&client_.env(), work, std::move(job));
    *found = cycle.ok() ? *cycle : Cycle::kNone;
    if (*found != Cycle::kNone) ticket->granted.set();
  }
}

Task<Result<bool>> NodeLocks::acquire(TicketPtr ticket, WaitOptions options) {
  const Instant began = executor_.now();
  const Instant give_up = options.timeout_ms > 0
                              ? began + std::chrono::milliseconds(options.timeout_ms)
                              : Instant::never();
  ticket->gate = options.gate;
  Cycle cycle = Cycle::kNone;
  runtime::TaskScope watcher(executor_);
  for (Step step = options.waits ? Step::kEnqueue : Step::kTry;;) {
    CO_ASSIGN_OR_RETURN(const bool granted, co_await retry_step(ticket, step, options.cancel));
    if (ticket->lease->ended) co_return no_lease();
    if (granted || !options.waits) co_return granted;
    step = Step::kPoll;
    if (executor_.now() >= give_up) {
      co_return deadline_exceeded("canceling statement due to lock timeout",
                                  sqlstate::kLockNotAvailable);
    }
    if (options.holds_others && watcher.size() == 0)
      watcher.spawn(watch_for_cycles(ticket, &options, &cycle));
    // Not kAborted: running the statement again would release nothing.
    if (cycle == Cycle::kDeadlock) {
      co_return failed_precondition("deadlock detected", sqlstate::kDeadlockDetected)
          .with_detail(
              "The holder of the advisory lock waits for a lock of this session, directly or "
              "through others.");
    }
    if (std::exchange(cycle, Cycle::kNone) == Cycle::kQueueOrder) step = Step::kOvertake;
    const Duration pause = std::clamp<Duration>((executor_.now() - began) / 8, kPollMin, kPollMax);
    const Instant until = std::min(give_up, executor_.now() + pause);
    (void)co_await ticket->granted.wait(options.cancel, until);
    ticket->granted.reset();
    CO_RETURN_IF_ERROR(options.cancel.status());
  }
}

void NodeLocks::release(std::vector<TicketPtr> tickets, Timestamp not_before) {
  for (const TicketPtr& ticket : tickets) ticket->on_lost = nullptr;
  if (!tickets.empty()) scope_.spawn(remove_claims(std::move(tickets), not_before));
}

Task<void> NodeLocks::remove_claims(std::vector<TicketPtr> tickets, Timestamp not_before) {
  const CancelToken never;
  const std::string work = "releasing an advisory lock";
  for (const TicketPtr& ticket : tickets) {
    while (ticket->written && !ticket->lease->ended) {
      if (client_.now() >= not_before) {
        Task<Result<bool>> job = retry_step(ticket, Step::kRemove, never);
        const auto removed = co_await runtime::contained(&client_.env(), work, std::move(job));
        if (removed.ok()) break;
      }
      (void)co_await runtime::sleep_for(executor_, kPollMax, never);
    }
    tickets_.erase(ticket->claim.number);
    ticket->released.set();
  }
}

// --- the lease ---

Task<void> NodeLocks::renew(std::shared_ptr<Lease> lease) {
  const std::string work = "renewing the lease of advisory locks";
  // It ends after an interval in which no lock was held or asked for.
  for (uint64_t seen = 0; !lease->ended && (!tickets_.empty() || seen != last_number_);) {
    seen = last_number_;
    const Timestamp expiry = std::max(lease->expiry, client_.now().add_micros(kLeaseMicros));
    const Timestamp stored =
        client_.planted.has<"commit_after_lost_lock">() && lease->stored ? Timestamp() : expiry;
    Task<Status> job = extend_lease(&client_, lease->id, stored, lease->expiry);
    const Status s = co_await runtime::contained(&client_.env(), work, std::move(job));
    if (s.ok()) {
      lease->expiry = expiry;
      lease->stored = true;
    }
    const Duration pause = s.ok() ? kRenewInterval : kPollMax;
    (void)co_await runtime::sleep_for(executor_, pause);
  }
  lease->ended = true;
}

Task<void> NodeLocks::watch(std::shared_ptr<Lease> lease) {
  while (!lease->ended && client_.now() < lease->expiry)
    (void)co_await runtime::sleep_for(executor_, kPollMax);
  lease->ended = true;
  for (const auto& entry : tickets_) {
    const Ticket& ticket = *entry.second;
    if (ticket.lease != lease || !ticket.on_lost) continue;
    MARK("sql: a session loses an advisory lock");
    ticket.on_lost();
  }
}

Task<void> NodeLocks::sweep(std::shared_ptr<Lease> lease) {
  const std::string work = "removing expired advisory locks";
  while (!lease->ended) {
    Task<Status> job = remove_expired(&client_);
    (void)co_await runtime::contained(&client_.env(), work, std::move(job));
    (void)co_await runtime::sleep_for(executor_, kSweepInterval);
  }
}

}  // namespace quorate::sql::advisory
