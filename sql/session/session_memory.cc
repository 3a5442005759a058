// What an idle session gives up when the node is short of memory.
#include "base/mark.h"
#include "sql/session/session_running.h"

namespace quorate::sql {

using runtime::Task;

Task<void> SessionImpl::give_up_memory(Status refusal) {
  s_.node.plans.trim();
  TransactionState& t = s_.transaction;
  // The client's pipeline has not ended, and could not be told of a failure.
  if (t.block == Block::kImplicit) co_return;
  s_.runner.batch = {};
  renew(straight_);
  described_ = nullptr;
  Running running(*this);
  running.stop_timer();
  // Rows that could not be written stay in memory.
  if (refusal.ok()) (void)co_await s_.portals.spill_cursors();
  if (refusal.ok() && t.block == Block::kExplicit && t.txn != nullptr) {
    t.txn->set_cancel(s_.cancel);
    refusal = co_await t.txn->spill_idle();
  }
  if (!refusal.ok() && t.block == Block::kExplicit) {
    MARK("sql: a block fails while its client is idle");
    co_await s_.block.failed();
    s_.versions.leave_catalog();
    t.untold_failure = std::move(refusal);
  }
  // These would keep their plans and parameters until the rollback.
  if (t.block == Block::kFailed)
    std::erase_if(s_.portals.open, [](const auto& entry) { return entry.second->failed; });
}

Status SessionImpl::first_cause(Status error) {
  Status& untold = s_.transaction.untold_failure;
  if (untold.ok() || error.sqlstate() != sqlstate::kInFailedSqlTransaction) return error;
  return std::exchange(untold, Status());
}

}  // namespace quorate::sql
