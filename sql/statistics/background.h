// A node's two endless tasks for statistics.
#pragma once

#include <functional>

#include "sql/catalog/catalog_manager.h"
#include "sql/statistics/row_sample.h"

namespace quorate::sql {

// Keeps the cache up to date with what any node has stored.
runtime::Task<void> follow_statistics(txn::Client* client, StatisticsCache* cache);

using OnAnalyzed = std::function<runtime::Task<void>(TablePtr)>;
using ExpressionsOf = std::vector<SampledExpression> (*)(const TablePtr&, const CatalogPtr&);

// Analyzes the tables whose first range this node leads, when their size has changed much or their
// statistics are old. `stored_rows` estimates a table's rows on this node.
runtime::Task<void> renew_statistics(CatalogManager* catalog, StatisticsCache* cache,
                                     std::function<double(const TableDescriptor&)> stored_rows,
                                     ExpressionsOf expressions_of, OnAnalyzed analyzed);

}  // namespace quorate::sql
