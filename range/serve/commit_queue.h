// Brings all that the leaseholders of a store write into the Raft logs of their ranges, and the
// outcomes back to the reactors that wait for them.
//
//     any reactor ── propose() ──► queue ──► one entry for each range ──► applied ──► one message
//                                  └──────────── on the store reactor ────────────┘   for each reactor
//
// All commits and commands that have gathered when the store reactor comes to the queue share their
// entries. They hold their latches, so they do not conflict (safety: shared-entry). Only a command
// that nobody waits for *lingers*: it joins the next entry that its range writes anyway.
// What is large, has a trigger or must wait for room gets an entry of its own. A lease may end while
// a commit waits here. Then none of its parts is proposed (safety: queue-checks).
//
// The queue needs no limit of its own, because each caller has one commit or command in it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/shared.h"
#include "range/serve/one_phase_commit.h"

namespace quorate::range {

class CommitQueue {
 public:
  static constexpr size_t kSharedBytesMax = 64u << 10;
  // A lingering command gets an entry of its own after at least half of this time, at most all.
  static constexpr runtime::Duration kLingerMax = std::chrono::milliseconds(480);

  // `env` is the store reactor's. Destroy the queue before the leaseholders' replicas.
  CommitQueue(runtime::Env& env, StoreId store, runtime::Hlc& clock, storage::Engine& engine,
              PlantedBugs planted);
  ~CommitQueue();

  // Whether a session reactor may evaluate a commit now. It may not while writes wait for a
  // checkpoint, as far as the store reactor has seen.
  bool admits_session_commits() const;

  // Takes a commit that was evaluated to Evaluated::kWrites. Call it on `caller`, and not under the
  // store lock. The commit runs to its end even if the task is destroyed (safety: write-ends).
  runtime::Task<BatchResponse> propose(std::shared_ptr<OnePhaseCommit> commit,
                                       runtime::Executor& caller);
  // Like ReplicaContext::propose(), for the store reactor. The caller holds the latches that the
  // command needs. One with an id gives it to its entry.
  runtime::Task<Status> propose(Lease& lease, Command command);
  // The same for a command that may linger.
  runtime::Task<Status> propose_later(Lease& lease, Command command);
  // Ends the lingering in a range. A batch calls it before it waits for a latch, lock or intent.
  void hurry(Lease& lease);

  // Takes the commit's response, and gives it this store's id and clock.
  BatchResponse signed_response(OnePhaseCommit& commit) const;

 private:
  using Part = OnePhaseCommit::Part;
  using Applied = std::shared_ptr<runtime::OneShot<Status>>;
  struct Waiting;
  struct Entry;
  struct QueuedCommand {
    std::weak_ptr<Lease*> lease;
    Command command;
    Applied applied;
    bool is_due = false;  // it has lingered since the last tick
  };
  using Commits = std::vector<std::shared_ptr<Waiting>>;

  void take_lingering(Lease& lease);
  runtime::Task<void> tick_while_lingering();
  void post_drain();
  runtime::Task<void> drain_late();
  void drain();
  bool take_commit(const std::shared_ptr<Waiting>& waiting);
  void take_command(QueuedCommand& queued);
  bool may_share(Lease& lease, BytesView operations) const;
  bool fits(const Lease& lease, size_t bytes, uint64_t id) const;
  bool append(Lease& lease, Term term, BytesView operations, uint64_t id);
  bool join_entries(const std::shared_ptr<Waiting>& waiting);
  Entry& entry_of(Lease& lease);
  void open_entry(const Part& part);
  void propose_entries();
  void propose_alone(const std::shared_ptr<Waiting>& waiting);
  runtime::Task<void> await_entry(runtime::Task<Status> proposing, Entry entry);
  void answer(Commits ended);

  runtime::Env& env_;
  const StoreId store_;
  runtime::Hlc& clock_;
  storage::Engine& engine_;
  const PlantedBugs planted_;
  Counter* const commits_;  // null without metrics
  std::atomic<bool> slowed_{false};
  const std::shared_ptr<CommitQueue*> self_;  // a posted drain holds it weakly
  Guarded<Commits> queue_;
  Commits draining_;
  std::vector<QueuedCommand> commands_;
  std::vector<QueuedCommand> lingering_;
  bool ticks_ = false;
  std::vector<Entry> entries_;  // not proposed yet; empty between two steps
  Commits joined_;              // the commits in them
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
