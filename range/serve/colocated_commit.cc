#include "range/serve/colocated_commit.h"

#include <algorithm>
#include <deque>

#include "base/mark.h"
#include "range/serve/admission.h"
#include "range/serve/commit_queue.h"
#include "runtime/store_lock.h"

namespace quorate::range {
namespace {

using runtime::CancelToken;
using runtime::Task;

Task<Evaluated> admit_and_evaluate(OnePhaseCommit* commit, CancelToken token) {
  const std::span<OnePhaseCommit::Part> parts = commit->parts();
  std::deque<Claim> claims;
  for (const OnePhaseCommit::Part& part : parts) claims.emplace_back(part.lease(), part.rows);
  Admission admission(commit->batch(), claims[0]);
  for (size_t i = 1; i < claims.size(); ++i) admission.add(claims[i]);
  if (admission.arrive() != Admitted::kYes) co_return Evaluated::kDeclined;
  Admitted admitted = admission.try_enter();
  if (admitted == Admitted::kMustWait) admitted = co_await admission.enter(token, nullptr);
  if (!commit->is_open()) co_return Evaluated::kDeclined;
  if (admitted == Admitted::kFailed && admission.check() == Admitted::kYes) {
    commit->response().outcome = Outcome::kError;
    commit->response().error = admission.take_error();
    co_return Evaluated::kRefused;
  }
  if (admitted != Admitted::kYes) co_return Evaluated::kDeclined;
  for (size_t i = 0; i < parts.size(); ++i) {
    parts[i].term = claims[i].view.term;
    parts[i].guard = std::move(claims[i].guard);
  }
  const Evaluated evaluated = commit->evaluate();
  if (evaluated == Evaluated::kWrites || evaluated == Evaluated::kNeedsTimestamp)
    admission.commit_evaluated(commit->response().need);
  co_return evaluated;
}

}  // namespace

const CommitRequest* colocated_commit_of(const BatchRequest& batch) {
  if (batch.requests.size() != 1) return nullptr;
  const auto* commit = std::get_if<CommitRequest>(&batch.requests[0]);
  return commit != nullptr && !commit->others.empty() ? commit : nullptr;
}

Task<BatchResponse> commit_colocated(CommitQueue* queue,
                                     std::vector<std::shared_ptr<Leaseholder>> holders,
                                     std::shared_ptr<const BatchRequest> batch, CancelToken token) {
  CHECK(runtime::on_store_core());
  auto commit = std::make_shared<OnePhaseCommit>(batch);
  Evaluated evaluated = Evaluated::kDeclined;
  if (std::ranges::all_of(holders, [&commit](const auto& holder) { return commit->add(holder); }))
    evaluated = co_await admit_and_evaluate(commit.get(), std::move(token));
  if (evaluated == Evaluated::kCommittedBefore) commit->unlock();
  std::optional<BatchResponse> response;
  if (evaluated == Evaluated::kWrites) {
    runtime::Executor& executor = commit->parts()[0].lease().executor;
    Task<std::optional<BatchResponse>> proposing = queue->propose(std::move(commit), executor);
    response = co_await proposing;
  } else if (evaluated != Evaluated::kDeclined) {
    response = std::move(commit->response());
  }
  if (!response) {
    MARK("range: a colocated commit is declined");
    response.emplace().outcome = Outcome::kRangeMismatch;
  }
  queue->sign(*response);
  co_return std::move(*response);
}

}  // namespace quorate::range
