// A leaseholder's side of colocated commits (range/serve/one_phase_commit.h).
//
// A part's entry writes its versions at once, and a PartRecord. Normally all parts are applied and
// the range's next entry removes or overwrites the record. If a lease ends first, the record is in doubt. Its rows
// stay latched while the other ranges are asked whether they have applied their parts:
//
//     all have    the record is removed
//     one never   each version is overwritten with the row as it was before (safety: all-parts)
//
// A range answers from the newest stamp that it applied in the part's term, which it keeps for good.
#pragma once

#include <span>

#include "range/serve/lease.h"
#include "range/serve/leaseholder.h"

namespace quorate::range {

inline constexpr Feature kReusedPartKeys{Version::kFifthRelease,
                                         "part records under the keys of earlier ones"};

class CommitParts {
 public:
  // Latches the rows of all records that are in the range, and starts to decide them.
  CommitParts(Lease& lease, ConflictResolver& resolver);
  ~CommitParts() { abandon(); }

  void close();                                     // the lease has ended
  void abandon() { tasks_.cancel_all(); }           // the store goes
  const Status& health() const { return health_; }  // not ok: the records can't be read
  // Whether the range can have a part in a commit over several.
  bool open() const {
    return !lease_.closed && health_.ok() && !lease_.state.intents_uncertain &&
           !lease_.runs_uncertain;
  }
  bool in_doubt() const { return undecided_ > 0; }

  Lease& lease() { return lease_; }
  Evaluation evaluation(const TxnHeader& txn);
  // The key for the record of a part that is about to be proposed. Give it back by spend() or decide().
  Bytes take_record_key(Timestamp stamp);
  // Nobody needs the record under this key: all parts of its commit are applied, or none was proposed.
  void spend(Bytes key);
  // This part is applied, and others may not be. `guard` holds its rows.
  void decide(Bytes key, PartRecord record, Latches::Guard guard);

 private:
  Status load();
  runtime::Task<void> settle(Bytes key, PartRecord record, Latches::Guard guard);
  runtime::Task<Result<bool>> all_applied(const PartRecord& record);
  runtime::Task<Status> undo(const Bytes& record_key, const PartRecord& record);
  runtime::Task<void> remove_spent_later();
  runtime::Task<Status> propose(storage::WriteBatch& writes);

  Lease& lease_;
  ConflictResolver& resolver_;
  Status health_;
  size_t undecided_ = 0;
  uint64_t spends_ = 0;  // since remove_spent_later() has begun; zero: it does not run
  runtime::CancelSource cancel_;
  runtime::TaskScope tasks_;
};

// The encoding of a PartRecord is these two, one after the other. The body is known when the commit
// is evaluated, and the stamp only when it is proposed.
struct OtherPart {
  BytesView range_start;
  Term term;
};
Bytes encode_part_head(const TxnId& txn, Timestamp commit_ts, Timestamp stamp);
Bytes encode_part_body(BytesView anchor, std::span<const RowWrite> writes,
                       std::span<const OtherPart> others);
// The encoded record and its stamp, into the entry of a part.
void write_part_record(RangeId range, Term term, Timestamp stamp, BytesView key, BytesView record,
                       storage::WriteBatch& out);

}  // namespace quorate::range
