// Text search configurations and dictionaries in a database: those of users, of extensions, and the
// built-in ones. A `type` is regconfig or regdictionary.
#pragma once

#include "sql/catalog/catalog.h"
#include "values/search/definition.h"

namespace quorate::sql {

struct SearchDescriptor : ObjectOf<SearchDescriptor, ObjectKind::kTextSearch> {
  search::Definition definition;

  std::string noun() const { return search::noun_of(definition.type()); }
  std::string description(const std::string& shown) const override { return noun() + " " + shown; }
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(definition);
  }
};
using SearchPtr = std::shared_ptr<const SearchDescriptor>;

// The rest makes up descriptors for what is compiled in.
std::vector<SearchPtr> search_objects(const CatalogSnapshot& catalog, Oid database);

struct SearchNames {
  const CatalogSnapshot& catalog;
  Oid database;
  const std::vector<std::string>& path;

  // Null if there is none.
  SearchPtr by_oid(Oid type, Oid object) const;
  SearchPtr in_schema(Oid type, Oid schema, std::string_view name) const;
  // An empty schema means the search path. 42704, or 3F000 for the schema.
  Result<SearchPtr> find(Oid type, const std::string& schema, const std::string& name) const;
  bool is_visible(const SearchDescriptor& d) const;
  std::string qualified(const SearchDescriptor& d) const;
  // As a value of the type shows it. Empty if there is none.
  std::string shown(Oid type, Oid object) const;
};

// One of the four types of text search, or an array of one.
bool is_search_type(Oid type);
// Whether a column's type or a trigger's function is of text search, which release 0.2 lacks.
bool uses_text_search(const TableDescriptor& table);

}  // namespace quorate::sql
