// What a transaction brings to its COMMIT.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "base/shared.h"
#include "range/api.h"

namespace quorate::txn {

// The commit is refused at or above both times. The second one's owner may raise it while the
// commit runs, so each attempt asks anew.
struct CommitDeadline {
  Timestamp fixed = Timestamp::max();
  std::shared_ptr<const Timestamp> renewed;  // null: there is none
  Timestamp after;                           // the commit's timestamp is above it
  Timestamp now() const { return renewed ? std::min(fixed, load_shared(*renewed)) : fixed; }
};

// Which timestamp a commit takes (safety: commit-date).
enum class CommitDate : uint8_t {
  kEarliest,  // that conflicts with nothing
  kPresent,
  kPresentIfUnchanged,  // or else the earliest
};

struct CommitWork {
  std::vector<range::RowWrite> writes;    // by key, at least one
  std::vector<Bytes> locked_reads;        // sorted, none of them written
  std::vector<uint64_t> reads_locked_at;  // see range::CommitRows
  std::vector<range::ReadSpan> reads;     // sorted; must hold at the commit timestamp
  Timestamp floor;  // of what was locked: a commit in several ranges is tried above it
  CommitDeadline deadline;
  CommitDate date = CommitDate::kEarliest;
  bool releases_early = false;  // see range::CommitRequest

  void add_locked_read(size_t i, range::CommitRows* to) const {
    to->locked_reads.push_back(locked_reads[i]);
    if (!reads_locked_at.empty()) to->reads_locked_at.push_back(reads_locked_at[i]);
  }
};

}  // namespace quorate::txn
