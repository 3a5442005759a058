#include "sql/exec/row_locks.h"

#include "base/conflicts.h"
#include "base/mark.h"
#include "sql/catalog/attachment.h"
#include "sql/exec/operators/operator.h"

namespace quorate::sql {

txn::ReadOptions row_lock_options(const ExecContext& context, range::LockMode mode,
                                  range::WaitPolicy wait, range::ColumnSet free_slots) {
  txn::ReadOptions options;
  options.lock = mode;
  options.wait = wait;
  if (mode == range::LockMode::kNone) return options;
  if (context.txn->isolation() != txn::Isolation::kSerializable)
    options.scope = txn::LockScope::kPresent;
  options.free_slots = free_slots;
  return options;
}

txn::ReadOptions free_key_options(const RowCodec& codec) {
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  options.check = true;
  options.scope = txn::LockScope::kAbsent;
  options.stored = codec.stored_columns();
  options.columns = ~options.stored;        // only that the key exists
  options.free_slots = range::kAllColumns;  // also in a row above the snapshot
  return options;
}

// A row that may be written is locked so at once, or two such scans would deadlock.
range::LockMode scan_lock_mode(const ExecContext& context, const ScanNode& node) {
  const ScanLocks* locks = context.scan_locks;
  if (locks == nullptr || !locks->wanted || is_attached(*node.table) ||
      locks->rows_scanned > context.attempt.rows_written + ScanLocks::kUnwrittenRowsMax)
    return range::LockMode::kNone;
  MARK("sql: a long statement locks rows as it scans them");
  return node.with_version || locks->for_update ? range::LockMode::kNoKeyExclusive
                                                : range::LockMode::kShared;
}

runtime::Task<Result<range::RowSet>> get_or_wait(ExecContext* context, std::vector<Bytes> keys,
                                                 txn::ReadOptions options) {
  range::RowSet rows;
  if (keys.empty() || context->txn->try_get(keys, options, &rows)) co_return std::move(rows);
  co_return co_await context->txn->get(std::move(keys), options);
}

Status row_lock_error(Status error, const TableDescriptor& table, bool writes) {
  if (error.sqlstate() != sqlstate::kSerializationFailure)
    return Operator::of_relation(std::move(error), table);
  // At SERIALIZABLE, reads are proved here only because the row has a later version.
  const ConflictKind kind = conflict_of(error);
  if (kind != ConflictKind::kChangedRead && (writes || kind != ConflictKind::kDelete)) return error;
  return serialization_failure(ConflictKind::kUpdate).with_detail(error.fields().detail);
}

}  // namespace quorate::sql
