// Has this range applied its part of a colocated commit? Within a term, parts are proposed in the
// order of their stamps and without gaps, and a log loses only its end (safety: all-parts).
#include "base/mark.h"
#include "range/eval/evaluation.h"
#include "range/keys.h"

namespace quorate::range {

Verdict eval_query_part(Evaluation& e, const QueryPartRequest& request, QueryIntentResponse& out) {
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
      !e.planted.part_denied_early) {
    MARK("range: a part is asked for while it is under way");
    return e.fail(unavailable("a part of a commit is still under way"));
  }
  return Verdict::kDone;
}

}  // namespace quorate::range
