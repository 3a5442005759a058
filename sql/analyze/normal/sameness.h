// Compares stored expressions, of which one may be in normal form and the other from deparse(), as
// releases 0.1 and 0.2 stored them. False means "not proved".
#pragma once

#include "sql/analyze/normal/subject.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql::normal {

// Either may be empty.
bool same_stored(const std::string& a, const std::string& b, const TableDescriptor& table,
                 const CatalogPtr& catalog);
// Of the two forms of one expression: both can be read and name the same routines, and an index
// serves the same queries with either.
bool can_replace(const std::string& a, const std::string& b, const CatalogPtr& catalog,
                 const Subject& subject);

}  // namespace quorate::sql::normal
