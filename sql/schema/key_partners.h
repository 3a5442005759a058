// The tables at the other end of a table's foreign keys.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

struct KeyPartner {
  TablePtr table;
  bool is_child;
  std::string key;                // the constraint's name
  std::vector<ColumnId> columns;  // the key's, at this end
};

// A key to a partitioned table also refers to each of its partitions.
std::vector<KeyPartner> key_partners(const CatalogSnapshot& catalog, const TableDescriptor& table);

}  // namespace quorate::sql
