// A leaseholder's side of colocated commits (range/serve/colocated_commit.h).
//
// A part's entry writes its versions at once, and a PartRecord. Normally all parts are applied and
// the range's next entry removes the record. If a lease ends first, the record is in doubt. Its rows
// stay latched while the other ranges are asked whether they have applied their parts:
//
//     all have    the record is removed
//     one never   each version is overwritten with the row as it was before (safety: all-parts)
//
// A range answers from the newest stamp that it applied in the part's term, which it keeps for good.
#pragma once

#include "range/eval/evaluation.h"
#include "range/serve/leaseholder.h"

namespace quorate::range {

class CommitParts {
 public:
  // Latches the rows of all records that are in the range, and starts to decide them.
  CommitParts(ReplicaContext& context, ConflictResolver& resolver, Latches& latches,
              RangeState& state, PlantedBugs planted);
  ~CommitParts() { abandon(); }

  void close();                                     // the lease has ended
  void abandon() { tasks_.cancel_all(); }           // the store goes
  const Status& health() const { return health_; }  // not ok: the records can't be read
  bool open() const { return !closed_ && health_.ok() && !state_.intents_uncertain; }
  bool in_doubt() const { return undecided_ > 0; }

  Latches& latches() { return latches_; }
  Evaluation evaluation(const TxnHeader& txn);
  // All parts of the record's commit are applied.
  void committed(const PartRecord& record);
  // This part is applied, and others may not be. `guard` holds its rows.
  void decide(PartRecord record, Latches::Guard guard);

 private:
  Status load();
  runtime::Task<void> settle(PartRecord record, Latches::Guard guard);
  runtime::Task<Result<bool>> all_applied(const PartRecord& record);
  runtime::Task<Status> undo(const PartRecord& record);
  runtime::Task<Status> propose(const storage::WriteBatch& writes);
  runtime::Task<void> remove_spent_later();

  ReplicaContext& context_;
  ConflictResolver& resolver_;
  Latches& latches_;
  RangeState& state_;
  const PlantedBugs planted_;
  Status health_;
  size_t undecided_ = 0;
  bool closed_ = false, removing_ = false;
  runtime::CancelSource cancel_;
  runtime::TaskScope tasks_;
};

// The record and its stamp, into the entry of a part.
void write_part_record(Evaluation& e, const PartRecord& record, Term term);

}  // namespace quorate::range
