// Carries notices of new catalog versions between nodes (sql/catalog/lease_holders.h).
#pragma once

#include "node/kv_node.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::node {

// `catalog` has started, and lives until the node's calls are stopped.
void serve_catalog_notices(KvNode* node, sql::CatalogManager* catalog);

}  // namespace quorate::node
