// The privileges on a built-in language in one database. The first GRANT or REVOKE stores it; until
// then everyone may use the language.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

inline constexpr Oid kPlpgsqlLanguage = 13703;

struct BuiltinLanguage {
  Oid oid;
  std::string_view name;
  bool trusted;
};
inline constexpr BuiltinLanguage kLanguages[] = {{12, "internal", false},
                                                 {13, "c", false},
                                                 {14, "sql", true},
                                                 {kPlpgsqlLanguage, "plpgsql", true}};

inline Result<BuiltinLanguage> language_named(std::string_view name) {
  for (const BuiltinLanguage& language : kLanguages)
    if (language.name == name) return language;
  return not_found(std::string("language \"").append(name) + "\" does not exist");
}

struct LanguageDescriptor : ObjectOf<LanguageDescriptor, ObjectKind::kLanguage> {
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
  }
};

// The oid of the language's descriptor, or 0.
inline Oid stored_language(const CatalogSnapshot& catalog, Oid database, std::string_view name) {
  const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kLanguage, database, name);
  return found.empty() ? 0 : found[0]->oid;
}

}  // namespace quorate::sql
