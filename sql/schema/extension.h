// Installs and drops extensions.
#pragma once

#include "sql/schema/dependencies.h"

namespace quorate::sql {

Status change_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s);
std::vector<ObjectPtr> extensions_in(const CatalogSnapshot& catalog, Oid schema);

}  // namespace quorate::sql
