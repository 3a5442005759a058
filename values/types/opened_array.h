// An array whose elements are found, replaced and appended in constant time.
//
// Values never change, so a change makes a new OpenedArray. That takes over the memory of the old one,
// which keeps only a note of the difference, and copies its elements back if it is ever read again. In
// `a[i] := x` or `a := a || x` it never is. So no caller needs to know who else has the array.
#pragma once

#include <span>

#include "values/types/array.h"

namespace quorate::sql {

// These read only the beginning of an array that is not null.
ArrayDimensions array_dimensions(const Datum& array);
Oid array_element_type(const Datum& array);

// Positions count from 0, with the last dimension's index running fastest. The result is no view.
Datum array_element(const Datum& array, size_t position);
// The elements at so many consecutive positions, which the array has, are added to `*out`.
void array_elements(const Datum& array, size_t first, size_t count, std::vector<Datum>* out);
Datum array_with_element(const Datum& array, size_t position, const Datum& value);
// For an array with at most one dimension.
Datum array_with_more(const Datum& array, std::span<const Datum> values);
// For one with exactly one. Adds the values before its first element, and gives it this lower bound.
Datum array_with_front(const Datum& array, std::span<const Datum> values, int32_t lower);

}  // namespace quorate::sql
