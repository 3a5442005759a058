// The policies that a node's catalog gives to the allocator and to upkeep. On the store's executor.
#pragma once

#include "range/policy_map.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::node {

class CatalogPolicies {
 public:
  // Null without a lease on the catalog: an old version might ask for too few replicas (safety:
  // policy-kept). `catalog` is null while the node starts.
  range::PolicyMapPtr now(const sql::CatalogManager* catalog);

 private:
  uint64_t version_ = 0;
  range::PolicyMapPtr policies_;
};

}  // namespace quorate::node
