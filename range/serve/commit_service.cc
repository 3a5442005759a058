#include "range/serve/commit_service.h"

#include <absl/container/fixed_array.h>

#include "base/mark.h"
#include "range/eval/records.h"
#include "range/serve/admission.h"
#include "range/serve/commit_queue.h"

namespace quorate::range {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kUsualClaims = 4;
using Claims = absl::FixedArray<std::optional<Claim>, kUsualClaims>;

// That ends the waits of the other copies, which must not be refused (safety: commit-once).
bool copy_may_have_committed(Lease& lease, const TxnHeader& txn) {
  if (lease.closed) return true;  // the next leaseholder looks
  const auto record = load_record(*lease.context.engine().view(), txn.anchor, txn.id);
  return record.ok() && *record && (*record)->status == TxnStatus::kCommitted;
}

// False: the commit has its answer.
Task<bool> wait_for_blocker(CommitAnchor anchor, OnePhaseCommit* commit, CancelToken token,
                            runtime::Instant deadline) {
  const BatchRequest& batch = commit->batch();
  Evaluation e = commit->parts()[0].range->evaluation(batch.txn);
  e.blocked = commit->blocked();
  commit->trace().blocked(e);
  Task<Status> waiting = anchor.intents.wait_out(batch, e.blocked, std::move(token), deadline);
  Status waited = co_await waiting;
  commit->trace().resumed();
  if (waited.ok() || copy_may_have_committed(anchor.lease, batch.txn)) co_return true;
  commit->fail(std::move(waited));
  e.conflict = e.blocked.key;
  report_conflict(batch, e, commit->response());
  co_return false;
}

void answer_unadmitted(OnePhaseCommit& commit, Admission& admission, Admitted admitted) {
  if (admitted == Admitted::kFailed) admitted = admission.check();
  if (admitted == Admitted::kYes) return commit.fail(admission.take_error());
  if (admitted == Admitted::kNoLease) return commit.redirect(admission.hint());
  MARK("range: a commit comes for a range that has changed");
  commit.decline();
}

}  // namespace

Task<BatchResponse> serve_commit(CommitAnchor anchor, std::shared_ptr<const BatchRequest> batch,
                                 CancelToken token) {
  CommitQueue& queue = anchor.lease.queue;
  auto commit = std::make_shared<OnePhaseCommit>(batch, anchor.lease.executor);
  if (anchor.lease.closed || !commit->find_parts(anchor.lease.context)) {
    commit->redirect(anchor.lease.successor);
    co_return queue.signed_response(*commit);
  }
  const std::span<OnePhaseCommit::Part> parts = commit->parts();
  Claims claims(parts.size());
  for (size_t i = 0; i < parts.size(); ++i) claims[i].emplace(parts[i].lease(), parts[i].rows);
  Admission admission(*batch, *claims[0]);
  for (size_t i = 1; i < parts.size(); ++i) admission.add(*claims[i]);

  for (Admitted admitted = admission.arrive();;) {
    if (admitted == Admitted::kYes) admitted = admission.try_enter();
    if (admitted == Admitted::kMustWait)
      admitted = co_await admission.enter(token, &commit->trace());
    commit->trace().resumed();
    if (admitted != Admitted::kYes) {
      answer_unadmitted(*commit, admission, admitted);
      break;
    }
    for (size_t i = 0; i < parts.size(); ++i) {
      parts[i].term = claims[i]->view.term;
      parts[i].guard = std::move(claims[i]->guard);
    }
    const Evaluated evaluated = commit->evaluate(admission.read_ts());
    if (evaluated == Evaluated::kBlocked) {
      if (co_await wait_for_blocker(anchor, commit.get(), token, admission.deadline())) continue;
      break;
    }
    BatchResponse& response = commit->response();
    if (evaluated == Evaluated::kWrites || response.outcome == Outcome::kOk || response.need)
      admission.commit_evaluated(response.need);
    if (response.need)
      response.lease_moved =
          anchor.history.has_moved_during(batch->txn.uncertainty, anchor.lease.context.clock());
    if (evaluated != Evaluated::kWrites) break;
    Task<BatchResponse> proposing = queue.propose(std::move(commit), anchor.lease.executor);
    co_return co_await proposing;
  }
  commit->trace().served();
  co_return queue.signed_response(*commit);
}

}  // namespace quorate::range
