// What DDL says about PostgreSQL's storage. It is kept for the catalogs and for dumps, and changes
// nothing here, but for the parameter `interleave` (index_keys.h) and the replica identity
// (publication.h). Stored by the table, since format 5.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace quorate::sql {

using Parameters = std::vector<std::string>;  // each "name=value"

// CREATE STATISTICS. Like an index, it has the schema and the owner of its table.
struct StatisticsHint {
  uint32_t oid = 0;
  std::string name, comment;
  std::string kinds;  // pg_statistic_ext.stxkind
  int32_t target = -1;
  std::vector<uint32_t> columns;         // ids, sorted
  std::vector<std::string> expressions;  // they name no object of a user
  std::vector<uint32_t> columns_read;    // by either
  template <class A>
  void serialize(A& a) {
    a(oid, name, comment, kinds, target, columns, expressions, columns_read);
  }
};

struct TableHints {
  Parameters parameters;
  bool unlogged = false;
  uint8_t replica_identity = 'd';               // pg_class.relreplident
  std::vector<StatisticsHint> statistics = {};  // since format 7
  template <class A>
  void serialize(A& a) {
    a(parameters, unlogged, replica_identity);
  }
};

struct IndexHints {
  Parameters parameters;
  bool clustered = false, replica_identity = false;
  std::map<uint32_t, int32_t> statistics = {};  // targets of expressions, by attnum. Since format 8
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
