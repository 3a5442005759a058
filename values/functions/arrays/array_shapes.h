// Arrays of several dimensions.
#pragma once

#include "values/types/array.h"

namespace quorate::sql {

// The number of elements of a new array. 54000 where it or a bound would be too large.
Result<size_t> checked_array_size(std::span<const ArrayDimension> dimensions);
// 54000 for more dimensions than an array can have.
Status check_array_rank(size_t dimensions);
// Of two arrays that are not empty; one may be an element of the other.
Result<Datum> concatenate_arrays(Array x, const Array& y);

}  // namespace quorate::sql
