#include "txn/txn_state.h"

#include "base/mark.h"
#include "txn/retry.h"

namespace quorate::txn {

TxnState::TxnState(NodeParts& node, TxnOptions with) : options(with), node_(node) {
  if (options.as_of) options.read_only = true;
}

Status TxnState::usable(bool writes) {
  CHECK(phase_ == Phase::kOpen || phase_ == Phase::kFailed);
  if (phase_ == Phase::kFailed) return failure_;
  if (clock_era != node_.sender.clock().era() && !options.as_of) {
    MARK("txn: a transaction began by a wrong clock");
    return fail(clock_was_wrong());
  }
  if (writes && options.read_only) {
    return Status(StatusCode::kFailedPrecondition, sqlstate::kReadOnlySqlTransaction,
                  "cannot write in a read-only transaction");
  }
  return Status();
}

Status TxnState::fail(Status status) {
  if (status.code() == StatusCode::kAborted && phase_ == Phase::kOpen) {
    phase_ = Phase::kFailed;
    failure_ = status;
    node_.counters.aborted.add();
    if (ticket.admitted()) node_.admission.note_end(false);
  }
  return status;
}

Status TxnState::fail_commit(Status status) {
  failure_ = fail(std::move(status));
  phase_ = Phase::kFailed;
  return failure_;
}

void TxnState::reopen() {
  phase_ = Phase::kOpen;
  failure_ = Status();
}

}  // namespace quorate::txn
