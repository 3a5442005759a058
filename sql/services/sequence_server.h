// Hands out the values of sequences with CACHE 1 from memory, in order (safety: sequence-order).
//
// A node reserves a block of values by a write of the sequence's row, and remembers the version that
// it wrote. Before it hands out a value, it reads the row. If there is a newer version, then another
// node has reserved later values or the sequence was set, and the block is void. So any node may
// serve any sequence at any time, and the order does not depend on a lease or a timer of its own.
// Requests go to the leaseholder of the row only because its read needs no message.
//
// A node that reserves a block first closes the previous one, and continues after the last value
// that was handed out from it. A gap remains only if the holder of that block does not answer.
//
// Runs on the store reactor. The calls marked so may come from any other.
#pragma once

#include <functional>
#include <map>

#include "base/shared.h"
#include "runtime/sync.h"
#include "sql/services/sequence_messages.h"
#include "sql/services/sequence_row.h"

namespace quorate::sql {

inline SequenceSteps steps_of(const SequenceDescriptor& s) {
  return {s.increment, s.min, s.max, s.cycle};
}

// The other nodes, as far as sequences need them. All functions are empty where there is no cluster.
struct SequencePeers {
  // The node that probably holds the lease of the key's range; zero if none is known and alive.
  std::function<NodeId(BytesView key)> leaseholder;
  // The other live nodes with a replica of the key's range, the leaseholder first.
  std::function<std::vector<NodeId>(BytesView key)> replicas;
  // Runs SequenceServer::serve() on that node. The request is sent at most once.
  std::function<runtime::Task<Result<SequenceValues>>(NodeId, SequenceRequest)> send;
};

class SequenceServer {
 public:
  // A crash skips at most so many values.
  static constexpr int64_t kBlockMax = 4096;

  SequenceServer(txn::Client& client, NodeId node);
  SequenceServer(const SequenceServer&) = delete;

  SequencePeers peers;

  // Answers another node. It refuses kDraw unless this node holds the lease of the row.
  runtime::Task<Result<SequenceValues>> serve(SequenceRequest request);
  // Hands out `count` values, or fewer at the end of the sequence, and then fails with 2200H. The
  // task cannot be cancelled, but all its waits have timeouts.
  runtime::Task<Result<SequenceValues>> draw(SequencePtr sequence, int64_t count);
  // The last value that was handed out from the block of that row version, by whichever node.
  // Nothing if no node that answers has the block.
  runtime::Task<std::optional<int64_t>> last_value(Oid sequence, Timestamp version);
  // Closes the newest block and removes its unused values from the row.
  runtime::Task<Status> release(Oid sequence);

  // --- from any reactor ---
  // draw() without a wait; `client` belongs to the caller's reactor. Nothing: call draw().
  std::optional<SequenceValues> try_draw(txn::Client& client, const SequenceDescriptor& sequence,
                                         int64_t count);
  // Takes values back if none was handed out after them. Call it at most once for the same values.
  void give_back(Oid sequence, const SequenceValues& unused);

 private:
  struct Block {
    Timestamp version;  // of the row that reserved it; zero once it is closed
    SequenceSteps steps;
    int64_t last = 0;            // the last value that was handed out
    int64_t used = 0, left = 0;  // numbers of values
    runtime::Instant reserved_at;
  };
  // Lets one task at a time change the row of a sequence.
  class Turn;

  std::optional<SequenceValues> take(const SequenceDescriptor& sequence, Timestamp seen,
                                     int64_t count);
  SequenceValues inspect(const SequenceRequest& request);
  runtime::Task<std::optional<int64_t>> ask_holder(SequenceRequest request);
  int64_t next_length(Oid sequence) const;
  runtime::Task<Result<SequenceValues>> reserve(SequencePtr sequence, int64_t count,
                                                int64_t length);

  txn::Client& client_;
  const NodeId node_;
  runtime::Executor& executor_;
  Counter& reserved_blocks_;
  Guarded<std::map<Oid, Block>> blocks_;
  std::map<Oid, std::weak_ptr<runtime::Semaphore>> turns_;  // only those in use
};

}  // namespace quorate::sql
