// What the catalogs say of storage hints.
#pragma once

#include "sql/system/catalog_view.h"

namespace quorate::sql::system {

// text[]; null for none.
Datum parameter_array(const Parameters& parameters);
// pg_class.reloptions
Datum relation_options(const Relation& r);
// pg_class.relpersistence
char persistence_of(const CatalogSnapshot& catalog, const Relation& r);
// " WITH (fillfactor='70')", or empty.
std::string parameter_clause(const Parameters& parameters);

}  // namespace quorate::sql::system
