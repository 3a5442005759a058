// What ANALYZE has found, for pg_stats and pg_class.
#pragma once

#include "sql/statistics/statistics.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

StatisticsPtr statistics_of(const Source& source, const TableDescriptor& table);  // null: none
// Only the columns that the current role may select.
void fill_pg_stats(const Source& source, Rows* out);

}  // namespace quorate::sql::system
