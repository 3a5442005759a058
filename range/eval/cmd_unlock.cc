// Ends the transaction's locks of this range. Those that stand for intents end with the intents.
#include "base/mark.h"
#include "range/eval/evaluation.h"

namespace quorate::range {

Verdict eval_unlock(Evaluation& e, const UnlockRequest& request) {
  if (!e.txn.id) return e.fail(internal_error("unlocking needs a transaction"));
  if (request.only) {
    e.state.locks.rollback(e.txn.id, *request.only);
    return Verdict::kDone;
  }
  if (e.may_yield && e.state.locks.release_some(e.txn.id, e.context.limits().unlock_yield_rows)) {
    MARK("range: a long unlock lets others run");
    return Verdict::kYield;
  }
  e.effects.unlocked.push_back(e.txn.id);
  return Verdict::kDone;
}

}  // namespace quorate::range
