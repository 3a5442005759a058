#include "range/eval/commit_checks.h"

#include "base/conflicts.h"
#include "base/limits.h"
#include "base/mark.h"
#include "range/change_record_key.h"
#include "range/check_rule.h"
#include "range/eval/arrivals.h"
#include "range/eval/runs.h"
#include "range/guess.h"
#include "range/keys.h"
#include "runtime/fault_points.h"

namespace quorate::range {

Timestamp base_of(const Evaluation& e, const std::optional<storage::Version>& version) {
  if (!version) return Timestamp();
  // A read of the past writes nothing, and may ask when a row was deleted (sql/exec/write/moved_rows.h).
  const bool in_past = e.read_ts < e.txn.began;
  return version->deleted && version->ts <= e.txn.began && !in_past ? Timestamp() : version->ts;
}

bool base_holds(const Evaluation& e, Timestamp base,
                const std::optional<storage::Version>& newest) {
  if (e.planted.has<"ignore_lost_locks">()) return true;
  return base == base_of(e, newest) || (newest && newest->ts == base);
}

Status check_space(Evaluation& e, bool grows) {
  const storage::Space space = e.context.space();
  if (space == storage::Space::kPlenty || (space == storage::Space::kLow && !grows))
    return Status();
  return resource_exhausted("could not write: a store of range " +
                                e.context.descriptor().id.to_string() +
                                " has no space left on its device",
                            sqlstate::kDiskFull)
      .with_hint(
          "Check free disk space and the maximum store size, which each node logs at startup. "
          "Deleted rows keep their space for the time of quorate.history.");
}

bool lock_has_gap(const Evaluation& e, const Bytes& key, Timestamp locked_at) {
  if (!locked_at || e.planted.has<"ignore_lost_locks">() || e.planted.has<"lock_gap_unchecked">())
    return false;
  if (e.state.locks.holds_since(key, e.txn.id, locked_at)) return false;
  MARK("range: a lock that a later statement relied on was lost");
  return true;
}

// A later version in storage refuses every copy of the commit. All else may pass, a proposal too, so it
// is no 40001: the sender then bars the copies (safety: commit-once).
static Verdict check_guess(Evaluation& e, const RowWrite& write, bool staged) {
  bool passes = staged || !e.state.locks.blocked(write.key, e.txn.id, LockMode::kExclusive);
  if (write.base) {
    auto found = e.view->newest(write.key);
    if (!found.ok()) return e.fail(found.status());
    std::optional<storage::Version>& row = *found;
    const bool of_free_key = write.guess == kGuessOfFreeKey;
    if (!of_free_key && row && row->ts > *write.base) {
      MARK("range: a guessed row has changed");
      return e.fail(aborted("the row has a later version than the guess"));
    }
    const bool proposed = e.state.proposed.overlay(write.key, &row);
    MARK_IF(proposed, "range: a guess is checked against a proposal");
    passes = passes && (of_free_key ? !base_of(e, row)
                                    : row && row->ts == *write.base && !row->deleted &&
                                          guess_of(row->value) == write.guess);
  }
  const auto intent = e.foreign_intent(write.key);
  if (!intent.ok()) return e.fail(intent.status());
  if (passes && !e.state.runs.empty()) {
    const auto run = foreign_run_row(e, write.key);
    if (!run.ok()) return e.fail(run.status());
    passes = *run == nullptr;
  }
  if (passes && !*intent) return Verdict::kDone;
  MARK("range: a guessed write would have to wait");
  return e.fail(Status(StatusCode::kAborted, sqlstate::kLockNotAvailable,
                       "another transaction is using the guessed row"));
}

// Without its value. The simulator looks it up all the same.
static Result<std::optional<storage::Version>> version_of_head(Evaluation& e, BytesView key,
                                                               RowHead head) {
  MARK("range: a write takes its row's version from its lock");
  if (e.context.env().faults != nullptr) {
    ASSIGN_OR_RETURN(const auto stored, e.view->newest_again(key, head.ts));
    CHECK_RULE("locked-head", e.planted, !stored || stored->ts <= head.ts);
  }
  std::optional<storage::Version> version;
  if (head.ts) version = storage::Version{head.ts, head.deleted, {}};
  return version;
}

Verdict check_write(Evaluation& e, const RowWrite& write, Timestamp* lowest, bool staged) {
  if (write.guess != 0) {
    if (const Verdict v = check_guess(e, write, staged); v != Verdict::kDone) return v;
  }
  auto intent = e.foreign_intent(write.key);
  if (!intent.ok()) return e.fail(intent.status());
  if (*intent) {
    MARK("range: a write meets another's intent");
    return e.block_on_intent(write.key, **intent);
  }
  if (!e.state.runs.empty()) {
    auto run = foreign_run_row(e, write.key);
    if (!run.ok()) return e.fail(run.status());
    if (*run != nullptr) {
      MARK("range: a write meets another's run");
      return block_on_run(e, write.key, **run);
    }
  }
  std::optional<RowHead> head = e.state.locks.take_head(write.key, e.txn.id);
  // An intent counts as an exclusive lock, but those whose locks it has passed still hold them, and
  // their commits wait for it.
  if (!head && !staged) {
    const LockMode mode = e.state.locks.write_mode(write.key, e.txn.id);
    if (e.state.locks.blocked(write.key, e.txn.id, mode)) {
      MARK("range: a write meets another's lock");
      return e.block_on_lock(write.key, mode);
    }
  }
  if (e.planted.has<"lost_lock_trusted">() && !head && write.base && !keys::is_vital(write.key))
    head = RowHead{*write.base, false};
  if (!staged && lock_has_gap(e, write.key, write.locked_at))
    return e.fail_at(write.key, concurrent_update(write.key));
  auto newest = head ? version_of_head(e, write.key, *head)
                     : e.view->newest_again(write.key, write.base.value_or(Timestamp()));
  if (!newest.ok()) return e.fail(newest.status());
  if (write.guess != 0) e.state.proposed.overlay(write.key, &*newest);
  if (write.base && !base_holds(e, *write.base, *newest)) {
    MARK("range: a row has changed that was written from");
    return e.fail_at(write.key, concurrent_update(write.key, *newest && (*newest)->deleted));
  }
  if (*newest) lowest->forward((*newest)->ts.next());
  // Below it a later deletion may be gone, and this very write, committed and deleted since.
  if (!e.planted.has<"write_below_threshold">()) lowest->forward(e.context.gc_threshold().next());
  const ColumnSet changed = write.deleted ? kAllColumns : write.changed;
  const auto arrives = [&](const std::vector<ColumnTest>& tests) {
    return may_arrive(tests, write) && !e.planted.has<"arrival_below_proof">();
  };
  lowest->forward(e.state.reads.floor(write.key, changed, e.txn.id, *lowest, arrives).next());
  return Verdict::kDone;
}

Verdict check_locked_read(Evaluation& e, const Bytes& key, Timestamp locked_at, Timestamp* lowest) {
  if (!e.planted.has<"ignore_lost_locks">() &&
      !e.state.locks.holds(key, e.txn.id, LockMode::kKeyShared)) {
    MARK("range: a lock that a commit rests on is gone");
    return e.fail_at(key, concurrent_update(key));
  }
  if (lock_has_gap(e, key, locked_at)) return e.fail_at(key, concurrent_update(key));
  auto newest = e.view->newest_again(key, e.read_ts);
  if (!newest.ok()) return e.fail(newest.status());
  // At READ COMMITTED the lock may have shown a version above the statement's timestamp.
  if (*newest) lowest->forward((*newest)->ts.next());
  return Verdict::kDone;
}

void keep_locked_reads(Evaluation& e, const std::vector<Bytes>& keys, Timestamp ts) {
  if (e.planted.has<"forget_locked_reads">()) return;
  for (const Bytes& key : keys) e.state.reads.add(key, ts, kAllColumns, e.txn.id);
}

Status check_limits(Evaluation& e, const CommitRows& request) {
  bool grows = false, changes = false;
  size_t bytes = 0;
  for (const RowWrite& w : request.writes) {
    if (w.key.size() > limits::kKeyBytesMax)
      return resource_exhausted("a key of " + std::to_string(w.key.size()) +
                                " bytes exceeds the maximum of " +
                                std::to_string(limits::kKeyBytesMax));
    if (w.value.size() > limits::kValueBytesMax)
      return resource_exhausted("a row of " + std::to_string(w.value.size()) +
                                " bytes exceeds the maximum of " +
                                std::to_string(limits::kValueBytesMax));
    bytes += w.key.size() + w.value.size();
    // Deleting rows of a published table must be possible where space is low.
    const bool is_record = keys::is_change_record(w.key);
    if (grows || (keys::is_vital(w.key) && !is_record)) continue;
    changes = true;
    grows = !w.deleted && !is_record;
  }
  RETURN_IF_ERROR(e.context.check_write_room(bytes));
  return changes ? check_space(e, grows) : Status();
}

Timestamp raise_perhaps(Evaluation& e, const CommitRows& request) {
  if (request.writes.empty() ||
      !runtime::fires(e.context.env().faults, runtime::FaultPoint::kRaiseCommit))
    return Timestamp();
  const Timestamp now = e.context.clock().now();
  e.state.reads.add(BytesView(request.writes.front().key), now, kAllColumns, TxnId());
  return now.next();
}

bool records_may_be_gone(const Evaluation& e, Timestamp attempt, Timestamp earliest) {
  const Timestamp asked = e.planted.has<"forget_first_attempt">() ? attempt : earliest;
  return asked <= e.context.record_mark() && !e.planted.has<"ignore_record_mark">();
}

Status attempt_too_old() {
  MARK("range: an attempt older than the records that are kept");
  return ambiguous(
      "commit outcome is unknown: its transaction record may have been garbage collected");
}

Status aborted_by_others() {
  return aborted("could not serialize access: the transaction was aborted during commit")
      .with_detail("Another transaction aborted it after its coordinator timed out.");
}

Status read_changed(BytesView key) {
  return serialization_failure(ConflictKind::kChangedRead)
      .with_detail("A row in " + describe_key(key) + " changed after it was read.")
      .with_hint("The transaction might succeed if retried.");
}

}  // namespace quorate::range
