// Has this range applied its part of a colocated commit? Within a term, parts are proposed in the
// order of their stamps and without gaps, and a log loses only its end (safety: all-parts).
#include "base/mark.h"
#include "range/eval/evaluation.h"
#include "range/keys.h"

namespace quorate::range {

Verdict eval_query_part(Evaluation& e, const QueryPartRequest& request, QueryIntentResponse& out) {
  // All ranges begin in the same term, so another's stamps would pass for it (safety: part-by-birth).
  const MergeState& merges = e.context.merge_state();
  if ((e.context.descriptor().span.start != request.range_start || merges.born > request.stamp) &&
      !e.planted.has<"part_asked_of_heir">()) {
    MARK("range: a part is asked of a range that was absorbed");
    // Only the last range that was absorbed can lack its receipt.
    const std::optional<MergeReceipt>& last = merges.absorbing;
    if (!last || last->start != request.range_start || last->born > request.stamp)
      return e.fail(not_found("the range of a part was absorbed"));
    out.found = last->has_part(request.term, request.stamp);
    return Verdict::kDone;
  }
  const auto stored = e.view->plain(storage::Keyspace::kRange,
                                    keys::newest_part_key(e.context.descriptor().id, request.term));
  if (!stored.ok()) return e.fail(stored.status());
  Timestamp newest;
  if (*stored) {
    if (Status s = decode(**stored, newest); !s.ok()) return e.fail(std::move(s));
  }
  out.found = newest >= request.stamp;
  // Only a later lease has applied all that the term will ever commit.
  if (!out.found && e.context.lease(e.read_ts).term <= request.term &&
      !e.planted.has<"part_denied_early">()) {
    MARK("range: a part is asked for while it is under way");
    return e.fail(unavailable("a part of a commit is still under way"));
  }
  return Verdict::kDone;
}

}  // namespace quorate::range
