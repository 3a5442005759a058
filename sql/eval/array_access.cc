#include "sql/eval/array_access.h"

#include <algorithm>

#include "values/types/array.h"

namespace quorate::sql {

Datum array_element_at(const Datum& array, std::span<const int64_t> subscripts) {
  const Array from = Array::open(array);
  if (from.dimensions.size() != subscripts.size()) return Datum::null();
  int64_t position = 0;
  for (size_t d = 0; d < subscripts.size(); ++d) {
    const int64_t at = subscripts[d] - from.dimensions[d].lower;
    if (at < 0 || at >= from.dimensions[d].length) return Datum::null();
    position = position * from.dimensions[d].length + at;
  }
  return from.values[static_cast<size_t>(position)].own();
}

Datum array_slice_at(const Datum& array, std::span<const int64_t> bounds) {
  const Array from = Array::open(array);
  Array out = Array::of(from.element, {});
  if (bounds.size() > 2 * from.dimensions.size()) return out.to_datum();
  std::vector<int64_t> positions{0};
  for (size_t d = 0; d < from.dimensions.size(); ++d) {
    const ArrayDimension& whole = from.dimensions[d];
    int64_t first = 0, last = whole.length - 1;
    if (2 * d < bounds.size()) {
      first = std::max(first, bounds[2 * d] - whole.lower);
      last = std::min(last, bounds[2 * d + 1] - whole.lower);
    }
    if (first > last) return Array::of(from.element, {}).to_datum();
    out.dimensions.push_back({static_cast<int32_t>(last - first + 1), 1});
    std::vector<int64_t> inner;
    for (int64_t outer : positions)
      for (int64_t i = first; i <= last; ++i) inner.push_back(outer * whole.length + i);
    positions = std::move(inner);
  }
  for (int64_t at : positions) out.values.push_back(from.values[static_cast<size_t>(at)]);
  return out.to_datum();
}

}  // namespace quorate::sql
