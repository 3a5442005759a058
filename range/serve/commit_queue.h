// Brings the evaluated commits of a store into the Raft logs of their ranges, and their outcomes
// back to the reactors that wait for them.
//
//     any reactor ── propose() ──► queue ──► one entry for each range ──► applied ──► one message
//                                  └──────────── on the store reactor ────────────┘   for each reactor
//
// All commits that have gathered when the store reactor comes to the queue share their entries. They
// hold their latches, so they do not conflict (safety: shared-entry). No timer is used. A lease may
// end while a commit waits here. Then none of its parts is proposed (safety: queue-checks).
//
// The queue needs no limit of its own, because each caller has one commit in it.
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
  // `env` is the store reactor's. Destroy the queue before the leaseholders' replicas.
  CommitQueue(runtime::Env& env, StoreId store, runtime::Hlc& clock, storage::Engine& engine,
              PlantedBugs planted);
  ~CommitQueue();

  // Whether a commit may take the straight path now. It may not while writes wait for a checkpoint.
  // A session reactor learns what the store reactor saw last.
  bool takes_straight_commits();

  // Takes a commit that was evaluated to Evaluated::kWrites. Call it on `caller`, and not under the
  // store lock. The commit runs to its end even if the task is destroyed (safety: write-ends).
  // Nullopt: nothing was written, and its latches are released.
  runtime::Task<std::optional<BatchResponse>> propose(std::shared_ptr<OnePhaseCommit> commit,
                                                      runtime::Executor& caller);

  // Gives a response this store's id and clock.
  void sign(BatchResponse& response) const {
    response.store = store_;
    response.now = clock_.peek();
  }

 private:
  using Part = OnePhaseCommit::Part;
  struct Waiting;
  struct Entry;
  using Commits = std::vector<std::shared_ptr<Waiting>>;

  runtime::Task<void> drain_late();
  void drain();
  bool fits(OnePhaseCommit& commit);
  bool join_entries(const std::shared_ptr<Waiting>& waiting);
  Entry& entry_of(Part& part);
  void propose_entries();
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
  std::vector<Entry> entries_;  // not proposed yet; empty between two steps
  Commits joined_;              // the commits in them
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
