// Tablespaces: named policies of placement (range/policy.h). They belong to the cluster.
// The built-in ones are stored only once they are changed.
#pragma once

#include "range/policy.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

inline constexpr Oid kDefaultTablespace = 1663, kGlobalTablespace = 1664;

struct TablespaceDescriptor : ObjectOf<TablespaceDescriptor, ObjectKind::kTablespace> {
  Parameters options;
  // An error only for options that could not be stored.
  Result<range::Policy> read_options() const;
  range::Policy policy() const;
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(options);
  }
};
using TablespacePtr = std::shared_ptr<const TablespaceDescriptor>;

// Null if there is none.
TablespacePtr find_tablespace(const CatalogSnapshot& catalog, Oid oid);
// 42704 if there is none.
Result<TablespacePtr> tablespace_named(const CatalogSnapshot& catalog, std::string_view name);
std::vector<TablespacePtr> all_tablespaces(const CatalogSnapshot& catalog);
bool has_stored_tablespace(const CatalogSnapshot& catalog);

// The one that counts; never 0.
Oid tablespace_of_database(const CatalogSnapshot& catalog, Oid database);
Oid tablespace_of(const CatalogSnapshot& catalog, const TableDescriptor& table);

// An index whose entries lie among the table's rows has no tablespace of its own. 0A000 if it names
// another than the table's.
Status settle_index_tablespaces(const CatalogSnapshot& catalog, TableDescriptor* table);
// 42P16 if a table of its interleaved group and database is in another tablespace.
Status check_group_tablespace(const CatalogSnapshot& catalog, const TableDescriptor& table);

}  // namespace quorate::sql
