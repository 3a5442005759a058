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

}  // namespace

bool may_hold_gates(const SessionContext& session) {
  return session.node.client.active(txn::kNamedLocks) && can_lock(session.transaction);
}

Task<Result<Gate>> enter_gate(SessionContext* session, SessionLocks::Request request, bool waits,
                              bool wants_to_hold) {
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
  bool holds = true, has_newer_catalog = false;
  txn::NamedLock lock{.key = AdvisoryGateKey{name.database, name.parts, name.key}.encode(),
                      .mode = request.shared ? txn::LockMode::kShared : txn::LockMode::kExclusive,
                      .waits = waits};
  lock.then_read = {catalog_store::head_key(), queue_key(name)};
  lock.keeps = [&](const range::RowSet& rows) {
    has_newer_catalog = rows.ts(0) > session->node.catalog.newest()->published_at();
    const bool is_claimed =
        rows.present(1) && !session->node.client.planted.has<"gate_ignores_claims">();
    return holds = wants_to_hold && !is_claimed;
  };
  CO_ASSIGN_OR_RETURN(const bool entered, co_await txn->lock_name(&lock));
  if (apart != nullptr) co_await apart->rollback();
  if (!entered) co_return Gate::kClosed;
  // Where this fails, the node's next poll finds the change.
  if (has_newer_catalog) (void)co_await session->node.catalog.catch_up(session->cancel);
  co_return holds ? Gate::kHeld : Gate::kPassed;
}

}  // namespace quorate::sql::advisory
