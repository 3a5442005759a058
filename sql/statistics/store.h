// Statistics as rows of a reserved table, beside the catalog and not part of its versions.
//
//   table 12   key: table id, time taken   value: TableStatistics
//
// Every writer adds a row of its own, so writers never conflict. A table's last row counts.
#pragma once

#include "sql/catalog/catalog_manager.h"
#include "sql/statistics/statistics.h"

namespace quorate::sql::statistics_store {

Status add(txn::Transaction* txn, const TableStatistics& statistics);
// Stores them by a transaction of their own, and puts them into the cache.
runtime::Task<Status> publish(txn::Client* client, StatisticsCache* cache, StatisticsPtr statistics,
                              runtime::CancelToken cancel);
// Reads one row into the cache, if it is there.
runtime::Task<Status> load(txn::Client* client, StatisticsCache* cache, TableId table,
                           Timestamp taken);
// Reads what is later than the cache's.
runtime::Task<Status> refresh(txn::Client* client, StatisticsCache* cache);
// Removes replaced rows, and those of tables that are gone.
runtime::Task<Status> remove_obsolete(CatalogManager* catalog, StatisticsCache* cache);

}  // namespace quorate::sql::statistics_store
