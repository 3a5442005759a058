// CREATE, ALTER and DROP of text search configurations and dictionaries.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// Checks the current role's rights too.
Status change_text_search(CatalogWriter& w, DdlContext& c, const SearchStatement& s);
// Those that lose a part by DROP ... CASCADE.
std::vector<Oid> tables_of_search_change(const CatalogData& data, const DdlContext& c,
                                         const SearchStatement& s);

}  // namespace quorate::sql
