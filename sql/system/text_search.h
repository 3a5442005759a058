// The catalogs of text search.
#pragma once

#include "sql/catalog/text_search.h"
#include "sql/system/catalog_functions.h"

namespace quorate::sql::system {

inline constexpr Oid kDictionaryClass = 3600, kParserClass = 3601, kConfigurationClass = 3602,
                     kTemplateClass = 3764;

std::span<const SystemRelation> search_tables();
std::span<const FunctionInfo> search_functions();

inline SearchNames search_names(const CatalogView& view) {
  return {view.catalog(), view.database(), view.path()};
}
inline Oid search_class(const SearchDescriptor& d) {
  return d.definition.type() == oid::kRegconfig ? kConfigurationClass : kDictionaryClass;
}
// Every parser, template, dictionary and configuration of the database.
void visit_search_objects(
    const CatalogSnapshot& catalog, Oid database,
    const std::function<void(Oid object, Oid listed_in, const std::string& comment)>& visit);

}  // namespace quorate::sql::system
