// Compares stored expressions, of which one may be in normal form and the other from deparse(), as
// releases 0.1 and 0.2 stored them. False means "not proved".
#pragma once

#include "sql/analyze/normal/subject.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql::normal {

// Either may be empty.
bool same_stored(const std::string& a, const std::string& b, const TableDescriptor& table,
                 const CatalogPtr& catalog);
// Whether the normal form `a` may be stored for `b`: it can be read, names the same routines, and
// lets an index serve the same queries.
bool can_replace(const std::string& a, const std::string& b, const CatalogPtr& catalog,
                 const Subject& subject);

}  // namespace quorate::sql::normal
