// What DDL says about PostgreSQL's storage. It is kept for the catalogs and for dumps, and changes
// nothing here, but for the parameter `interleave` (sql/catalog/index_keys.h). Stored by the table,
// since format 5.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::sql {

using Parameters = std::vector<std::string>;  // each "name=value"

struct TableHints {
  Parameters parameters;
  bool unlogged = false;
  uint8_t replica_identity = 'd';  // pg_class.relreplident
  template <class A>
  void serialize(A& a) {
    a(parameters, unlogged, replica_identity);
  }
};

struct IndexHints {
  Parameters parameters;
  bool clustered = false, replica_identity = false;
  template <class A>
  void serialize(A& a) {
    a(parameters, clustered, replica_identity);
  }
};

struct ColumnHints {
  Parameters parameters;
  int32_t statistics = -1;
  uint8_t storage = 0;  // pg_attribute.attstorage; 0: the type's
  template <class A>
  void serialize(A& a) {
    a(parameters, statistics, storage);
  }
};

}  // namespace quorate::sql
