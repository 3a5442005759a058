// Constraint exclusion: a query on an inheritance parent skips the tables whose CHECK constraints
// contradict its conditions. Like partition pruning it happens again when a scan starts, so it also
// works with parameters.
//
// It uses a PartitionFilter whose conditions are on the columns of the family. Those of the query
// are listed under kQueryConditions, and those of a table's checks under the table's OID.
#pragma once

#include "sql/plan/partition_tree.h"

namespace quorate::sql {

inline constexpr Oid kQueryConditions = 0;

// As PartitionFilter::leaves().
std::vector<uint32_t> leaves_allowed_by_checks(const PartitionFilter& filter,
                                               const PartitionTree& tree, const Frame* frame);

}  // namespace quorate::sql
