#include "sql/eval/array_access.h"

#include <algorithm>

#include "values/types/opened_array.h"

namespace quorate::sql {

Datum array_element_at(const Datum& array, std::span<const int64_t> subscripts) {
  const ArrayDimensions dimensions = array_dimensions(array);
  if (dimensions.size() != subscripts.size()) return Datum::null();
  int64_t position = 0;
  for (size_t d = 0; d < subscripts.size(); ++d) {
    const int64_t at = subscripts[d] - dimensions[d].lower;
    if (at < 0 || at >= dimensions[d].length) return Datum::null();
    position = position * dimensions[d].length + at;
  }
  return array_element(array, static_cast<size_t>(position));
}

Datum array_slice_at(const Datum& array, std::span<const int64_t> bounds) {
  const ArrayDimensions dimensions = array_dimensions(array);
  const Oid element = array_element_type(array);
  Array out = Array::of(element, {});
  if (dimensions.empty() || bounds.size() > 2 * dimensions.size()) return out.to_datum();
  // Where each run of elements begins that differ only in their last subscript.
  std::vector<int64_t> runs{0};
  for (size_t d = 0; d < dimensions.size(); ++d) {
    const ArrayDimension& whole = dimensions[d];
    int64_t first = 0, last = whole.length - 1;
    if (2 * d < bounds.size()) {
      first = std::max(first, bounds[2 * d] - whole.lower);
      last = std::min(last, bounds[2 * d + 1] - whole.lower);
    }
    if (first > last) return Array::of(element, {}).to_datum();
    out.dimensions.push_back({static_cast<int32_t>(last - first + 1), 1});
    if (d + 1 == dimensions.size()) last = first;
    std::vector<int64_t> inner;
    for (int64_t outer : runs)
      for (int64_t i = first; i <= last; ++i) inner.push_back(outer * whole.length + i);
    runs = std::move(inner);
  }
  const Datum shared = runs.size() > 1 ? array.own() : array;  // which can be opened
  const auto length = static_cast<size_t>(out.dimensions.back().length);
  for (int64_t run : runs) array_elements(shared, static_cast<size_t>(run), length, &out.values);
  return out.to_datum();
}

}  // namespace quorate::sql
