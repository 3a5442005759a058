// Collations in the catalog: those of CREATE COLLATION, of a database, and of types and columns.
//
// A descriptor refers to a collation by its stored name. That is the name of a built-in collation,
// or "pg_collation_" and the OID for any other, so a rename changes no descriptor. Stored
// expressions use the same names after COLLATE. Expressions and plans have ids instead
// (values/types/text/collation.h).
#pragma once

#include <map>

#include "sql/catalog/catalog.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

struct CollationDescriptor : ObjectOf<CollationDescriptor, ObjectKind::kCollation> {
  CollationRules rules;
  std::string version;  // as last recorded; empty: none

  std::string description(const std::string& shown) const override { return "collation " + shown; }
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(rules, version);
  }
};
using CollationPtr = std::shared_ptr<const CollationDescriptor>;

std::vector<CollationPtr> collations_in(const CatalogSnapshot& catalog, Oid database);

inline constexpr std::string_view kStoredCollationPrefix = "pg_collation_";

std::string stored_collation_name(Oid id);
// The OID in a stored name. 0 for a built-in collation.
Oid stored_collation(std::string_view name);
// The stored names of collations that are not built in, as views into a stored expression.
std::vector<std::string_view> stored_collation_names(std::string_view stored_sql);

// The OID for a stored name, also of a built-in collation. 0 if the name is empty.
Oid collation_oid(std::string_view stored_name);

// What the default collation of a database goes by.
CollationRules default_rules(const DatabaseDescriptor& database);

// The ids of collations as one database sees them. Without a catalog only built-in ones are known.
class Collations {
 public:
  Collations(const CatalogSnapshot* catalog, Oid database);
  // Of the table's database.
  Collations(const CatalogSnapshot* catalog, const TableDescriptor& table);

  const CatalogSnapshot* catalog() const { return catalog_; }
  Oid database_default() const { return default_; }
  bool ascii_letters() const { return ascii_letters_; }  // LC_CTYPE is C

  // These give 0 where there is none.
  Oid of_oid(Oid oid) const;
  Oid of_name(std::string_view stored_name) const;
  // For a composite type, or an array of one, that of a row (see row_collation()).
  Oid of_type(Oid type) const;
  Oid of_column(Oid type, std::string_view stored_name) const;
  Oid of_column(const ColumnDescriptor& c) const { return of_column(c.type.oid, c.collation); }
  // The id that values of this type are compared by. It differs only for citext.
  Oid for_type(Oid id, Oid type) const;
  // What a column of this type stores for a collation: nothing if it is that of the type.
  std::string stored_for(Oid id, Oid type) const;

 private:
  const CatalogSnapshot* catalog_;
  CollationId default_ = kDefaultCollation;
  bool ascii_letters_ = false;
  mutable std::map<Oid, CollationId> of_composites_;
};

// Whether it is a row type, or an array of one.
bool holds_rows(Oid type);
inline bool is_collatable(Oid type) {
  const TypeInfo* info = find_type(type);
  return info != nullptr && info->collation != 0;
}

// Where the names of collations are looked up.
struct CollationNames {
  const CatalogSnapshot& catalog;
  Oid database;
  const std::vector<std::string>& path;

  // These give an OID, and 0 if there is none. An empty schema means the search path.
  Oid in_schema(Oid schema, std::string_view name) const;
  Oid find(std::string_view schema, std::string_view name) const;
  // Quoted, and qualified where the search path does not find it. Empty if there is none.
  std::string shown(Oid oid) const;
  // Replaces the stored names in a stored expression.
  std::string shown_in(std::string_view stored_sql) const;
};

// The warning if ICU is no longer what a collation, or a database's default, was created with.
std::optional<Status> version_mismatch(const CollationDescriptor& collation);
std::optional<Status> version_mismatch(const DatabaseDescriptor& database);

// 42704.
Status no_such_collation(std::string_view written_name);
// Without schema and quotes, as messages have it.
std::string collation_name(const CatalogSnapshot* catalog, Oid id);

}  // namespace quorate::sql
