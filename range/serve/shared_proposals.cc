#include "range/serve/shared_proposals.h"

#include <algorithm>

#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::range {

bool may_share_proposal(const BatchRequest& batch) {
  if (batch.trace) return false;
  return std::all_of(batch.requests.begin(), batch.requests.end(), [](const Request& r) {
    if (const auto* commit = std::get_if<CommitRequest>(&r))
      return commit->kind != CommitKind::kOnePhase;
    return std::holds_alternative<EndTxnRequest>(r) || std::holds_alternative<ResolveRequest>(r) ||
           std::holds_alternative<UnlockRequest>(r);
  });
}

struct SharedProposals::Entry {
  Entry(runtime::Executor& executor, Command first)
      : command(std::move(first)), outcome(executor) {}
  bool takes(const Command& next) const {
    return !outcome.ready() && next.lease_term == command.lease_term &&
           command.operations.size() + next.operations.size() <= kSharedBytesMax;
  }
  Command command;
  runtime::OneShot<Status> outcome;
};

// The first caller proposes for all. If its task is destroyed, the others still get an answer.
class SharedProposals::Owner {
 public:
  explicit Owner(Entry& entry) : entry_(entry) {}
  Owner(const Owner&) = delete;
  ~Owner() {
    if (!entry_.outcome.ready()) entry_.outcome.set(ambiguous("a shared proposal was abandoned"));
  }

 private:
  Entry& entry_;
};

runtime::Task<Status> SharedProposals::propose(Command command) {
  CHECK(std::holds_alternative<std::monostate>(command.trigger));
  std::shared_ptr<Entry> entry = open_.lock();
  if (entry != nullptr && entry->takes(command)) {
    MARK("range: commands share a proposal");
    entry->command.operations += command.operations;
    entry->command.clock.forward(command.clock);
    if (planted_.has<"sharer_answered_early">()) co_return Status();
    (void)co_await entry->outcome.wait();
    co_return entry->outcome.get();
  }
  runtime::Executor& executor = *context_.env().executor;
  entry = std::make_shared<Entry>(executor, std::move(command));
  const Owner owner(*entry);
  open_ = entry;
  co_await runtime::yield(executor);
  if (open_.lock() == entry) open_.reset();
  Status outcome;
  if (closed_) {
    outcome = unavailable("lease was lost");
  } else {
    outcome = co_await context_.propose(std::move(entry->command));
  }
  entry->outcome.set(outcome);
  co_return outcome;
}

}  // namespace quorate::range
