#include "range/eval/evaluation.h"

#include <algorithm>

#include "base/conflicts.h"
#include "range/change_record_key.h"
#include "range/concurrency/written_keys.h"
#include "range/interleaving.h"
#include "runtime/fault_points.h"
#include "runtime/store_lock.h"

namespace quorate::range {

void RangeState::unlock(const TxnId& txn) {
  // The request of a cancelled statement may still be queued. Nobody would release its lock.
  if (locks.is_waiting(txn))
    locks.abort_waits(txn, aborted("the transaction released its locks while it waited for one"));
  locks.release_all(txn, false);
}

void RangeState::remove_ending(const TxnId& txn) {
  if (const auto it = std::ranges::find(ending, txn); it != ending.end()) ending.erase(it);
}

Verdict Evaluation::lock(BytesView key, LockMode mode, WaitPolicy policy, bool* skipped,
                         std::optional<RowHead> head) {
  *skipped = false;
  if (!txn.id) return fail(internal_error("only transactions take locks"));
  if (state.locks.try_lock(key, txn, mode, head)) return Verdict::kDone;
  // Losing a lock wakes its waiters, which only their own reactor may do.
  if (runtime::on_store_core() &&
      runtime::fires(context.env().faults, runtime::FaultPoint::kForgetLock)) {
    state.locks.lose(key);
    if (state.locks.try_lock(key, txn, mode, head)) return Verdict::kDone;
  }
  switch (policy) {
    case WaitPolicy::kBlock:
    case WaitPolicy::kPass:
    case WaitPolicy::kPeek:
      return block_on_lock(key, mode);
    case WaitPolicy::kSkipLocked:
      *skipped = true;
      return Verdict::kDone;
    case WaitPolicy::kNoWait:
      blocked.mode = mode;
      return fail_at(
          key, lock_not_available("row").with_detail("The row is in " + describe_key(key) + "."));
  }
  UNREACHABLE("wait policy");
}

Result<std::optional<Intent>> Evaluation::foreign_intent(BytesView key) {
  if (!look_for_intents()) return std::optional<Intent>();
  ASSIGN_OR_RETURN(std::optional<Intent> intent, load_intent(*view, key));
  if (intent && intent->txn == txn.id) intent.reset();
  return intent;
}

void Evaluation::write_version(BytesView key, const storage::Version& version) {
  if (version.deleted)
    writes.delete_version(key, version.ts);
  else
    writes.put_version(key, version.ts, version.value);
  context.written_keys().add(key, version.ts);
  if (!version.deleted) expire_if_change_record(key, version.ts);
}

// safety: record-expires
void Evaluation::expire_if_change_record(BytesView key, Timestamp ts) {
  if (!keys::is_change_record(key)) return;
  writes.delete_version(key, ts.next());
  context.written_keys().add(key, ts.next());
}

void Evaluation::remember_read(const KeySpan& span, Timestamp ts, ColumnSet columns) {
  if (span.empty()) return;
  const runtime::RangeHold hold(reads_mutex);
  if (is_point(span))
    state.reads.add(BytesView(span.start), ts, used_columns(columns), txn.id);
  else
    state.reads.add(span, ts, used_columns(columns), txn.id);
}

std::string describe_key(BytesView key) {
  TableId table;
  IndexId index;
  BytesView rest;
  const Bytes seen = keys::index_form(key);
  if (!keys::parse_table_key(seen, table, index, rest)) return "key " + escape_bytes(key);
  return "table " + table.to_string() + ", index " + index.to_string() + ", key " +
         escape_bytes(rest);
}

Status concurrent_update(BytesView key, bool deleted) {
  return serialization_failure(deleted ? ConflictKind::kDelete : ConflictKind::kUpdate)
      .with_detail("Another transaction changed a row in " + describe_key(key) + ".");
}

}  // namespace quorate::range
