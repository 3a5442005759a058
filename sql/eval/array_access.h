// Subscripts and slices of arrays.
#pragma once

#include <span>

#include "values/types/datum.h"

namespace quorate::sql {

// Null outside the array, or where there is not one subscript for each dimension.
Datum array_element_at(const Datum& array, std::span<const int64_t> subscripts);
// `bounds`: lower and upper for the first dimensions. They are cut to the array's own.
Datum array_slice_at(const Datum& array, std::span<const int64_t> bounds);

}  // namespace quorate::sql
