// What all statements that lock rows have in common.
#pragma once

#include "sql/exec/execution.h"
#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

// For the rows that a statement names or has found. At SERIALIZABLE a key without a row is locked too:
// who inserts it would otherwise make this transaction fail.
txn::ReadOptions row_lock_options(const ExecContext& context, range::LockMode mode,
                                  range::WaitPolicy wait, range::ColumnSet free_slots = 0);

// For the unique keys of new rows: locks those that are free.
txn::ReadOptions free_key_options(const RowCodec& codec);

// See ScanLocks. Rows that are looked up by key count as scanned.
range::LockMode scan_lock_mode(const ExecContext& context, const ScanNode& node);
inline void count_scanned(ExecContext& context, uint64_t rows) {
  context.attempt.rows_scanned += rows;
  if (context.scan_locks != nullptr) context.scan_locks->rows_scanned += rows;
}

// A get that may wait for another transaction. The client first gets the notices so far.
runtime::Task<Result<range::RowSet>> get_or_wait(ExecContext* context, std::vector<Bytes> keys,
                                                 txn::ReadOptions options);

// PostgreSQL's words for the failure of a row lock. Only a write tells a delete from an update.
Status row_lock_error(Status error, const TableDescriptor& table, bool writes);

}  // namespace quorate::sql
