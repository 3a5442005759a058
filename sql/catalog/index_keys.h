// Where an index's entries lie in the key space.
//
// A table WITH (interleave = 'group') shares ranges with the other tables of that group
// (range/interleaving.h). Its primary index is interleaved, and so is each B-tree index that begins
// with the same column, ascending. Frozen: stored rows depend on this rule.
#pragma once

#include "base/status.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

inline constexpr std::string_view kInterleaveParameter = "interleave";

std::string_view interleave_name(const TableDescriptor& table);  // empty: none
// Zero: its rows are not interleaved, which they can't be without a primary key.
uint32_t interleave_group(const TableDescriptor& table);
Status check_interleave(const TableDescriptor& table);

// Ids that no index has. Only tombstones lie under them (sql/exec/write/moved_rows.h).
inline constexpr IndexId kNewKeyMarkers{0}, kOtherPartitionMarkers{0xffff};
// Nor has this one (large_value.h), or the one after it (range/change_record_key.h).
inline constexpr IndexId kLargeValuePieces{0xfffd};
// The key of an index entry, with another index id.
Bytes in_other_index(BytesView key, IndexId index);

// What all keys of the index begin with.
Bytes index_prefix(const TableDescriptor& table, const IndexDescriptor& index);
inline Bytes primary_prefix(const TableDescriptor& table) {
  return index_prefix(table, table.indexes[0]);
}

}  // namespace quorate::sql
