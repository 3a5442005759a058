// The latest one-phase commits of other nodes that this store has refused with 40001. Such a
// refusal leaves no record, and its sender takes it as final unless it has sent a copy itself. A
// copy that the network made must get the same answer, though the rows that were read may have
// their old values again (safety: commit-once).
#pragma once

#include <deque>
#include <map>

#include "range/api.h"

namespace quorate::range {

class RefusedCommits {
 public:
  using Attempt = std::pair<TxnId, Timestamp>;

  // Nullopt unless the batch is a one-phase commit.
  static std::optional<Attempt> attempt_of(const BatchRequest& batch) {
    const auto* commit =
        batch.requests.size() == 1 ? std::get_if<CommitRequest>(&batch.requests[0]) : nullptr;
    if (commit == nullptr || commit->kind != CommitKind::kOnePhase) return std::nullopt;
    return Attempt(batch.txn.id, commit->attempt);
  }

  const BatchResponse* find(const Attempt& attempt) const {
    const auto it = answers_.find(attempt);
    return it == answers_.end() ? nullptr : &it->second;
  }

  void note(const Attempt& attempt, const BatchResponse& answer) {
    const bool refused = answer.outcome == Outcome::kError &&
                         answer.error.sqlstate() == sqlstate::kSerializationFailure;
    if (!refused || !answers_.emplace(attempt, answer).second) return;
    order_.push_back(attempt);
    if (order_.size() <= kKept) return;
    answers_.erase(order_.front());
    order_.pop_front();
  }

 private:
  static constexpr size_t kKept = 1024;
  std::map<Attempt, BatchResponse> answers_;
  std::deque<Attempt> order_;
};

}  // namespace quorate::range
