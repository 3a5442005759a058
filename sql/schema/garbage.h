// The rows of tables that were dropped, truncated or rewritten.
#pragma once

#include "sql/catalog/catalog_manager.h"

namespace quorate::sql {

// Removes them in pieces, where no transaction reads them any more; others wait for another call.
// Storage that a table names is never touched (safety: own-storage). Called in the background by one
// node at a time or by several: removal is idempotent.
runtime::Task<Status> remove_garbage(CatalogManager* manager);

// Logs the tables that share storage, with each other or with garbage.
runtime::Task<Status> warn_of_shared_storage(CatalogManager* manager);

}  // namespace quorate::sql
