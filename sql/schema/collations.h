// CREATE, ALTER and DROP COLLATION, and ALTER DATABASE ... REFRESH COLLATION VERSION.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// Checks the current role's rights too.
Status change_collation(CatalogWriter& w, DdlContext& c, const CollationStatement& s);

// Fails unless every node knows the collation with this stored name, which may be empty.
Status check_collation_usable(CatalogWriter& w, const std::string& stored_name);

}  // namespace quorate::sql
