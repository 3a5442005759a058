#include "values/functions/arrays/array_shapes.h"

#include <algorithm>

#include "base/limits.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/types/compare.h"

namespace quorate::sql {
namespace {

Status array_too_large(size_t most) {
  return resource_exhausted(fmt::format("array size exceeds the maximum allowed ({})", most),
                            sqlstate::kProgramLimitExceeded);
}

}  // namespace

Status check_array_rank(size_t dimensions) {
  if (dimensions <= kArrayDimensionsMax) return {};
  return resource_exhausted(
      fmt::format("number of array dimensions ({}) exceeds the maximum allowed ({})", dimensions,
                  kArrayDimensionsMax),
      sqlstate::kProgramLimitExceeded);
}

Result<size_t> checked_array_size(std::span<const ArrayDimension> dimensions) {
  constexpr int64_t kOpenedMax = 1 << 23;  // each takes a Datum
  RETURN_IF_ERROR(check_array_rank(dimensions.size()));
  int64_t n = dimensions.empty() ? 0 : 1;
  for (const ArrayDimension& d : dimensions) {
    n *= d.length;
    if (d.length < 0 || n > kArrayElementsMax) return array_too_large(kArrayElementsMax);
    if (int64_t{d.lower} + d.length > INT32_MAX)
      return resource_exhausted(fmt::format("array lower bound is too large: {}", d.lower),
                                sqlstate::kProgramLimitExceeded);
  }
  if (n > kOpenedMax) return array_too_large(kOpenedMax);
  return static_cast<size_t>(n);
}

Result<Datum> concatenate_arrays(Array x, const Array& y) {
  const auto incompatible = [](std::string_view how) {
    return invalid_argument("cannot concatenate incompatible arrays",
                            sqlstate::kArraySubscriptError)
        .with_detail(
            fmt::format("Arrays {} dimensions are not compatible for concatenation.", how));
  };
  const size_t m = x.dimensions.size(), n = y.dimensions.size(), inner = std::max(m, n) - 1;
  if (inner > std::min(m, n)) return incompatible(fmt::format("of {} and {}", m, n));
  if (!std::ranges::equal(std::span(x.dimensions).last(inner), std::span(y.dimensions).last(inner)))
    return incompatible(m == n ? "with differing element" : "with differing");
  if (m < n) x.dimensions = y.dimensions;
  x.dimensions[0].length += m == n ? y.dimensions[0].length : 1;
  RETURN_IF_ERROR(checked_array_size(x.dimensions));
  x.values.insert(x.values.end(), y.values.begin(), y.values.end());
  return x.to_datum();
}

namespace {

using Args = std::span<const Datum>;

Result<Datum> array_dims(EvalContext&, Args a) {
  const Array v = Array::open(a[0]);
  Bytes out;
  for (const ArrayDimension& d : v.dimensions)
    out += fmt::format("[{}:{}]", d.lower, int64_t{d.lower} + d.length - 1);
  return out.empty() ? Datum::null() : Datum::of_bytes(out);
}

Result<Datum> array_fill(EvalContext& ctx, Args a) {
  const auto wrong = [](const char* detail) {
    return invalid_argument("wrong number of array subscripts", sqlstate::kArraySubscriptError)
        .with_detail(detail);
  };
  Array out;
  out.element = ctx.arg_types[0].oid;
  for (size_t i = 1; i < a.size(); ++i) {
    if (a[i].is_null())
      return invalid_argument("dimension array or low bound array cannot be null",
                              sqlstate::kNullValueNotAllowed);
    const Array given = Array::open(a[i]);
    if (given.dimensions.size() > 1) return wrong("Dimension array must be one dimensional.");
    count_work(given.values.size());
    if (std::ranges::any_of(given.values, &Datum::is_null))
      return invalid_argument("dimension values cannot be null", sqlstate::kNullValueNotAllowed);
    if (i == 1) out.dimensions.resize(given.values.size());
    if (given.values.size() != out.dimensions.size())
      return wrong("Low bound array has different size than dimensions array.");
    for (size_t d = 0; d < given.values.size(); ++d) {
      count_work(kByteWork);
      (i == 1 ? out.dimensions[d].length : out.dimensions[d].lower) =
          static_cast<int32_t>(given.values[d].as_int());
    }
  }
  ASSIGN_OR_RETURN(const size_t count, checked_array_size(out.dimensions));
  if (a[0].holds_bytes() && count * a[0].as_bytes().size() > limits::kClientMessageBytesMax)
    return array_too_large(limits::kClientMessageBytesMax);
  if (count == 0) out.dimensions.clear();
  out.values.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    count_work(kByteWork);
    out.values.push_back(a[0]);
  }
  return out.to_datum();
}

Result<Datum> trim_array(EvalContext&, Args a) {
  Array v = Array::open(a[0]);
  const int64_t length = v.dimensions.empty() ? 0 : v.dimensions[0].length, n = a[1].as_int();
  if (n < 0 || n > length)
    return invalid_argument(
        fmt::format("number of elements to trim must be between 0 and {}", length),
        sqlstate::kArraySubscriptError);
  if (n == length) return Array::of(v.element, {}).to_datum();
  v.values.resize(static_cast<size_t>(std::ssize(v.values) / length * (length - n)));
  v.dimensions[0].length = static_cast<int32_t>(length - n);
  for (ArrayDimension& d : v.dimensions) d.lower = 1;
  return v.to_datum();
}

Result<Datum> bucket_by_thresholds(EvalContext& ctx, Args a) {
  const Array v = Array::open(a[1]);
  if (v.dimensions.size() > 1)
    return invalid_argument("thresholds must be one-dimensional array",
                            sqlstate::kArraySubscriptError);
  if (std::ranges::any_of(v.values, &Datum::is_null))
    return invalid_argument("thresholds array must not contain NULLs",
                            sqlstate::kNullValueNotAllowed);
  if (compare_fn(v.element) == nullptr)
    return invalid_argument(
        "could not identify a comparison function for type " + format_type(v.element),
        sqlstate::kUndefinedFunction);
  ASSIGN_OR_RETURN(const Collation* order, ctx.order());
  const auto less = [&](const Datum& x, const Datum& y) {
    return compare(v.element, order, x, y) < 0;
  };
  return Datum::of_int(std::upper_bound(v.values.begin(), v.values.end(), a[0], less) -
                       v.values.begin());
}

constexpr FunctionInfo kArrayShapeFunctions[] = {
    // clang-format off
    {747, "array_dims", 25, {2277}, Volatility::kImmutable, true, array_dims, nullptr, 0, true},
    {1193, "array_fill", 2277, {2283, 1007}, Volatility::kImmutable, false, array_fill, nullptr, 0, true},
    {1286, "array_fill", 2277, {2283, 1007, 1007}, Volatility::kImmutable, false, array_fill, nullptr, 0, true},
    {6172, "trim_array", 2277, {2277, 23}, Volatility::kImmutable, true, trim_array, nullptr, 0, true},
    {3218, "width_bucket", 23, {5077, 5078}, Volatility::kImmutable, true, catching<bucket_by_thresholds>, nullptr, 0, true},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> array_shape_functions() { return kArrayShapeFunctions; }

}  // namespace quorate::sql
