// Everywhere else stored bytes are trusted to be of their column's type. Rows of another table, in
// shared storage, are not.
#pragma once

#include "values/types/type.h"

namespace quorate::sql {

// Whether functions of the type can take the value. Needs a TypeScope.
bool is_value_of(Oid type, const Datum& value);

}  // namespace quorate::sql
