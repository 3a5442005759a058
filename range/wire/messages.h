// What stores send each other besides batches and Raft frames (range/store.proto).
#pragma once

#include "base/proto.h"
#include "raft/driver/raft_frame.h"
#include "range/api.h"
#include "range/concurrency/lock_table.h"

namespace quorate::range {

enum class SupportKind : uint8_t { kAsk = 1, kGranted = 2, kClosed = 3, kOutdated = 4 };

struct SupportFrame {
  SupportKind kind = SupportKind::kAsk;
  StoreId from, to;
  StoreEpoch epoch;
  Timestamp until, clock;
  raft::HistoryStamp history;
  template <class A>
  void serialize(A& a) {
    a(kind, from, to, epoch, until, clock, history);
  }
};

// Goes with a lease to its next holder.
struct HandOver {
  Timestamp clock;
  std::vector<LockTable::Exported> locks;
  std::vector<FormerLease> moves;  // the last one is this hand-over
  template <class A>
  void serialize(A& a) {
    a(clock, locks, proto::since(kLeaseHistory, moves));
  }
};

struct RangeSize {
  RangeId range;
  uint64_t bytes = 0;
  template <class A>
  void serialize(A& a) {
    a(range, bytes);
  }
};

struct DamagedReplica {
  RangeId range;
  ReplicaId replica;
  template <class A>
  void serialize(A& a) {
    a(range, replica);
  }
};

struct ReplicaPosition {
  RangeId range;
  ReplicaId replica;
  LogIndex index;  // committed, and synced there
  template <class A>
  void serialize(A& a) {
    a(range, replica, index);
  }
};

struct SnapshotChunk {
  StoreId to;
  RangeId range;
  RangeDescriptor descriptor;
  uint64_t stream = 0;
  uint64_t number = 0;
  bool last = false;
  StoreId from;
  raft::Message message;  // with the last chunk: stepped when the state lies ready
  Bytes bytes;
  template <class A>
  void serialize(A& a) {
    a(to, range, descriptor, stream, number, last, from, message, bytes);
  }
};

// What a store that is asked for a vote asks the candidate's store.
struct VoterQuery {
  RangeId range;
  StoreId store;      // who asks
  ReplicaId replica;  // as which it was asked for its vote
  template <class A>
  void serialize(A& a) {
    a(range, store, replica);
  }
};

struct VoterAnswer {
  RangeDescriptor descriptor;
  raft::LeaderBinding binding;  // to the last leader that the candidate's replica followed
  template <class A>
  void serialize(A& a) {
    a(descriptor, binding);
  }
};

// Asks a store whether its checkpoint holds both ranges of a merge at these generations. Without
// ranges it only asks for a checkpoint.
struct FreezeQuery {
  StoreId store;
  RangeId left, right;
  uint64_t left_generation = 0, right_generation = 0;
  template <class A>
  void serialize(A& a) {
    a(store, left, right, left_generation, right_generation);
  }
};

// A place in the order of a change read.
struct ChangePosition {
  Bytes key;
  Timestamp below = {};  // not zero: behind the key's versions at and above it
  bool operator==(const ChangePosition&) const = default;
  bool operator<(const ChangePosition& o) const {
    return key != o.key ? key < o.key : o.below && (!below || below > o.below);
  }
  template <class A>
  void serialize(A& a) {
    a(key, below);
  }
};

// See range/route/led_changes.h.
struct ChangesQuery {
  ChangePosition from;
  Bytes end;  // as of a KeySpan
  Timestamp after, upto;
  uint64_t bytes_max = 0;
  template <class A>
  void serialize(A& a) {
    a(from, end, after, upto, bytes_max);
  }
};

// All versions of the window in [from, to).
struct ChangePage {
  ChangePosition from;
  std::optional<ChangePosition> to;  // nothing: the query's end
  RowSet versions;
  template <class A>
  void serialize(A& a) {
    a(from, to, versions);
  }
};

struct LedChanges {
  std::vector<ChangePage> pages;
  std::optional<ChangePosition> untold;  // where the store has more
  template <class A>
  void serialize(A& a) {
    a(pages, untold);
  }
};

// Higher values are refused by proto::decode.
constexpr SupportKind last_value(SupportKind) { return SupportKind::kOutdated; }
constexpr ReplicaRole last_value(ReplicaRole) { return ReplicaRole::kNonVoter; }
constexpr Isolation last_value(Isolation) { return Isolation::kReadCommitted; }
constexpr LockMode last_value(LockMode) { return LockMode::kExclusive; }
constexpr WaitPolicy last_value(WaitPolicy) { return WaitPolicy::kPeek; }
constexpr LockScope last_value(LockScope) { return LockScope::kExtent; }
constexpr ValueForm last_value(ValueForm) { return ValueForm::kFloat; }
constexpr ScanStepKind last_value(ScanStepKind) { return ScanStepKind::kChoose; }
constexpr PartialFunction last_value(PartialFunction) { return PartialFunction::kMax; }
constexpr TxnStatus last_value(TxnStatus) { return TxnStatus::kAborted; }
constexpr CommitKind last_value(CommitKind) { return CommitKind::kStage; }
constexpr MergeStep last_value(MergeStep) { return MergeStep::kPass; }
constexpr Outcome last_value(Outcome) { return Outcome::kNeedTimestamp; }

}  // namespace quorate::range
