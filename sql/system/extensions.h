// Extensions in the system catalogs.
#pragma once

#include "sql/catalog/extension.h"
#include "sql/system/catalog_view.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

inline constexpr Oid kExtensionClass = 3079;

struct InstalledExtension {
  const ExtensionInfo* info;
  Oid oid, schema, owner;
  std::string comment;
};
std::vector<InstalledExtension> installed_extensions(const CatalogSnapshot& catalog, Oid database);

inline ExtensionPath extension_path(const CatalogView& view) {
  return {view.catalog(), view.database(), view.path()};
}

void fill_available_extensions(const Source& s, Rows* out);
void fill_extension_versions(const Source& s, Rows* out);

}  // namespace quorate::sql::system
