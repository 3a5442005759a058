// What both ways to commit check of their writes.
#pragma once

#include "range/eval/evaluation.h"

namespace quorate::range {

// Of a lock taken at `locked_at` (zero: nothing rests on it). Another may have held it in between, and
// left no trace in the row.
bool lock_has_gap(const Evaluation& e, const Bytes& key, Timestamp locked_at);
// The write may be made from what it was made from, nobody stands in its way, and *lowest is raised
// to the least timestamp at which it may land. `staged`: an earlier attempt's intent is there.
Verdict check_write(Evaluation& e, const RowWrite& write, Timestamp* lowest, bool staged = false);
// Below SERIALIZABLE: the lock that the commit relies on is held, without a gap; *lowest is raised
// above the version that it was taken on.
Verdict check_locked_read(Evaluation& e, const Bytes& key, Timestamp locked_at, Timestamp* lowest);
// Whoever takes the locks next commits above `ts`, at which the transaction relied on them: in the
// order of timestamps, too, the row was there when it was needed (a parent, and its child).
void keep_locked_reads(Evaluation& e, const std::vector<Bytes>& keys, Timestamp ts);
// The timestamp that a read reports for a version, and that a write names as its base. It is zero for
// a tombstone from before the transaction began, which may be collected at any time. Later ones stay
// while the transaction is open (safety: base-stays).
Timestamp base_of(const Evaluation& e, const std::optional<storage::Version>& version);
// False also where the base is gone: its row may have been deleted, and the tombstone collected.
// A tombstone's own timestamp is accepted as its base, too.
bool base_holds(const Evaluation& e, Timestamp base, const std::optional<storage::Version>& newest);
// In the simulator, now and then: what the first row's write must be above as if it had just been
// read. Noted as such a read is, since what a range refuses, a copy that comes later must not find
// free.
Timestamp raise_perhaps(Evaluation& e, const CommitRows& request);
// 53100 where a store of the range has no room left.
Status check_space(Evaluation& e, bool grows);
// Sizes, space, the descriptor leases' deadline.
Status check_limits(Evaluation& e, const CommitRows& request);
// Records of one of the transaction's attempts may have been collected: that none is there, or one
// that somebody made since to bar it, does not tell that it was not committed (safety:
// record-mark).
// `earliest`: of the attempts.
bool records_may_be_gone(const Evaluation& e, Timestamp attempt, Timestamp earliest);
Status attempt_too_old();
// What a record of an earlier send, or of whoever recovered the transaction, says to a commit.
Status aborted_by_others();
Status read_changed(BytesView key);

// The steps of a one-phase commit, in order. It takes them in each of its ranges.
// Sets *answered where an earlier send, or a recovery, decided the outcome already.
Verdict consult_record(Evaluation& e, const CommitRequest& request, CommitResponse& out,
                       bool* answered);
Verdict check_rows(Evaluation& e, const CommitRows& rows, Timestamp* lowest);
// Sets e.need where `ts` is above what the coordinator has proved elsewhere.
Verdict check_bounds(Evaluation& e, const CommitRequest& request, Timestamp ts);
Verdict prove_reads(Evaluation& e, const CommitRows& rows, Timestamp ts);
// Tells the timestamp cache and the recent commits.
void note_rows(Evaluation& e, const CommitRows& rows, Timestamp ts);
// These two and consult_record() do not use e.state, so they need no range lock.
void write_rows(Evaluation& e, const CommitRows& rows, Timestamp ts);
void write_commit_record(Evaluation& e, const CommitRequest& request, Timestamp ts);
// An error if the writes do not fit a command.
Status check_command_size(const storage::WriteBatch& writes);
// The caller tells the state that they are gone, with RangeState::forget_spent().
void remove_spent_records(const RangeState& state, const KeySpan& range, storage::WriteBatch& out);

}  // namespace quorate::range
