// CREATE, ALTER and DROP COLLATION, and ALTER DATABASE ... REFRESH COLLATION VERSION.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// Checks the current role's rights too.
Status change_collation(CatalogWriter& w, DdlContext& c, const CollationStatement& s);

// Fails if the collation with this stored name has been dropped. The name may be empty.
Status check_collation_usable(CatalogWriter& w, const std::string& stored_name);

}  // namespace quorate::sql
