// pg_stat_reset() and the pg_stat_get_ functions (sql/statistics/usage.h).
#pragma once

#include "sql/context/node_context.h"

namespace quorate::sql {

// `what` is kVacuums, kAnalyzes or kAutoAnalyzes. After the last two, the nodes that answer within a
// second count the changes of these tables anew. The tables are of one database.
runtime::Task<void> count_maintenance(NodeContext* node, std::vector<TablePtr> tables, Use what,
                                      runtime::CancelToken cancel);

}  // namespace quorate::sql
