// What a node's catalog tells the allocator and upkeep: the policies, and how keys begin. On the
// store's executor.
#pragma once

#include "range/policy_map.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/key_owners.h"

namespace quorate::node {

class CatalogPolicies {
 public:
  // Null without a lease on the catalog: an old version might ask for too few replicas (safety:
  // policy-kept). `catalog` is null while the node starts.
  range::PolicyMapPtr now(const sql::CatalogManager* catalog);
  range::KeyLead lead_of(const sql::CatalogManager* catalog, BytesView key);

 private:
  uint64_t version_ = 0;
  range::PolicyMapPtr policies_;
  std::optional<sql::KeyOwners> owners_;
};

}  // namespace quorate::node
