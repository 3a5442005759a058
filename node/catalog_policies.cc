#include "node/catalog_policies.h"

#include "sql/catalog/placed_spans.h"

namespace quorate::node {

range::PolicyMapPtr CatalogPolicies::now(const sql::CatalogManager* catalog) {
  const sql::CatalogPtr leased = catalog != nullptr ? catalog->snapshot() : nullptr;
  if (leased == nullptr) return nullptr;
  if (std::exchange(version_, leased->version()) != leased->version())
    policies_ = sql::policies_of(*leased);
  return policies_;
}

}  // namespace quorate::node
