// Proposes all that a leaseholder writes: evaluated batches, parts of colocated commits, and changes
// to its own records. The outcomes are those of ReplicaContext::propose.
#pragma once

#include "range/eval/evaluation.h"
#include "range/serve/shared_proposals.h"

namespace quorate::range {

class Proposer {
 public:
  // How a command gets its Raft entry.
  enum class Entry : uint8_t {
    kOwn,     // an entry of its own, after a wait for a checkpoint if there is no room
    kShared,  // with others of this turn of the executor (range/serve/shared_proposals.h)
    kAtOnce,  // in the log when propose() returns; accepts() must have said yes in this step
  };

  Proposer(ReplicaContext& context, Latches& latches, PlantedBugs planted)
      : context_(context), latches_(latches), planted_(planted), shared_(context, planted) {}

  // An error if the writes do not fit an entry.
  static Status check_size(const Evaluation& e);
  // Takes the writes and the trigger out of `e`, which was evaluated under the lease of `term`.
  static Command command_of(Evaluation& e, Term term);
  // Gives the command its id, which a trace follows, and a clock at or above `write_ts`. The replica
  // stamps a command that comes without.
  void stamp(Command& command, Timestamp write_ts);
  bool accepts(const Command& command) { return context_.may_propose(command); }

  // Lets reads below `write_ts` pass the guard's latches. From now on only release() ends them
  // (safety: write-ends). Await the task in the same step.
  runtime::Task<Status> propose(Command command, Latches::Guard& guard, Timestamp write_ts,
                                Entry entry);
  // As Entry::kAtOnce, for commits that look after their latches themselves.
  runtime::Task<Status> propose_now(Command command);
  // Writes that belong to no batch. The caller holds the latches that they need.
  runtime::Task<Status> propose(const storage::WriteBatch& writes);

  // The lease has ended: nothing may be proposed any more.
  void close() {
    closed_ = true;
    shared_.close();
  }

 private:
  ReplicaContext& context_;
  Latches& latches_;
  const PlantedBugs planted_;
  SharedProposals shared_;
  bool closed_ = false;
};

}  // namespace quorate::range
