// What a range proposes to its Raft group: the changes of an evaluated batch, and perhaps a trigger
// that changes the range itself. Encoded once by the proposer; the same bytes go to log, peers and
// memtable.
#pragma once

#include <optional>
#include <variant>

#include "base/archive.h"
#include "base/ids.h"
#include "base/timestamp.h"
#include "range/descriptor.h"

namespace quorate::range {

// The left half keeps the range; the right half is born with the same replicas' stores (safety:
// child-lease, child-birth).
struct SplitTrigger {
  RangeDescriptor left, right;
  Timestamp clock;      // the leaseholder's: every applier advances to it
  StoreId leaseholder;  // whose store alone may lead the child in its birth term
  template <class A>
  void serialize(A& a) {
    a(left, right, clock, leaseholder);
  }
};

// The descriptor with its new replicas; the Raft membership change travels beside it.
struct ReplicasTrigger {
  RangeDescriptor descriptor;
  template <class A>
  void serialize(A& a) {
    a(descriptor);
  }
};

struct GcTrigger {
  Timestamp threshold, record_mark;
  template <class A>
  void serialize(A& a) {
    a(threshold, record_mark);
  }
};

// The right range of a merge serves nothing, and waits for `left` to absorb it.
struct Freeze {
  RangeId left;
  Bytes left_start;
  uint64_t left_generation = 0;  // the only one at which it may
  template <class A>
  void serialize(A& a) {
    a(left, left_start, left_generation);
  }
};

struct NewestPart {
  Term term;
  Timestamp stamp;
  template <class A>
  void serialize(A& a) {
    a(term, stamp);
  }
};

// What stays of an absorbed range, for good (range/route/receipts.h). Frozen: on disk.
struct MergeReceipt {
  uint8_t format = 1;
  RangeId range;
  Bytes start;
  uint64_t generation = 0;
  Timestamp born;
  std::vector<NewestPart> parts;  // of colocated commits (range/serve/commit_parts.h)
  bool has_part(Term term, Timestamp stamp) const {
    const auto newest = std::ranges::find(parts, term, &NewestPart::term);
    return newest != parts.end() && newest->stamp >= stamp;
  }
  template <class A>
  void serialize(A& a) {
    a(format, range, start, generation, born, parts);
  }
};

// A range's record of merges. One from before version 4 has none, and so is pinned. Frozen: on disk.
struct MergeState {
  uint8_t format = 1;
  bool pinned = true;  // no merge takes the border at its start away
  Timestamp born;      // the clock of its split
  std::optional<Freeze> frozen;
  std::optional<MergeReceipt> absorbing;  // until that is written, and the directory corrected
  bool merging() const { return frozen || absorbing; }
  template <class A>
  void serialize(A& a) {
    a(format, pinned, born, frozen, absorbing);
  }
};

// Any step of a merge. Each raises the generation, which so names an attempt.
struct MergeTrigger {
  uint64_t from_generation = 0;
  RangeDescriptor descriptor;
  MergeState state;
  std::optional<RangeDescriptor> absorbed;  // by this very step
  template <class A>
  void serialize(A& a) {
    a(from_generation, descriptor, state, absorbed);
  }
};

using Trigger =
    std::variant<std::monostate, SplitTrigger, ReplicasTrigger, GcTrigger, MergeTrigger>;

// Durable: it stands in the log. `format` first.
struct Command {
  uint8_t format = 1;
  uint64_t id_high = 0, id_low = 0;  // the proposal, so that it is applied at most once
  Term lease_term;                   // refused at apply when the entry's term is another
  Timestamp clock;                   // the proposer's HLC; appliers advance to it
  Trigger trigger;
  Bytes operations;  // storage::WriteBatch; last, so that it can be viewed in place
  template <class A>
  void serialize(A& a) {
    a(format, id_high, id_low, lease_term, clock, trigger, operations);
  }
};

}  // namespace quorate::range
