// Which keys are in which tablespace. It follows from the descriptors, and is not stored.
#pragma once

#include "range/policy_map.h"
#include "sql/catalog/tablespace.h"

namespace quorate::sql {

// A table with the indexes that follow it, or an index that has a tablespace of its own.
struct PlacedPart {
  const IndexDescriptor* index = nullptr;
  Oid tablespace = 0;
  std::vector<KeySpan> spans;
};
// None for a relation without storage.
std::vector<PlacedPart> placed_parts(const CatalogSnapshot& catalog, const TableDescriptor& table);

range::PolicyMapPtr policies_of(const CatalogSnapshot& catalog);

}  // namespace quorate::sql
