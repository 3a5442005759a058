// pg_collation, and the functions that tell about collations.
#pragma once

#include "sql/catalog/collation.h"
#include "sql/system/catalog_functions.h"

namespace quorate::sql::system {

inline constexpr Oid kCollationClass = 3456;

void fill_collation(const Source& s, Rows* out);
std::span<const FunctionInfo> collation_functions();

// The OID of the collation of a column with that type and stored name of a collation. 0: none.
Oid collation_of(const CatalogSnapshot& catalog, Oid type, std::string_view declared = {});
// Its schema and its name.
std::pair<Oid, std::string> name_of_collation(const CatalogSnapshot& catalog, Oid oid);

inline CollationNames collation_names(const CatalogView& view) {
  return {view.catalog(), view.database(), view.path()};
}

}  // namespace quorate::sql::system
