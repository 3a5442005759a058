// The built-in functions, types and values that releases 0.1 and 0.2 know. While a node of such a
// release may run, nothing else is stored (docs/dev/versions.md).
#pragma once

#include <span>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

bool release_1_has_type(Oid type);
bool release_1_has_function(Oid function);
bool release_2_has_function(Oid function);

// Fails for a long tid (values/types/extended/tid.h).
Status check_release_2_reads(const TableDescriptor& table, std::span<const Datum> row);

}  // namespace quorate::sql
