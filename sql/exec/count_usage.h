// How operators count for pg_stat_user_tables and its like (sql/statistics/usage.h).
#pragma once

#include "sql/exec/execution.h"
#include "sql/plan/nodes/scan.h"
#include "sql/statistics/usage.h"

namespace quorate::sql {

// Whether the node reads its table from the beginning.
inline bool is_sequential(const ScanNode& node) {
  const IndexRange& r = node.range;
  const auto* scan = node.get_if<TableScanNode>();
  return scan != nullptr && r.index == 0 && r.equal.empty() && !r.lower && !r.upper &&
         r.is_plain() && !scan->reverse;
}

// 0: none.
inline Oid index_read_by(const ScanNode& node) {
  return is_sequential(node) ? 0 : node.table->indexes[node.range.index].oid;
}

inline void count_read(const ExecContext& context, const TableDescriptor& table, Oid index,
                       uint64_t scans, uint64_t rows) {
  if (context.usage != nullptr) context.usage->count_read(table, index, scans, rows);
}

// One scan for each key. `index`: its position.
inline void count_lookups(const ExecContext& context, const TableDescriptor& table, size_t index,
                          const range::RowSet& found) {
  uint64_t rows = 0;
  for (size_t i = 0; i < found.size(); ++i) rows += found.present(i) ? 1 : 0;
  count_read(context, table, table.indexes[index].oid, found.size(), rows);
}

inline void count_write(const ExecContext& context, const TableDescriptor& table, Use use) {
  if (context.usage != nullptr) context.usage->count_write(table, use);
}

// `key` and `value` are the new row's primary entry.
inline void count_insert(ExecContext& context, const TablePtr& table, BytesView key,
                         BytesView value) {
  constexpr uint64_t kRowsBeforeLoad = 32;
  count_write(context, *table, Use::kInserted);
  if (++context.attempt.rows_inserted > kRowsBeforeLoad && context.effects != nullptr)
    context.effects->note_loaded_row(table, key, value);
}

}  // namespace quorate::sql
