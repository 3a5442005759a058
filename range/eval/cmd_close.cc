// Closes the read timestamp (safety: closed-is-final).
//
// It is a read of the whole span that returns no rows. Its latch has waited for commits in flight, and
// no part is in doubt. Later leases, children of splits and merged ranges begin above it, as they do
// above any read.
#include "range/eval/evaluation.h"
#include "range/eval/latch_plan.h"

namespace quorate::range {

Verdict close_span(Evaluation& e, const KeySpan& span) {
  // First, so that no further intent comes below it during a wait.
  if (!e.planted.has<"close_unnoted">()) e.state.reads.raise_low_water(e.read_ts);
  return e.planted.has<"close_past_intents">() ? Verdict::kDone
                                               : wait_for_intents(e, span, e.read_ts);
}

Verdict eval_close(Evaluation& e, const CloseRequest& request, CloseResponse& out) {
  const RangeDescriptor& range = e.context.descriptor();
  out.span = clip(request.span, range.span);
  out.applied = e.context.engine().applied_index(range.id);
  return close_span(e, out.span);
}

}  // namespace quorate::range
