// Reads of named rows, with or without locks.
//
// A plain read happens at read_ts. It waits for another's intent that may count at or below what it
// may have to see, never for a lock: writes are buffered at their coordinators.
//
// A locking read gives the newest version. What a version above read_ts means depends on the
// isolation level: a later read timestamp (SERIALIZABLE), an error (REPEATABLE READ), the row (READ
// COMMITTED). To a lock of the keys alone it means nothing while these are the same.
#include "base/conflicts.h"
#include "base/mark.h"
#include "range/eval/commit_checks.h"
#include "range/eval/get_batch.h"
#include "range/eval/give_row.h"
#include "range/eval/lock_batch.h"
#include "range/eval/runs.h"
#include "range/extent_lock.h"
#include "range/large_gets.h"
#include "range/row_view.h"
#include "runtime/fault_points.h"
#include "runtime/store_lock.h"

namespace quorate::range {

namespace {

// The transaction's own row, from a run: sets *found.
Verdict own_get(Evaluation& e, BytesView key, RowSet& rows, bool* found) {
  *found = false;
  auto own = own_run_row(e, key);
  if (!own.ok()) return e.fail(own.status());
  if (!*own) return Verdict::kDone;
  *found = true;
  const Timestamp base = (*own)->base.value_or(Timestamp());
  if (!(*own)->deleted) return give_row(e, rows, key, (*own)->value, base);
  rows.add_absent(key, base);
  return Verdict::kDone;
}

// `newest`: the row's newest version, where the caller has read it.
Verdict plain_get(Evaluation& e, BytesView key, const GetView& request, RowSet& rows,
                  const std::optional<storage::Version>& newest = {}) {
  if (!e.state.runs.empty()) {
    bool found = false;
    if (Verdict v = own_get(e, key, rows, &found); v != Verdict::kDone || found) return v;
    if (const RunRecord* run = staged_run(e, key, e.uncertainty)) return block_on_run(e, key, *run);
  }
  if (e.look_for_intents()) {
    auto intent = e.foreign_intent(key);
    if (!intent.ok()) return e.fail(intent.status());
    // A staged lock changes nothing that a reader sees.
    if (*intent && !(*intent)->lock_only && (*intent)->ts <= e.uncertainty) {
      MARK("range: a read waits for an intent");
      return e.block_on_intent(key, **intent);
    }
  }
  using Found = Result<std::optional<storage::Version>>;
  const Found found =
      newest && newest->ts <= e.uncertainty ? Found(newest) : e.view->get(key, e.uncertainty);
  if (!found.ok()) return e.fail(found.status());
  const auto& version = *found;
  if (version && version->ts > e.read_ts) {
    MARK("range: a read meets what may be from before it");
    e.need.forward(version->ts);
    rows.add_absent(key, version->ts);
    return Verdict::kDone;
  }
  {
    const runtime::RangeHold hold(e.reads_mutex);
    e.state.reads.add(key, e.read_ts, used_columns(request.columns), e.txn.id);
  }
  if (version && !version->deleted) return give_row(e, rows, key, version->value, version->ts);
  rows.add_absent(key, base_of(e, version));
  return Verdict::kDone;
}

bool is_row(const std::optional<storage::Version>& version) { return version && !version->deleted; }

// A commit that is under way may have been acknowledged.
Verdict wait_for_commit(Evaluation& e, BytesView key, const std::optional<Intent>& intent) {
  if (intent && !intent->lock_only) return e.block_on_intent(key, *intent);
  const RunRecord* run = e.state.runs.empty() ? nullptr : staged_run(e, key, Timestamp::max());
  return run != nullptr ? block_on_run(e, key, *run) : Verdict::kDone;
}

// Instead of the lock. One wait is enough: on a busy row there is always a next holder.
Verdict wait_for_holders(Evaluation& e, const GetView& request, size_t at,
                         const std::optional<Intent>& intent) {
  const BytesView key = request.keys[at];
  const LockMode mode = request.wait == WaitPolicy::kPeek ? request.lock : LockMode::kShared;
  if (at >= e.keys_peeked && e.state.locks.blocked(key, e.txn.id, mode)) {
    MARK("range: a peek waits for a row's holder");
    e.keys_peeked = at + 1;
    return e.block_on_lock(key, mode, true);
  }
  return wait_for_commit(e, key, intent);
}

// A row has come or gone while its lock was waited for, and the lock is no longer wanted.
void give_back(Evaluation& e, BytesView key, size_t at) {
  if (key != e.newly_locked) return;
  MARK("range: a lock that was waited for is given back");
  e.state.locks.release(key, e.txn.id);
  e.newly_locked.clear();
  e.keys_peeked = std::max(e.keys_peeked, at + 1);
}

// Takes the lock, or does what the request wants in its place.
Verdict lock_or_wait(Evaluation& e, const GetView& request, size_t at, bool present, RowHead head,
                     const std::optional<Intent>& intent, bool* skipped) {
  const BytesView key = request.keys[at];
  if (request.wait == WaitPolicy::kPeek) return wait_for_holders(e, request, at, intent);
  if (request.scope == (present ? LockScope::kAbsent : LockScope::kPresent)) {
    give_back(e, key, at);
    return present ? wait_for_holders(e, request, at, intent) : wait_for_commit(e, key, intent);
  }
  const Verdict verdict = e.lock(key, request.lock, request.wait, skipped, head);
  if (verdict == Verdict::kBlocked) {
    e.waited_for_lock = true;
    if (!e.state.locks.holds(key, e.txn.id, LockMode::kKeyShared)) e.newly_locked = key;
  }
  return verdict;
}

// The row at read_ts, if `newest` has the same keys (safety: key-share).
Result<std::optional<storage::Version>> with_same_keys(Evaluation& e, const GetView& request,
                                                       BytesView key,
                                                       const storage::Version& newest) {
  const std::optional<storage::Version> none;
  const bool for_keys = request.lock == LockMode::kKeyShared || request.wait == WaitPolicy::kPeek;
  if (!for_keys || request.free_slots == 0 || newest.deleted ||
      (e.waited_for_lock && e.txn.isolation == Isolation::kReadCommitted) ||
      e.state.recent.replaced(key, e.read_ts))
    return none;
  ASSIGN_OR_RETURN(const std::optional<storage::Version> seen, e.view->get(key, e.read_ts));
  if (!is_row(seen)) return none;
  const bool same = request.free_slots == kAllColumns || e.planted.has<"changed_key_passed">() ||
                    same_columns(seen->value, newest.value, ~request.free_slots, kAllColumns);
  return same ? seen : none;
}

// Sets *answered, unless the row is to be given as it is now.
Verdict meet_later_version(Evaluation& e, const GetView& request, BytesView key,
                           const storage::Version& newest, RowSet& rows, bool* answered) {
  auto seen = with_same_keys(e, request, key, newest);
  if (!seen.ok()) return e.fail(seen.status());
  *answered = seen->has_value();
  if (*answered) {
    MARK("range: a row that is locked for its key has changed otherwise");
    if (e.txn.isolation != Isolation::kReadCommitted) return plain_get(e, key, request, rows);
    return give_row(e, rows, key, (*seen)->value, (*seen)->ts);
  }
  if (e.txn.isolation == Isolation::kRepeatableRead) {
    // Who expects no row of its snapshot there, and needs none of its values, takes a newer one too.
    const bool any_row = request.scope != LockScope::kPresent && request.free_slots == kAllColumns;
    if (any_row && !newest.deleted) return Verdict::kDone;
    MARK("range: a locked row is newer than the snapshot");
    return e.fail_at(key, concurrent_update(key, newest.deleted));
  }
  if (e.txn.isolation == Isolation::kSerializable) {
    if (request.scope == LockScope::kAbsent && request.free_slots == kAllColumns &&
        !newest.deleted) {
      seen = e.view->get(key, e.read_ts);
      if (!seen.ok()) return e.fail(seen.status());
      *answered = is_row(*seen);
      MARK_IF(*answered, "range: a key is taken both in the snapshot and now");
      if (*answered) return plain_get(e, key, request, rows);
    }
    MARK("range: a lock shows a later version");
    e.need.forward(newest.ts);
  }
  return Verdict::kDone;
}

// Makes others' intents and runs on the key known to the lock table. Sets *answered for a row of an
// own run.
Verdict meet_staged(Evaluation& e, const GetView& request, BytesView key,
                    const std::optional<Intent>& intent, RowSet& rows, bool* answered) {
  // NOWAIT and SKIP LOCKED are about open transactions. This commit may have been acknowledged.
  const bool avoids_holders =
      request.wait == WaitPolicy::kNoWait || request.wait == WaitPolicy::kSkipLocked;
  if (intent && avoids_holders) return e.block_on_intent(key, *intent);
  if (intent) e.state.locks.add_staged(key, intent->header());
  if (e.state.runs.empty()) return Verdict::kDone;
  if (Verdict v = own_get(e, key, rows, answered); v != Verdict::kDone || *answered) return v;
  auto run = foreign_run_row(e, key);
  if (!run.ok()) return e.fail(run.status());
  if (*run != nullptr && (*run)->staged && avoids_holders) return block_on_run(e, key, **run);
  if (*run != nullptr) e.state.locks.add_staged(key, (*run)->header());
  return Verdict::kDone;
}

Verdict locking_get(Evaluation& e, const GetView& request, size_t at, GetResponse& out) {
  const BytesView key = request.keys[at];
  auto intent = e.foreign_intent(key);
  if (!intent.ok()) return e.fail(intent.status());
  bool answered = false;
  Verdict v = meet_staged(e, request, key, *intent, out.rows, &answered);
  if (v != Verdict::kDone || answered) return v;
  auto found = e.view->newest(key);
  if (!found.ok()) return e.fail(found.status());
  if (request.follows && !e.planted.has<"proposed_row_missed">())
    out.proposed = e.state.proposed.overlay(key, &*found);
  MARK_IF(out.proposed, "range: a row is read from a proposal");
  const auto& version = *found;
  const bool later = version && version->ts > e.read_ts;
  bool present = is_row(version);
  // REPEATABLE READ locks the rows of its snapshot.
  if (request.scope == LockScope::kPresent && e.txn.isolation == Isolation::kRepeatableRead) {
    auto seen = later ? e.view->get(key, e.read_ts) : found;
    if (!seen.ok()) return e.fail(seen.status());
    if (!is_row(*seen)) return plain_get(e, key, request, out.rows);
    present = true;
  }
  bool skipped = false;
  const RowHead head = version ? RowHead{version->ts, version->deleted} : RowHead();
  if (v = lock_or_wait(e, request, at, present, head, *intent, &skipped); v != Verdict::kDone)
    return v;
  if (skipped) {
    out.rows.add_absent(key, Timestamp());
    return Verdict::kDone;
  }
  if (later) v = meet_later_version(e, request, key, *version, out.rows, &answered);
  if (v != Verdict::kDone || answered) return v;
  out.floor.forward(e.state.reads.floor(key, kAllColumns, e.txn.id, e.read_ts));
  // At READ COMMITTED the row is given as it is now, and nothing rests on read_ts.
  if (e.txn.isolation != Isolation::kReadCommitted)
    e.state.reads.add(key, e.read_ts, used_columns(request.columns), e.txn.id);
  if (is_row(version)) return give_row(e, out.rows, key, version->value, version->ts);
  out.rows.add_absent(key, base_of(e, version));
  return Verdict::kDone;
}

// A constraint's read of the row that it refers to, where the commit proves it: it waits for who
// may delete the row, and takes no lock.
Verdict passing_get(Evaluation& e, BytesView key, const GetView& request, RowSet& rows) {
  if (e.state.locks.blocked(key, e.txn.id, request.lock)) {
    MARK("range: a constraint waits for who may delete a row");
    return e.block_on_lock(key, request.lock, true);
  }
  auto newest = e.view->newest(key);
  if (!newest.ok()) return e.fail(newest.status());
  // Told now, not by a commit that fails.
  if (*newest && (*newest)->deleted && (*newest)->ts > e.read_ts) {
    MARK("range: a row that is referred to has been deleted");
    e.need.forward((*newest)->ts);
    rows.add_absent(key, (*newest)->ts);
    return Verdict::kDone;
  }
  return plain_get(e, key, request, rows, *newest);
}

Verdict lock_extent(Evaluation& e, BytesView key, const GetView& request, RowSet& rows) {
  const BytesView group = key.substr(0, key.size() - ExtentLock::kBytes);
  const std::optional<ExtentLock> own = ExtentLock::parse(key.substr(group.size()));
  if (!own) return e.fail(internal_error("the lock of an extent has no extent"));
  const Bytes last = Bytes(group).append(ExtentLock::kBytes, '\xff');
  const auto held = e.state.locks.held_by_others(group, last, e.txn.id, [&](BytesView other) {
    const std::optional<ExtentLock> lock = ExtentLock::parse(other.substr(group.size()));
    // Who holds it exclusively has only waited for it, and is about to wake.
    return lock && lock->meets(*own) && !e.state.locks.blocked(other, e.txn.id, LockMode::kShared);
  });
  if (held && runtime::on_store_core() &&
      runtime::fires(e.context.env().faults, runtime::FaultPoint::kForgetLock))
    e.state.locks.lose(*held);
  if (held && !e.state.locks.holds(key, e.txn.id, request.lock)) {
    if (request.wait == WaitPolicy::kNoWait) return e.fail(lock_not_available("extent"));
    MARK("range: a lock waits for an extent that meets it");
    return e.block_on_lock(*held, LockMode::kExclusive, true);
  }
  rows.add_absent(key, Timestamp());
  if (request.wait == WaitPolicy::kPass) return Verdict::kDone;
  bool skipped = false;
  return e.lock(key, request.lock, request.wait, &skipped);
}

// Rows that are asked for together are often of one size. Large answers grow as they go.
void reserve_like_first(RowSet& rows, size_t count) {
  constexpr size_t kReservedBytesMax = 16u << 10;
  if (const size_t bytes = count * rows.bytes(); bytes <= kReservedBytesMax)
    rows.reserve(count, bytes);
}

}  // namespace

Verdict eval_get(Evaluation& e, const GetView& request, GetResponse& out) {
  out.rows.clear();
  out.floor = Timestamp();
  out.proposed = false;
  out.summary.reset();
  if (is_plain_batch(e, request)) return get_batch(e, request, out);
  if (request.keys.size() > 1 && request.lock != LockMode::kNone && try_lock_batch(e, request, out))
    return Verdict::kDone;
  for (size_t at = 0; at < request.keys.size(); ++at) {
    if (at > 0 && out.rows.bytes() > e.context.limits().get_bytes) return e.fail(get_too_large());
    if (at == 1) reserve_like_first(out.rows, request.keys.size());
    const Bytes& key = request.keys[at];
    Verdict v = request.lock == LockMode::kNone       ? plain_get(e, key, request, out.rows)
                : request.scope == LockScope::kExtent ? lock_extent(e, key, request, out.rows)
                : request.wait == WaitPolicy::kPass   ? passing_get(e, key, request, out.rows)
                                                      : locking_get(e, request, at, out);
    if (v != Verdict::kDone) return v;
  }
  return Verdict::kDone;
}

}  // namespace quorate::range
