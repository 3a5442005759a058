// Finds the table and the index that a key belongs to.
#pragma once

#include <map>

#include "range/key_lead.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

class KeyOwners {
 public:
  struct Owner {
    TablePtr table;
    const IndexDescriptor* index = nullptr;  // null: the key is of no known index
    Bytes values;                            // what follows the index in the key
  };

  explicit KeyOwners(CatalogPtr catalog) : catalog_(std::move(catalog)) {}

  const CatalogSnapshot& catalog() const { return *catalog_; }
  Owner owner(BytesView key) const;
  // Of a key that is not interleaved.
  range::KeyLead lead(BytesView key) const;

 private:
  TablePtr table_stored_as(TableId id) const;

  CatalogPtr catalog_;
  mutable std::map<TableId, TablePtr> all_tables_;  // filled at the first need
};

}  // namespace quorate::sql
