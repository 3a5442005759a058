#include "range/store/straight_commit.h"

#include "base/mark.h"
#include "range/serve/commit_queue.h"

namespace quorate::range {
namespace {

runtime::Task<std::optional<BatchResponse>> refusal_at_once(std::optional<BatchResponse> refusal) {
  co_return std::move(refusal);
}

}  // namespace

StraightCommit::StraightCommit(Store& store,
                               const std::shared_ptr<const BatchRequest>& batch) noexcept
    : store_(store) {
  const CommitRequest* request = one_phase_commit_of(*batch);
  if (request == nullptr || store.local_leaseholder(batch->range) == nullptr ||
      !store.commit_queue().takes_straight_commits())
    return;
  auto commit = std::make_shared<OnePhaseCommit>(batch);
  const auto add = [&](RangeId range) {
    const Replica* replica = store.find(range);
    return replica != nullptr && commit->add(replica->leaseholder());
  };
  if (!add(batch->range) || !std::ranges::all_of(request->others, add, &CommitPart::range)) return;
  const Evaluated evaluated = commit->try_evaluate();
  if (evaluated == Evaluated::kRefused) refusal_ = std::move(commit->response());
  if (evaluated != Evaluated::kWrites) return;
  MARK_IF(!runtime::on_store_core(), "range: a session reactor evaluates a commit");
  commit_ = std::move(commit);
}

runtime::Task<std::optional<BatchResponse>> StraightCommit::finish(runtime::Executor& caller) {
  if (commit_ == nullptr) return refusal_at_once(std::move(refusal_));
  return store_.commit_queue().propose(std::move(commit_), caller);
}

}  // namespace quorate::range
