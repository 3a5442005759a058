// What the coordinator of a recovery and the survivors send each other (range/recovery.proto).
#pragma once

#include "range/wire/messages.h"

namespace quorate::range::recovery {

// The end of a log. The later of two holds every committed entry of the other.
struct LogEnd {
  Term term;
  LogIndex index;
  friend auto operator<=>(const LogEnd&, const LogEnd&) = default;
  template <class A>
  void serialize(A& a) {
    a(term, index);
  }
};

// A merge among the entries that a replica does not know to be committed.
struct LoggedMerge {
  LogIndex index;  // zero: there is none
  RangeId right;
  uint64_t generation = 0;  // of the right range's freeze; zero: this store lacks its rows
  template <class A>
  void serialize(A& a) {
    a(index, right, generation);
  }
};

struct ReplicaSurvey {
  NodeId node;
  ReplicaId id;
  RangeDescriptor descriptor;  // as applied; of a damaged replica only the id
  raft::ConfState conf;
  bool has_rows = false;  // not so a witness, a damaged replica, or one without its first snapshot
  bool damaged = false;
  bool serves = false;  // it has the lease, and is not frozen
  bool busy = false;    // it is starting, or applying entries or a snapshot
  LogIndex applied;
  LogEnd truncated, end;
  // These are read from the log, where the range may need recovery.
  uint64_t logged_generation = 0;
  LoggedMerge merge;
  Timestamp written;              // zero: unknown
  bool has_damaged_rows = false;  // as far as its store knows
  template <class A>
  void serialize(A& a) {
    a(node, id, descriptor, conf, has_rows, damaged, serves, busy, applied, truncated, end,
      logged_generation, merge, written, has_damaged_rows);
  }
};

struct NodeSurvey {
  NodeId node;
  bool witness = false;
  std::vector<NodeId> known, heard;  // ever, and lately
  std::vector<NodeId> gone;          // removed, or another node has the address
  std::vector<ReplicaSurvey> replicas;
  std::vector<RangeDescriptor> kept;  // absorbed ranges whose rows still wait for the merge
  std::vector<RangeId> absorbed;      // of which this store never takes a replica again
  template <class A>
  void serialize(A& a) {
    a(node, witness, known, heard, gone, replicas, kept, absorbed);
  }
};

enum class StepKind : uint8_t {
  kSurvey = 0,   // answers a NodeSurvey
  kFence = 1,    // refuses the `lost` nodes for good
  kReadLog = 2,  // answers the entries after `index`
  kExtend = 3,   // takes the entries of the `witness`
  kCommit = 4,   // takes the log up to `index` as committed, and drops the rest
  kDiscard = 5,  // deletes the replica
  kRevive = 6,   // cuts the replica into `pieces`; the first keeps its id
  kCreate = 7    // makes a range without a past, over kept rows or none
};
constexpr StepKind last_value(StepKind) { return StepKind::kCreate; }

// A step for a replica is refused unless its id and the end of its log are as surveyed.
struct RecoveryStep {
  StepKind kind = StepKind::kSurvey;
  NodeId node;
  RangeId range;
  ReplicaId replica;
  LogEnd end;
  LogIndex index;
  NodeId witness;
  std::vector<RangeDescriptor> pieces;
  uint64_t next_range = 0, next_node = 0;  // the least values of these counters
  std::vector<NodeId> lost;
  friend bool operator==(const RecoveryStep&, const RecoveryStep&) = default;
  template <class A>
  void serialize(A& a) {
    a(kind, node, range, replica, end, index, witness, pieces, next_range, next_node, lost);
  }
};

// A piece of a replica for whose keys there is a better one. It has no quorum, and is to be discarded.
inline bool is_given_up(const RangeDescriptor& piece) { return piece.generation == 0; }

}  // namespace quorate::range::recovery
