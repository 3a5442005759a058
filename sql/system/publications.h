// Publications in the catalogs.
#pragma once

#include "sql/system/catalog_functions.h"

namespace quorate::sql::system {

inline constexpr Oid kPublicationClass = 6104, kPublishedTableClass = 6106,
                     kPublishedSchemaClass = 6237;

std::span<const SystemRelation> publication_tables();
std::span<const FunctionInfo> publication_functions();
// For pg_describe_object(), of any of the three classes. Empty: there is none.
std::string publication_in_words(const CatalogReader& r, Oid object);

}  // namespace quorate::sql::system
