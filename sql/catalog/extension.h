// An installed extension. Its functions are compiled in. Stored expressions name them with
// kExtensionPrefix, whatever the schema.
#pragma once

#include "sql/catalog/catalog.h"
#include "values/functions/library/extensions.h"

namespace quorate::sql {

struct ExtensionDescriptor : ObjectOf<ExtensionDescriptor, ObjectKind::kExtension> {
  std::string description(const std::string&) const override { return "extension " + name; }
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
  }
};

// The type of a ViewConstant that holds the qualified name of an extension's function.
inline constexpr Oid kExtensionCall = oid::kInternal;

ObjectPtr installed_extension(const CatalogSnapshot& catalog, Oid database, std::string_view name);
// The first of the extension's functions that a stored expression calls, or null.
const FunctionInfo* called_function(const ExtensionInfo& extension, std::string_view sql);
// A stored expression for a reader with this search path.
std::string with_extension_schemas(std::string_view sql, const CatalogSnapshot& catalog,
                                   Oid database, const std::vector<std::string>& path);

}  // namespace quorate::sql
