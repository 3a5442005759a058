// CREATE, ALTER and DROP of text search configurations and dictionaries.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// Checks the current role's rights too.
Status change_text_search(CatalogWriter& w, DdlContext& c, const SearchStatement& s);

}  // namespace quorate::sql
