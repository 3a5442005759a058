#include "txn/commit/lock_proof.h"

#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::txn {

using range::BatchResponse;
using range::HeldLock;
using range::Outcome;
using runtime::Task;

namespace {

// Of one round. A leaseholder checks its share in one step.
constexpr size_t kProvedLocksMax = 2048;

Status promised_lock_lost(BytesView key) {
  MARK("txn: a transaction that wrote nothing has lost a lock");
  return aborted("could not serialize access because a row lock was lost")
      .with_detail("Another transaction may have taken the lock on key " + escape_bytes(key) +
                   " after a failover.")
      .with_hint("The transaction might succeed if retried.");
}

// Gives the locks that must be asked for again.
Task<Result<std::vector<HeldLock>>> prove_lock_round(TxnChannel* channel,
                                                     std::span<const HeldLock> locks) {
  RangeSender& sender = channel->node().sender;
  std::vector<BytesView> keys;
  for (const HeldLock& lock : locks) keys.push_back(lock.key);
  CO_ASSIGN_OR_RETURN(const std::vector<KeyGroup> groups,
                      co_await sender.group_keys(&keys, channel->token));
  std::vector<Task<BatchResponse>> asked;
  for (const KeyGroup& group : groups) {
    range::RefreshRequest request;
    request.to = channel->header.read_ts;
    for (size_t i = group.begin; i < group.end; ++i) request.locks.push_back(locks[i]);
    asked.push_back(
        channel->send_one(group.target.id, group.target.generation, std::move(request)));
  }
  const std::vector<BatchResponse> answers =
      co_await runtime::when_all(sender.executor(), std::move(asked));
  std::vector<HeldLock> again;
  for (size_t g = 0; g < groups.size(); ++g) {
    const BatchResponse& answer = answers[g];
    if (answer.outcome == Outcome::kOk) {
      const auto& verdict = std::get<range::RefreshResponse>(answer.responses[0]);
      if (!verdict.unchanged) co_return promised_lock_lost(verdict.conflict);
    } else if (answer.outcome == Outcome::kError) {
      if (answer.error.code() != StatusCode::kAmbiguous) co_return answer.error;
      co_return unavailable(answer.error.message());  // it only read
    } else {
      for (size_t i = groups[g].begin; i < groups[g].end; ++i) again.push_back(locks[i]);
    }
  }
  co_return std::move(again);
}

}  // namespace

Task<Status> prove_locks(TxnChannel* channel, std::vector<HeldLock> locks) {
  NodeParts& node = channel->node();
  for (size_t first = 0; first < locks.size(); first += kProvedLocksMax) {
    std::span<const HeldLock> open(&locks[first], std::min(kProvedLocksMax, locks.size() - first));
    std::vector<HeldLock> again;
    for (int n = 0; !open.empty(); ++n) {
      if (n == kRegroupsMax)
        co_return unavailable("range lookup did not stabilize while row locks were verified");
      const runtime::Duration pause = backoff(n, node.random);
      if (n > 0)
        CO_RETURN_IF_ERROR(
            co_await runtime::sleep_for(node.sender.executor(), pause, channel->token));
      CO_ASSIGN_OR_RETURN(again, co_await prove_lock_round(channel, open));
      open = again;
    }
  }
  co_return Status();
}

}  // namespace quorate::txn
