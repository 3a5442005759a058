// A row of a child table or of a partition can be used as a row of any table above it.
#pragma once

#include "values/types/cast.h"

namespace quorate::sql {

// The CastFn between the two row types. It matches the fields by name.
Result<Datum> row_of_ancestor(const IoContext& io, Type from, Type to, bool, const Datum& v);

}  // namespace quorate::sql
