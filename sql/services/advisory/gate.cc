#include "sql/services/advisory/gate.h"

#include <absl/cleanup/cleanup.h>

#include "sql/catalog/advisory_gate_key.h"
#include "sql/catalog/catalog_store.h"
#include "sql/context/context.h"
#include "sql/services/advisory/lock_store.h"

namespace quorate::sql::advisory {

using runtime::Task;

namespace {

bool can_lock(const TransactionState& t) {
  return t.txn != nullptr && !t.txn->read_only() && !t.txn->has_guessed();
}

Bytes gate_key(const LockName& name) {
  return AdvisoryGateKey{name.database, name.parts, name.key}.encode();
}

// Says what becomes of the gate. The row kQueueRow is the lock's queue.
using Judge = std::function<Result<Gate>(const range::RowSet&)>;
constexpr size_t kQueueRow = 1;

Task<Result<Gate>> enter_gate(SessionContext* session, SessionLocks::Request request, bool waits,
                              Judge judge) {
  // A wait is the session's own transaction's where possible, so that deadlocks with rows are found.
  std::unique_ptr<txn::Transaction> apart;
  if (!can_lock(session->transaction)) {
    apart = session->node.client.begin({.isolation = txn::Isolation::kReadCommitted});
    apart->set_cancel(session->cancel);
    session->statement.waiting_txn = apart->id();
  }
  const absl::Cleanup leave = [session] { session->statement.waiting_txn = TxnId(); };
  txn::Transaction* const txn = apart != nullptr ? apart.get() : session->transaction.txn.get();
  txn->set_lock_timeout_ms(static_cast<uint64_t>(session->settings.typed().lock_timeout_ms));

  const LockName& name = request.name;
  Result<Gate> gate = Gate::kHeld;
  bool has_newer_catalog = false;
  txn::NamedLock lock{.key = gate_key(name),
                      .mode = request.shared ? txn::LockMode::kShared : txn::LockMode::kExclusive,
                      .waits = waits};
  lock.then_read = {catalog_store::head_key(), queue_key(name)};
  lock.keeps = [&](const range::RowSet& rows) {
    has_newer_catalog = rows.ts(0) > session->node.catalog.newest()->published_at();
    gate = judge(rows);
    return gate.ok() && *gate == Gate::kHeld;
  };
  CO_ASSIGN_OR_RETURN(const bool entered, co_await txn->lock_name(&lock));
  if (apart != nullptr) co_await apart->rollback();
  if (!entered) co_return Gate::kClosed;
  // Where this fails, the node's next poll finds the change.
  if (has_newer_catalog) (void)co_await session->node.catalog.catch_up(session->cancel);
  co_return gate;
}

}  // namespace

bool may_hold_gates(const SessionContext& session) {
  return session.node.client.active(txn::kNamedLocks) && can_lock(session.transaction);
}

Task<Result<OwnGate>> prove_gate(SessionContext* session, LockName name) {
  if (!can_lock(session->transaction)) co_return OwnGate::kNone;
  CO_ASSIGN_OR_RETURN(const txn::LockMode mode,
                      co_await session->transaction.txn->prove_name(gate_key(name)));
  if (mode == txn::LockMode::kNone) co_return OwnGate::kNone;
  co_return mode == txn::LockMode::kShared ? OwnGate::kShared : OwnGate::kExclusive;
}

Task<Result<Gate>> hold_gate(SessionContext* session, SessionLocks::Request request, bool waits) {
  const bool ignores_claims = session->node.client.planted.has<"gate_ignores_claims">();
  return enter_gate(session, request, waits, [ignores_claims](const range::RowSet& rows) {
    return !rows.present(kQueueRow) || ignores_claims ? Gate::kHeld : Gate::kPassed;
  });
}

Task<Result<Gate>> pass_gate(SessionContext* session, LockName name, Claim granted, OwnGate own,
                             bool waits) {
  if (session->node.client.planted.has<"overtaken_claim_holds">()) own = OwnGate::kExclusive;
  return enter_gate(session, {name, granted.shared}, waits,
                    [granted, own](const range::RowSet& rows) -> Result<Gate> {
                      ASSIGN_OR_RETURN(const Queue queue, queue_in(rows, kQueueRow));
                      return conflicts_with_holder(queue, granted, own) ? Gate::kOvertaken
                                                                        : Gate::kPassed;
                    });
}

}  // namespace quorate::sql::advisory
