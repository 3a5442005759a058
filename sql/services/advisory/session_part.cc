#include "sql/services/advisory/session_part.h"

#include <fmt/format.h>

#include "base/mark.h"
#include "runtime/sync.h"
#include "sql/services/advisory/gate.h"
#include "sql/services/functions.h"
#include "values/types/time/date_time.h"

namespace quorate::sql::advisory {

using runtime::Task;

namespace {

// Longer than an election.
constexpr runtime::Duration kListTimeout = std::chrono::seconds(4);

std::string_view mode_name(bool shared) { return shared ? "ShareLock" : "ExclusiveLock"; }

// Takes part in every transaction while the session holds a lock (safety: advisory-fence).
class HeldLocks final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kAdvisoryLocks;
  HeldLocks(SessionContext& session, SessionLocks& locks) : s_(session), locks_(locks) {}

  bool has_work() const override {
    return locks_.mark() > 0 || locks_.is_releasing() || locks_.has_expired();
  }
  uint64_t mark() const override { return locks_.mark(); }
  Task<void> rollback_to(uint64_t mark) override {
    locks_.unlock_since(mark);
    if (locks_.is_releasing()) co_await locks_.await_releases(s_.cancel);
  }
  Task<Status> prepare(Timestamp* deadline) override {
    if (const auto fence = locks_.fence()) *deadline = std::min(*deadline, *fence);
    co_return locks_.begin_commit();
  }
  void note_outcome(const Status& outcome) override { locks_.end_commit(outcome); }
  Task<void> end(TransactionEnd) override { return rollback_to(0); }
  bool stays() const override { return locks_.fence() != nullptr || locks_.is_lost(); }

 private:
  SessionContext& s_;
  SessionLocks& locks_;
};

// What the name of a function says.
constexpr unsigned kWaits = 1, kShared = 2, kXact = 4;

SessionLocks::Request request_of(const SessionContext& session, Args args, unsigned kind) {
  SessionLocks::Request request;
  request.shared = (kind & kShared) != 0;
  request.name.database = session.state.own_database;
  request.name.parts = static_cast<uint32_t>(args.size());
  request.name.key = static_cast<uint64_t>(args[0].as_int());
  if (args.size() == 2)
    request.name.key = request.name.key << 32 | static_cast<uint32_t>(args[1].as_int());
  return request;
}

// Whether a granted claim holds the lock.
Task<Result<Gate>> confirm(SessionContext* session, LockName name, Claim granted, OwnGate own,
                           bool waits) {
  CO_ASSIGN_OR_RETURN(const Gate gate, co_await pass_gate(session, name, granted, own, waits));
  // The claims that it has overtaken were kept out only if the gate has held until now.
  if (own != OwnGate::kNone) CO_RETURN_IF_ERROR(co_await prove_gate(session, name));
  // The client is told of a cancel, and will not know to unlock.
  CO_RETURN_IF_ERROR(session->cancel.status());
  co_return gate;
}

// Takes the lock by a claim in its queue.
Task<Result<bool>> claim(SessionServices* services, SessionLocks::Request request, unsigned kind) {
  SessionContext& session = services->session;
  CO_RETURN_IF_ERROR(session.require_own_session());
  const bool for_transaction = (kind & kXact) != 0;
  if (!for_transaction) ++session.statement.irreversible_calls;
  session.transaction.participants.join<HeldLocks>(session, services->locks);
  WaitOptions options;
  options.waits = (kind & kWaits) != 0;
  options.timeout_ms = session.settings.typed().lock_timeout_ms;
  options.cancel = session.cancel;
  options.holds_others = session.transaction.txn != nullptr && session.transaction.holds_rows();
  if (services->node.server->activity() != nullptr)
    options.gather_waits = [node = &services->node, cancel = session.cancel] {
      return node->server->activity()->gather(*node->client.env().executor, {.sessions = true},
                                              cancel);
    };
  SessionLocks& locks = services->locks;
  const bool was_held = locks.has_claim(request);
  const size_t mark = locks.mark();
  if (!was_held) {
    CO_ASSIGN_OR_RETURN(options.gate, co_await prove_gate(&session, request.name));
  }
  options.holds_others |= options.gate != OwnGate::kNone;
  for (;;) {
    CO_ASSIGN_OR_RETURN(const bool granted, co_await locks.lock(request, for_transaction,
                                                                session.state.about.pid, options));
    if (!granted || was_held) co_return granted;
    const Result<Gate> gate = co_await confirm(&session, request.name, locks.claim_of(request),
                                               options.gate, options.waits);
    if (gate.ok() && (*gate == Gate::kPassed || *gate == Gate::kHeld)) co_return true;
    if (for_transaction)
      locks.unlock_since(mark);
    else
      locks.unlock(request);
    co_await locks.await_releases(session.cancel);
    CO_RETURN_IF_ERROR(gate.status());
    if (!options.waits) co_return false;
    MARK("sql: a claim is overtaken by the holder of its gate");
  }
}

Task<Result<Datum>> lock_for(SessionServices* services, SessionLocks::Request request,
                             unsigned kind) {
  SessionContext& session = services->session;
  const WaitScope wait(session.statement.waiting, wait_event::kAdvisoryLock);
  const bool waits = (kind & kWaits) != 0;
  const bool has_claim = services->locks.has_claim({request.name, false}) ||
                         services->locks.has_claim({request.name, true});
  Gate gate = Gate::kPassed;
  if ((kind & kXact) != 0 && !has_claim && may_hold_gates(session)) {
    CO_ASSIGN_OR_RETURN(gate, co_await hold_gate(&session, request, waits));
  }
  bool granted = gate == Gate::kHeld;
  if (gate == Gate::kPassed) {
    CO_ASSIGN_OR_RETURN(granted, co_await claim(services, request, kind));
  }
  session.statement.lock_taken |= granted;
  co_return waits ? void_value() : Datum::of_bool(granted);
}

// No request: all of the session's.
Task<Result<Datum>> unlock_for(SessionServices* services,
                               std::optional<SessionLocks::Request> request) {
  constexpr size_t kWarningsMax = 1000;  // of a statement
  StatementState& statement = services->session.statement;
  ++statement.irreversible_calls;
  if (!request) {
    services->locks.unlock_all();
  } else if (!services->locks.unlock(*request)) {
    if (statement.warnings.size() < kWarningsMax)
      statement.warnings.push_back(failed_precondition(
          "you don't own a lock of type " + std::string(mode_name(request->shared)),
          sqlstate::kWarning));
    co_return Datum::of_bool(false);
  }
  co_await services->locks.await_releases(services->session.cancel);
  co_return request ? Datum::of_bool(true) : void_value();
}

template <unsigned kKind>
Result<Datum> take_lock(SessionServices& services, Args args) {
  const SessionLocks::Request request = request_of(services.session, args, kKind);
  return services.session.await(lock_for(&services, request, kKind));
}

template <unsigned kKind>
Result<Datum> give_lock(SessionServices& services, Args args) {
  const SessionLocks::Request request = request_of(services.session, args, kKind);
  return services.session.await(unlock_for(&services, request));
}

Result<Datum> give_all_locks(SessionServices& services, Args) {
  return services.session.await(unlock_for(&services, std::nullopt));
}

Task<void> cancel_after(runtime::Executor* executor, runtime::Duration timeout,
                        runtime::CancelToken sooner, runtime::CancelSource* source) {
  const Status slept = co_await runtime::sleep_for(*executor, timeout, sooner);
  source->cancel(slept.ok() ? unavailable("their range did not answer in time") : slept);
}

constexpr FunctionInfo kFunctions[] = {
    waiting_function<take_lock<kWaits>>(2880, "pg_advisory_lock", oid::kVoid, {oid::kInt8}),
    waiting_function<take_lock<kWaits>>(2886, "pg_advisory_lock", oid::kVoid,
                                        {oid::kInt4, oid::kInt4}),
    waiting_function<take_lock<kWaits | kShared>>(2881, "pg_advisory_lock_shared", oid::kVoid,
                                                  {oid::kInt8}),
    waiting_function<take_lock<kWaits | kShared>>(2887, "pg_advisory_lock_shared", oid::kVoid,
                                                  {oid::kInt4, oid::kInt4}),
    waiting_function<take_lock<kWaits | kXact>>(3089, "pg_advisory_xact_lock", oid::kVoid,
                                                {oid::kInt8}, {.is_delegable = true}),
    waiting_function<take_lock<kWaits | kXact>>(3093, "pg_advisory_xact_lock", oid::kVoid,
                                                {oid::kInt4, oid::kInt4}, {.is_delegable = true}),
    waiting_function<take_lock<kWaits | kXact | kShared>>(
        3090, "pg_advisory_xact_lock_shared", oid::kVoid, {oid::kInt8}, {.is_delegable = true}),
    waiting_function<take_lock<kWaits | kXact | kShared>>(3094, "pg_advisory_xact_lock_shared",
                                                          oid::kVoid, {oid::kInt4, oid::kInt4},
                                                          {.is_delegable = true}),
    waiting_function<take_lock<0>>(2882, "pg_try_advisory_lock", oid::kBool, {oid::kInt8}),
    waiting_function<take_lock<0>>(2888, "pg_try_advisory_lock", oid::kBool,
                                   {oid::kInt4, oid::kInt4}),
    waiting_function<take_lock<kShared>>(2883, "pg_try_advisory_lock_shared", oid::kBool,
                                         {oid::kInt8}),
    waiting_function<take_lock<kShared>>(2889, "pg_try_advisory_lock_shared", oid::kBool,
                                         {oid::kInt4, oid::kInt4}),
    waiting_function<take_lock<kXact>>(3091, "pg_try_advisory_xact_lock", oid::kBool, {oid::kInt8},
                                       {.is_delegable = true}),
    waiting_function<take_lock<kXact>>(3095, "pg_try_advisory_xact_lock", oid::kBool,
                                       {oid::kInt4, oid::kInt4}, {.is_delegable = true}),
    waiting_function<take_lock<kXact | kShared>>(3092, "pg_try_advisory_xact_lock_shared",
                                                 oid::kBool, {oid::kInt8}, {.is_delegable = true}),
    waiting_function<take_lock<kXact | kShared>>(3096, "pg_try_advisory_xact_lock_shared",
                                                 oid::kBool, {oid::kInt4, oid::kInt4},
                                                 {.is_delegable = true}),
    waiting_function<give_lock<0>>(2884, "pg_advisory_unlock", oid::kBool, {oid::kInt8}),
    waiting_function<give_lock<0>>(2890, "pg_advisory_unlock", oid::kBool,
                                   {oid::kInt4, oid::kInt4}),
    waiting_function<give_lock<kShared>>(2885, "pg_advisory_unlock_shared", oid::kBool,
                                         {oid::kInt8}),
    waiting_function<give_lock<kShared>>(2891, "pg_advisory_unlock_shared", oid::kBool,
                                         {oid::kInt4, oid::kInt4}),
    waiting_function<give_all_locks>(2892, "pg_advisory_unlock_all", oid::kVoid, {}),
};

}  // namespace

std::span<const FunctionInfo> functions() { return kFunctions; }

Task<Result<bool>> lock_within(SessionServices* services, LockName name, int64_t timeout_ms) {
  SessionContext& session = services->session;
  ++session.statement.irreversible_calls;
  session.transaction.participants.join<HeldLocks>(session, services->locks);
  WaitOptions options;
  options.timeout_ms = timeout_ms;
  options.cancel = session.cancel;
  const SessionLocks::Request request{name};
  Result<bool> granted =
      co_await services->locks.lock(request, false, session.state.about.pid, options);
  if (granted.status().sqlstate() == sqlstate::kLockNotAvailable) co_return false;
  co_return std::move(granted);
}

Task<Result<Queues>> queues_within(SessionContext* session, runtime::Duration timeout) {
  runtime::Executor* executor = session->node.client.env().executor;
  runtime::CancelSource limit;
  runtime::TaskScope timer(*executor);
  timer.spawn(cancel_after(executor, timeout, session->cancel, &limit));
  const runtime::CancelToken token = limit.token();
  co_return co_await read_queues(&session->node.client, token);
}

Task<Result<std::vector<AdvisoryLockRow>>> list_locks(SessionServices* services) {
  SessionContext& session = services->session;
  const NodeServices& node = services->node;
  const Result<Queues> queues = co_await queues_within(&session, kListTimeout);
  std::vector<AdvisoryLockRow> out;
  if (!queues.ok()) {
    if (session.cancel.cancelled() || queues.status().code() != StatusCode::kUnavailable)
      co_return queues.status();
    session.statement.warnings.push_back(failed_precondition(
        "advisory locks are left out: " + queues.status().message(), sqlstate::kWarning));
    co_return std::move(out);
  }
  for (const auto& [name, queue] : *queues) {
    for (const Claim& c : queue) {
      const bool of_earlier_life =
          c.lease.node == node.catalog.node().value && c.lease.began < node.catalog.began().packed;
      out.push_back({name.database, name.key, name.parts, fmt::format("{}/{}", c.lease.node, c.pid),
                     of_earlier_life ? 0 : c.pid, mode_name(c.shared), c.granted,
                     static_cast<int64_t>(c.since) - kEpochMicros});
    }
  }
  co_return std::move(out);
}

}  // namespace quorate::sql::advisory
