#include "node/catalog_policies.h"

#include "sql/catalog/placed_spans.h"

namespace quorate::node {

range::PolicyMapPtr CatalogPolicies::now(const sql::CatalogManager* catalog) {
  const sql::CatalogPtr leased = catalog != nullptr ? catalog->snapshot() : nullptr;
  if (leased == nullptr) return nullptr;
  if (std::exchange(version_, leased->version()) != leased->version())
    policies_ = sql::policies_of(*leased);
  // It would keep an old version of the catalog in memory.
  if (owners_ && owners_->catalog().version() != version_) owners_.reset();
  return policies_;
}

range::KeyLead CatalogPolicies::lead_of(const sql::CatalogManager* catalog, BytesView key) {
  sql::CatalogPtr known = catalog != nullptr ? catalog->last_known() : nullptr;
  if (known == nullptr) return {};
  if (!owners_ || owners_->catalog().version() != known->version())
    owners_.emplace(std::move(known));
  return owners_->lead(key);
}

}  // namespace quorate::node
