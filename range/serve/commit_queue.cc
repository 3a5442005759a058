#include "range/serve/commit_queue.h"

#include <algorithm>

#include "base/mark.h"
#include "range/eval/commit_checks.h"
#include "runtime/fault_points.h"

namespace quorate::range {

// The caller holds only the answer, so that it never keeps a range's latches alive.
struct CommitQueue::Waiting {
  using Answer = runtime::OneShot<std::optional<BatchResponse>>;

  void deliver() {
    answer->set(happened ? std::optional(std::move(commit->response())) : std::nullopt);
  }

  std::shared_ptr<OnePhaseCommit> commit;
  runtime::Executor* caller = nullptr;
  std::shared_ptr<Answer> answer;
  size_t unapplied = 0;  // of its entries
  bool happened = false;
};

struct CommitQueue::Entry {
  Lease* lease = nullptr;  // its commits keep it alive
  Command command = {};
  std::vector<std::pair<std::shared_ptr<Waiting>, Part*>> parts = {};
};

CommitQueue::CommitQueue(runtime::Env& env, StoreId store, runtime::Hlc& clock,
                         storage::Engine& engine, PlantedBugs planted)
    : env_(env),
      store_(store),
      clock_(clock),
      engine_(engine),
      planted_(planted),
      commits_(env.metrics == nullptr
                   ? nullptr
                   : &env.metrics->counter("quorate_queued_commits_total",
                                           "Commits that were proposed through the commit queue")),
      self_(std::make_shared<CommitQueue*>(this)),
      scope_(*env.executor) {}

CommitQueue::~CommitQueue() = default;

bool CommitQueue::takes_straight_commits() {
  if (runtime::on_store_core()) slowed_.store(engine_.write_slowed(), std::memory_order_relaxed);
  return !slowed_.load(std::memory_order_relaxed) &&
         !runtime::fires(env_.faults, runtime::FaultPoint::kGeneralCommit);
}

runtime::Task<std::optional<BatchResponse>> CommitQueue::propose(
    std::shared_ptr<OnePhaseCommit> commit, runtime::Executor& caller) {
  CHECK(!runtime::holds_store_lock());
  if (planted_.has<"queued_unlatched">() && runtime::on_store_core()) {
    for (Part& part : commit->parts()) part.guard.release_and_keep_memory();
  }
  auto answer = std::make_shared<Waiting::Answer>(caller);
  auto waiting = std::make_shared<Waiting>(Waiting{std::move(commit), &caller, answer});
  bool first = false;
  {
    const auto queue = queue_.lock();
    first = queue->empty();
    queue->push_back(std::move(waiting));
  }
  if (first) {
    env_.executor->post([self = std::weak_ptr(self_)] {
      if (self.expired()) return;
      CommitQueue& queue = **self.lock();
      if (runtime::fires(queue.env_.faults, runtime::FaultPoint::kLateQueue))
        queue.scope_.spawn_now(queue.drain_late());
      else
        queue.drain();
    });
  }
  struct Await {
    static runtime::Task<std::optional<BatchResponse>> of(std::shared_ptr<Waiting::Answer> answer) {
      (void)co_await answer->wait();
      co_return answer->take();
    }
  };
  return Await::of(std::move(answer));
}

// Mostly for a moment, and now and then for long enough that a lease moves.
runtime::Task<void> CommitQueue::drain_late() {
  const uint64_t most = uint64_t{1} << env_.random->below(10);
  const runtime::Duration late = std::chrono::milliseconds(env_.random->below(most));
  (void)co_await runtime::sleep_for(*env_.executor, late);
  drain();
}

void CommitQueue::drain() {
  queue_.lock()->swap(draining_);
  Commits refused;
  for (std::shared_ptr<Waiting>& waiting : draining_) {
    OnePhaseCommit& commit = *waiting->commit;
    if (commit.is_open()) {
      // Stamps are taken here, so that they ascend in each log (safety: all-parts).
      commit.stamp_parts();
      if (!fits(commit)) propose_entries();
      if (join_entries(waiting)) continue;
    }
    MARK("range: a queued commit is not proposed");
    refused.push_back(std::move(waiting));
  }
  draining_.clear();
  propose_entries();
  answer(std::move(refused));
  // Session reactors go by what these two saw last.
  (void)engine_.space();
  slowed_.store(engine_.write_slowed(), std::memory_order_relaxed);
}

bool CommitQueue::fits(OnePhaseCommit& commit) {
  return std::ranges::all_of(commit.parts(), [this](const Part& part) {
    const auto entry = std::ranges::find(entries_, &part.lease(), &Entry::lease);
    return entry == entries_.end() ||
           entry->command.operations.size() + part.writes.bytes().size() <=
               SharedProposals::kSharedBytesMax;
  });
}

CommitQueue::Entry& CommitQueue::entry_of(Part& part) {
  Lease& lease = part.lease();
  const auto found = std::ranges::find(entries_, &lease, &Entry::lease);
  if (found != entries_.end()) return *found;
  Entry& entry = entries_.emplace_back(Entry{&lease});
  storage::WriteBatch removals;
  // Mostly the other commits are of the same kind, and join it.
  const size_t expected = (draining_.size() + 1) * part.writes.bytes().size();
  removals.reserve_more(std::min(expected + expected / 4, SharedProposals::kSharedBytesMax));
  remove_spent_records(lease.state, lease.context.descriptor().span, removals);
  entry.command.lease_term = part.term;
  entry.command.operations = removals.take_bytes();
  return entry;
}

// All parts or none: a range tells whether it has a part by the newest stamp that it has applied.
bool CommitQueue::join_entries(const std::shared_ptr<Waiting>& waiting) {
  const std::span<Part> parts = waiting->commit->parts();
  const auto take_back = [this](Part& part) {
    Bytes& operations = entry_of(part).command.operations;
    operations.resize(operations.size() - part.writes.bytes().size());
  };
  for (size_t i = 0; i < parts.size(); ++i) {
    if (!parts[i].is_written()) continue;
    Entry& entry = entry_of(parts[i]);
    entry.command.operations += parts[i].writes.bytes();
    if (entry.lease->proposer.accepts(entry.command)) continue;
    for (Part& added : parts.first(i + 1)) {
      const bool stays = &added != &parts[i] && planted_.has<"refused_parts_stay">();
      if (added.is_written() && !stays) take_back(added);
    }
    return false;
  }
  for (Part& part : parts) {
    if (!part.is_written()) continue;
    entry_of(part).parts.emplace_back(waiting, &part);
    ++waiting->unapplied;
    if (planted_.has<"answer_after_one_part">()) waiting->unapplied = 1;
  }
  joined_.push_back(waiting);
  return true;
}

void CommitQueue::propose_entries() {
  absl::InlinedVector<runtime::Task<void>, 8> waits;
  for (Entry& entry : entries_) {
    if (entry.parts.empty() && !planted_.has<"refused_parts_stay">()) continue;
    if (entry.parts.empty() && !entry.lease->proposer.accepts(entry.command)) continue;
    MARK_IF(entry.parts.size() > 1, "range: queued commits share an entry");
    entry.lease->state.forget_spent();
    runtime::Task<Status> proposing = entry.lease->proposer.propose_now(std::move(entry.command));
    waits.push_back(await_entry(std::move(proposing), std::move(entry)));
  }
  entries_.clear();
  if (commits_ != nullptr) commits_->add(joined_.size());
  for (const std::shared_ptr<Waiting>& waiting : joined_) waiting->commit->proposed();
  joined_.clear();
  for (runtime::Task<void>& wait : waits) scope_.spawn_now(std::move(wait));
}

runtime::Task<void> CommitQueue::await_entry(runtime::Task<Status> proposing, Entry entry) {
  const Status applied = co_await proposing;
  Commits ended;
  for (auto& [waiting, part] : entry.parts) {
    if (waiting->unapplied == 0) continue;  // only with a planted bug
    part->applied = applied;
    if (--waiting->unapplied == 0) ended.push_back(std::move(waiting));
  }
  entry.parts.clear();
  answer(std::move(ended));
}

// The callers' threads free the commits, which they have allocated.
void CommitQueue::answer(Commits ended) {
  if (ended.empty()) return;
  const Timestamp now = clock_.peek();
  absl::InlinedVector<std::pair<runtime::Executor*, Commits>, 8> messages;
  for (std::shared_ptr<Waiting>& waiting : ended) {
    OnePhaseCommit& commit = *waiting->commit;
    waiting->happened = commit.finish();
    commit.response().now = now;
    if (waiting->caller == env_.executor) {
      waiting->deliver();
      continue;
    }
    auto message = std::ranges::find(messages, waiting->caller, [](auto& m) { return m.first; });
    if (message == messages.end()) message = messages.insert(message, {waiting->caller, {}});
    message->second.push_back(std::move(waiting));
  }
  for (auto& [caller, commits] : messages) {
    caller->post([answered = std::move(commits)] {
      for (const std::shared_ptr<Waiting>& waiting : answered) waiting->deliver();
    });
  }
}

}  // namespace quorate::range
