// The straight path of a one-phase commit: a plain function evaluates it on its caller's thread, and
// the store's CommitQueue proposes it (docs/decisions/0101-the-commit-queue.md).
#pragma once

#include <memory>
#include <optional>

#include "range/store/store.h"

namespace quorate::range {

class OnePhaseCommit;

class StraightCommit {
 public:
  // Evaluates the batch, if it is a one-phase commit in ranges that the store leads, and has to wait
  // for nothing. The caller may read the store. It must call finish() in the same step.
  StraightCommit(Store& store, const std::shared_ptr<const BatchRequest>& batch) noexcept;

  // False: nothing has happened, and the batch must take the general path.
  explicit operator bool() const { return commit_ != nullptr || refusal_.has_value(); }
  // Call it on `caller`, and not under the store lock. Nullopt: the general path must follow.
  runtime::Task<std::optional<BatchResponse>> finish(runtime::Executor& caller);

 private:
  Store& store_;
  std::shared_ptr<OnePhaseCommit> commit_;
  std::optional<BatchResponse> refusal_;
};

}  // namespace quorate::range
