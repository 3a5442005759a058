#include "range/serve/commit_queue.h"

#include <algorithm>

#include "base/mark.h"
#include "range/check_rule.h"
#include "range/eval/commit_checks.h"
#include "runtime/fault_points.h"

namespace quorate::range {

namespace {

template <class T>
runtime::Task<T> await_one_shot(std::shared_ptr<runtime::OneShot<T>> shot) {
  (void)co_await shot->wait();
  co_return shot->take();
}

}  // namespace

// The caller holds only the answer, so that it never keeps a range's latches alive.
struct CommitQueue::Waiting {
  using Answer = runtime::OneShot<BatchResponse>;

  void deliver() { answer->set(std::move(commit->response())); }

  std::shared_ptr<OnePhaseCommit> commit;
  runtime::Executor* caller = nullptr;
  std::shared_ptr<Answer> answer;
  size_t unapplied = 0;  // of its entries
};

struct CommitQueue::Entry {
  size_t sharers() const { return parts.size() + commands.size(); }

  Lease* lease = nullptr;  // valid until the entry is proposed
  Command command = {};
  std::vector<std::pair<std::shared_ptr<Waiting>, Part*>> parts = {};
  std::vector<Applied> commands = {};
  bool removes_spent = false;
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

bool CommitQueue::admits_session_commits() const {
  return !slowed_.load(std::memory_order_relaxed) &&
         !runtime::fires(env_.faults, runtime::FaultPoint::kGeneralCommit);
}

BatchResponse CommitQueue::signed_response(OnePhaseCommit& commit) const {
  commit.response().store = store_;
  commit.response().now = clock_.peek();
  return std::move(commit.response());
}

runtime::Task<BatchResponse> CommitQueue::propose(std::shared_ptr<OnePhaseCommit> commit,
                                                  runtime::Executor& caller) {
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
  if (first) post_drain();
  return await_one_shot(std::move(answer));
}

runtime::Task<Status> CommitQueue::propose(Lease& lease, Command command) {
  CHECK_RULE("hand-over", planted_, !lease.closed);
  if (!std::holds_alternative<std::monostate>(command.trigger) ||
      !may_share(lease, command.operations))
    return lease.context.propose(std::move(command));
  auto applied = std::make_shared<runtime::OneShot<Status>>(*env_.executor);
  if (commands_.empty()) post_drain();
  commands_.push_back({lease.self, std::move(command), applied});
  return await_one_shot(std::move(applied));
}

runtime::Task<Status> CommitQueue::propose_later(Lease& lease, Command command) {
  if (!may_share(lease, command.operations)) return propose(lease, std::move(command));
  auto applied = std::make_shared<runtime::OneShot<Status>>(*env_.executor);
  lingering_.push_back({lease.self, std::move(command), applied});
  ++lease.lingering;
  if (!std::exchange(ticks_, true)) scope_.spawn_now(tick_while_lingering());
  return await_one_shot(std::move(applied));
}

void CommitQueue::hurry(Lease& lease) {
  if (lease.lingering == 0) return;
  MARK("range: a batch waits beside a lingering command");
  if (commands_.empty()) post_drain();
  take_lingering(lease);
}

void CommitQueue::take_lingering(Lease& lease) {
  if (std::exchange(lease.lingering, 0) == 0) return;
  std::erase_if(lingering_, [&](QueuedCommand& queued) {
    if (queued.lease.lock() != lease.self) return false;
    commands_.push_back(std::move(queued));
    return true;
  });
}

// One timer serves all ranges, so that their entries share frames and a sync.
runtime::Task<void> CommitQueue::tick_while_lingering() {
  while (!lingering_.empty()) {
    (void)co_await runtime::sleep_for(*env_.executor, kLingerMax / 2);
    std::erase_if(lingering_, [this](QueuedCommand& queued) {
      if (!std::exchange(queued.is_due, true)) return false;
      MARK("range: a command has lingered in vain");
      if (const std::shared_ptr<Lease*> alive = queued.lease.lock()) --(*alive)->lingering;
      if (commands_.empty()) post_drain();
      commands_.push_back(std::move(queued));
      return true;
    });
  }
  ticks_ = false;
}

void CommitQueue::post_drain() {
  env_.executor->post([self = std::weak_ptr(self_)] {
    if (self.expired()) return;
    CommitQueue& queue = **self.lock();
    if (runtime::fires(queue.env_.faults, runtime::FaultPoint::kLateQueue))
      queue.scope_.spawn_now(queue.drain_late());
    else
      queue.drain();
  });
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
    if (take_commit(waiting)) continue;
    MARK("range: a queued commit is not proposed");
    refused.push_back(std::move(waiting));
  }
  draining_.clear();
  do {
    for (QueuedCommand& queued : std::exchange(commands_, {})) take_command(queued);
    for (const Entry& entry : entries_) take_lingering(*entry.lease);
    MARK_IF(!commands_.empty(), "range: a lingering command joins an entry");
  } while (!commands_.empty());
  propose_entries();
  answer(std::move(refused));
  // Session reactors go by what these two saw last.
  (void)engine_.space();
  slowed_.store(engine_.write_slowed(), std::memory_order_relaxed);
}

bool CommitQueue::take_commit(const std::shared_ptr<Waiting>& waiting) {
  OnePhaseCommit& commit = *waiting->commit;
  if (!commit.is_open()) return false;
  // Stamps are taken here, so that they ascend in each log (safety: all-parts).
  commit.stamp_parts();
  const std::span<Part> parts = commit.parts();
  if (parts.size() > 1 || may_share(parts[0].lease(), parts[0].writes.bytes())) {
    const auto has_room = [this](const Part& part) {
      return fits(part.lease(), part.writes.bytes().size(), part.traced);
    };
    if (!std::ranges::all_of(parts, has_room)) propose_entries();
    if (join_entries(waiting)) return true;
  }
  if (parts.size() == 1) propose_alone(waiting);
  return parts.size() == 1;
}

void CommitQueue::take_command(QueuedCommand& queued) {
  const std::shared_ptr<Lease*> alive = queued.lease.lock();
  if (alive == nullptr || (*alive)->closed)
    return queued.applied->set(unavailable("lease was lost"));
  Lease& lease = **alive;
  Command& command = queued.command;
  if (!fits(lease, command.operations.size(), command.id_low)) propose_entries();
  if (!append(lease, command.lease_term, command.operations, command.id_low)) {
    propose_entries();
    scope_.spawn_now(await_entry(lease.context.propose(std::move(command)),
                                 {.commands = {std::move(queued.applied)}}));
    return;
  }
  Entry& entry = entry_of(lease);
  if (entry.sharers() > 0 && planted_.has<"sharer_answered_early">())
    return queued.applied->set(Status());
  entry.commands.push_back(std::move(queued.applied));
}

bool CommitQueue::may_share(Lease& lease, BytesView operations) const {
  return operations.size() <=
             std::min<size_t>(kSharedBytesMax, lease.context.limits().entry_bytes) &&
         !engine_.must_wait_for_room(operations);
}

bool CommitQueue::fits(const Lease& lease, size_t bytes, uint64_t id) const {
  const auto entry = std::ranges::find(entries_, &lease, &Entry::lease);
  return entry == entries_.end() || (entry->command.operations.size() + bytes <= kSharedBytesMax &&
                                     (id == 0 || entry->command.id_low == 0));
}

CommitQueue::Entry& CommitQueue::entry_of(Lease& lease) {
  const auto found = std::ranges::find(entries_, &lease, &Entry::lease);
  return found != entries_.end() ? *found : entries_.emplace_back(Entry{&lease});
}

// Only a commit brings the removals along. Its latches keep a split from getting ahead of them.
void CommitQueue::open_entry(const Part& part) {
  Lease& lease = part.lease();
  Entry& entry = entry_of(lease);
  if (std::exchange(entry.removes_spent, true)) return;
  storage::WriteBatch removals;
  remove_spent_records(lease.state, lease.context.descriptor().span, removals);
  // Mostly the other commits are of the same kind, and join it.
  const size_t expected = (draining_.size() + 1) * part.writes.bytes().size();
  entry.command.operations.reserve(std::min(expected + expected / 4, kSharedBytesMax));
  entry.command.operations += removals.bytes();
}

// False, with nothing added, if the log would not take the entry in this step.
bool CommitQueue::append(Lease& lease, Term term, BytesView operations, uint64_t id) {
  Command& command = entry_of(lease).command;
  command.lease_term = term;
  command.operations += operations;
  if (!lease.context.may_propose(command)) {
    command.operations.resize(command.operations.size() - operations.size());
    return false;
  }
  if (id != 0) command.id_low = id;
  return true;
}

// All parts or none: a range tells whether it has a part by the newest stamp that it has applied.
bool CommitQueue::join_entries(const std::shared_ptr<Waiting>& waiting) {
  const std::span<Part> parts = waiting->commit->parts();
  for (size_t i = 0; i < parts.size(); ++i) {
    Part& part = parts[i];
    if (!part.is_written()) continue;
    open_entry(part);
    if (append(part.lease(), part.term, part.writes.bytes(), part.traced)) continue;
    for (Part& added : parts.first(planted_.has<"refused_parts_stay">() ? 0 : i)) {
      if (!added.is_written()) continue;
      Bytes& operations = entry_of(added.lease()).command.operations;
      operations.resize(operations.size() - added.writes.bytes().size());
    }
    return false;
  }
  for (Part& part : parts) {
    if (!part.is_written()) continue;
    entry_of(part.lease()).parts.emplace_back(waiting, &part);
    ++waiting->unapplied;
    if (planted_.has<"answer_after_one_part">()) waiting->unapplied = 1;
  }
  joined_.push_back(waiting);
  return true;
}

void CommitQueue::propose_entries() {
  absl::InlinedVector<runtime::Task<void>, 8> waits;
  for (Entry& entry : entries_) {
    Lease& lease = *entry.lease;
    if (entry.sharers() == 0 &&
        !(planted_.has<"refused_parts_stay">() && lease.context.may_propose(entry.command)))
      continue;
    MARK_IF(entry.parts.size() > 1, "range: queued commits share an entry");
    MARK_IF(!entry.commands.empty() && entry.sharers() > 1, "range: commands share a proposal");
    CHECK_RULE("queue-checks", planted_, !lease.closed);
    if (entry.removes_spent) lease.state.forget_spent();
    runtime::Task<Status> proposing = lease.context.propose_now(std::move(entry.command));
    waits.push_back(await_entry(std::move(proposing), std::move(entry)));
  }
  entries_.clear();
  if (commits_ != nullptr) commits_->add(joined_.size());
  for (const std::shared_ptr<Waiting>& waiting : joined_)
    waiting->commit->proposed(OnePhaseCommit::Logged::kNow);
  joined_.clear();
  for (runtime::Task<void>& wait : waits) scope_.spawn_now(std::move(wait));
}

// The replica waits for room, cuts the command into pieces, or tells why it is refused.
void CommitQueue::propose_alone(const std::shared_ptr<Waiting>& waiting) {
  MARK("range: a commit gets an entry of its own");
  // The log must not grow between the look at an entry and its proposal.
  propose_entries();
  Part& part = waiting->commit->parts()[0];
  Lease& lease = part.lease();
  remove_spent_records(lease.state, lease.context.descriptor().span, part.writes);
  lease.state.forget_spent();
  Command command;
  command.id_low = part.traced;
  command.lease_term = part.term;
  command.operations = part.writes.take_bytes();
  const bool waits =
      engine_.must_wait_for_room(command.operations) || !lease.context.may_propose(command);
  waiting->commit->proposed(waits ? OnePhaseCommit::Logged::kAfterAWait
                                  : OnePhaseCommit::Logged::kSoon);
  waiting->unapplied = 1;
  if (commits_ != nullptr) commits_->add();
  scope_.spawn_now(
      await_entry(lease.context.propose(std::move(command)), {.parts = {{waiting, &part}}}));
}

runtime::Task<void> CommitQueue::await_entry(runtime::Task<Status> proposing, Entry entry) {
  const Status applied = co_await proposing;
  for (const Applied& command : entry.commands) command->set(applied);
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
    commit.finish();
    commit.response().store = store_;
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
