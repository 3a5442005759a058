// The index entries of a table's rows, and which of them a change concerns.
#pragma once

#include "sql/exec/execution.h"
#include "sql/exec/write/new_row.h"

namespace quorate::sql {

// By position in the row: whether the values are not stored alike.
using ChangedColumns = std::vector<bool>;

bool is_unchanged(const TableDescriptor& table, size_t column, const Datum& a, const Datum& b);
ChangedColumns changed_columns(const TableDescriptor& table, std::span<const Datum> old,
                               std::span<const Datum> row);
// Whether the change can alter the index's entry. A step of a schema change that removes entries and
// writes none wants the old one gone in any case.
bool concerns_index(const TableWrite& write, size_t index, const ChangedColumns& changed);
// Whether it concerns a secondary key that a foreign key could refer to.
bool changes_unique_key(const TableDescriptor& table, const ChangedColumns& changed);
// Whether an update of these columns may give a row another unique key, or another partition.
bool may_change_keys(const TableWrite& write, std::span<const uint32_t> assigned);

// The primary entry comes first, and has no value if it is to be removed. GIN indexes are left out.
// With `changed`, so are those that it does not concern. The memory of `*entries` is used again.
// `stored`, if given, is what the primary entry holds in place of `row`.
enum class EntriesFor : uint8_t { kWriting, kRemoval };
Status make_entries(ExecContext& context, const TableWrite& write, std::span<const Datum> row,
                    EntriesFor purpose, const ChangedColumns* changed,
                    std::vector<IndexEntry>* entries, std::span<const Datum> stored = {});
// The row of an update, with references for the large values that stay where they are. Empty: none does.
std::vector<Datum> with_kept_references(const TableWrite& write, std::span<const Datum> old,
                                        std::span<const Datum> row, const ChangedColumns& changed);

// The table itself, or its partition that has this key of any index.
const TableWrite& holder_of_key(const TableWrite& write, BytesView key);
// Whether ON CONFLICT is about the entry's index. No arbiters: it is about all.
bool is_arbiter(const TableWrite& write, const IndexEntry& entry,
                std::span<const uint32_t> arbiters);
// For pg_stat_user_indexes: ON CONFLICT has looked for the entry's key, or found it.
void count_arbiter(const ExecContext& context, const TableWrite& write, const IndexEntry& entry,
                   uint64_t scans, uint64_t rows);
// 23505.
Status unique_violation(const ExecContext& context, const TableWrite& write, size_t index,
                        BytesView key, BytesView value);

}  // namespace quorate::sql
