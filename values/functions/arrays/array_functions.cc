// Functions of arrays.
#include <algorithm>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/arrays/array_shapes.h"
#include "values/functions/families.h"
#include "values/functions/large_call.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/opened_array.h"
#include "values/types/text/collation.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

// Of the array and the number that are the arguments.
std::optional<ArrayDimension> dimension(Args a) {
  const ArrayDimensions dimensions = array_dimensions(a[0]);
  const auto n = static_cast<size_t>(a[1].as_int() - 1);
  return n < dimensions.size() ? std::optional(dimensions[n]) : std::nullopt;
}

Result<Datum> array_length(EvalContext&, Args a) {
  const auto d = dimension(a);
  return d ? Datum::of_int(d->length) : Datum::null();
}
Result<Datum> array_lower(EvalContext&, Args a) {
  const auto d = dimension(a);
  return d ? Datum::of_int(d->lower) : Datum::null();
}
Result<Datum> array_upper(EvalContext&, Args a) {
  const auto d = dimension(a);
  return d ? Datum::of_int(int64_t{d->lower} + d->length - 1) : Datum::null();
}
Result<Datum> array_ndims(EvalContext&, Args a) {
  const auto n = std::ssize(array_dimensions(a[0]));
  return n == 0 ? Datum::null() : Datum::of_int(n);
}
Result<Datum> cardinality(EvalContext&, Args a) { return Datum::of_int(array_cardinality(a[0])); }

// For an array with at most one dimension.
Result<Datum> with_more_elements(const Datum& array, Args values) {
  ArrayDimensions dimensions = array_dimensions(array);
  dimensions.resize(1);
  dimensions[0].length += static_cast<int32_t>(values.size());
  RETURN_IF_ERROR(checked_array_size(dimensions));
  return array_with_more(array, values);
}

Result<Datum> array_append(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Array::of(element_type(ctx.result_type.oid), {a[1]}).to_datum();
  if (array_dimensions(a[0]).size() > 1)
    return invalid_argument("argument must be empty or one-dimensional array",
                            sqlstate::kDataException);
  return with_more_elements(a[0], a.subspan(1));
}
Result<Datum> array_prepend(EvalContext& ctx, Args a) {
  ArrayDimensions dimensions = a[1].is_null() ? ArrayDimensions() : array_dimensions(a[1]);
  if (dimensions.empty()) return Array::of(element_type(ctx.result_type.oid), {a[0]}).to_datum();
  if (dimensions.size() > 1)
    return invalid_argument("argument must be empty or one-dimensional array",
                            sqlstate::kDataException);
  ++dimensions[0].length;
  RETURN_IF_ERROR(checked_array_size(dimensions));
  return array_with_front(a[1], a.first(1), dimensions[0].lower);
}
Result<Datum> array_cat(EvalContext&, Args a) {
  if (a[0].is_null() || a[1].is_null()) return a[0].is_null() ? a[1] : a[0];
  const size_t rank = array_dimensions(a[0]).size();
  if (rank == 0) return a[1];
  const Array y = Array::open(a[1]);
  if (y.values.empty()) return a[0];
  if (rank == 1 && y.dimensions.size() == 1) return with_more_elements(a[0], y.values);
  return concatenate_arrays(Array::open(a[0]), y);
}

// An order of elements in which those are equal that the call's collation finds equal.
struct ElementOrder {
  Oid type;
  CompareFn by_type;
  const Collation* collation;
  int operator()(const Datum& a, const Datum& b) const {
    return collation == nullptr ? by_type(a, b) : compare(type, collation, a, b);
  }
};

Result<ElementOrder> order_of(const EvalContext& ctx, Oid element) {
  CompareFn fn = compare_fn(element);
  if (fn == nullptr) {
    return invalid_argument(
        "could not identify an equality operator for type " + format_type(element),
        sqlstate::kUndefinedFunction);
  }
  return ElementOrder{element, fn, equality_of_collation(ctx.collation)};
}

bool same(const ElementOrder& fn, const Datum& x, const Datum& y) {
  count_work(kItemWork + size_of(x));
  return x.is_null() || y.is_null() ? x.is_null() && y.is_null() : fn(x, y) == 0;
}

Result<Datum> array_position(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::null();
  Array v = Array::open(a[0]);
  if (v.dimensions.size() > 1)
    return unimplemented("searching for elements in multidimensional arrays");
  ASSIGN_OR_RETURN(const ElementOrder fn, order_of(ctx, v.element));
  if (v.values.empty()) return Datum::null();
  int64_t from = v.dimensions[0].lower;
  if (a.size() > 2) {
    if (a[2].is_null())
      return invalid_argument("initial position must not be null", sqlstate::kNullValueNotAllowed);
    from = a[2].as_int();
  }
  for (size_t i = 0; i < v.values.size(); ++i) {
    int64_t at = v.dimensions[0].lower + static_cast<int64_t>(i);
    if (at >= from && same(fn, v.values[i], a[1])) return Datum::of_int(at);
  }
  return Datum::null();
}
Result<Datum> array_positions(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::null();
  Array v = Array::open(a[0]);
  if (v.dimensions.size() > 1)
    return unimplemented("searching for elements in multidimensional arrays");
  ASSIGN_OR_RETURN(const ElementOrder fn, order_of(ctx, v.element));
  std::vector<Datum> found;
  for (size_t i = 0; i < v.values.size(); ++i) {
    if (same(fn, v.values[i], a[1]))
      found.push_back(Datum::of_int(v.dimensions[0].lower + static_cast<int64_t>(i)));
  }
  return Array::of(oid::kInt4, std::move(found)).to_datum();
}

Result<Datum> array_remove(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::null();
  Array v = Array::open(a[0]);
  if (v.dimensions.size() > 1)
    return unimplemented("removing elements from multidimensional arrays");
  ASSIGN_OR_RETURN(const ElementOrder fn, order_of(ctx, v.element));
  std::erase_if(v.values, [&](const Datum& e) { return same(fn, e, a[1]); });
  return Array::of(v.element, std::move(v.values), v.dimensions.empty() ? 1 : v.dimensions[0].lower)
      .to_datum();
}
Result<Datum> array_replace(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::null();
  Array v = Array::open(a[0]);
  ASSIGN_OR_RETURN(const ElementOrder fn, order_of(ctx, v.element));
  for (Datum& e : v.values) {
    if (same(fn, e, a[1])) e = a[2];
  }
  return v.to_datum();
}

// The elements of an array that are not null, to look for those of another.
class ElementSet {
 public:
  ElementSet(std::vector<Datum> values, ElementOrder fn, size_t searches)
      : values_(std::move(values)), fn_(fn), sorted_(std::min(values_.size(), searches) > kFew) {
    std::erase_if(values_, [](const Datum& v) { return v.is_null(); });
    if (sorted_) std::sort(values_.begin(), values_.end(), Less{fn});
  }
  bool has(const Datum& v) const {
    if (v.is_null()) return false;
    if (sorted_) return std::binary_search(values_.begin(), values_.end(), v, Less{fn_});
    return std::ranges::any_of(values_, [&](const Datum& own) { return same(fn_, v, own); });
  }

 private:
  static constexpr size_t kFew = 32;
  struct Less {
    ElementOrder fn;
    bool operator()(const Datum& a, const Datum& b) const {
      count_work(kItemWork + size_of(a));
      return fn(a, b) < 0;
    }
  };
  std::vector<Datum> values_;
  const ElementOrder fn_;
  const bool sorted_;
};

// Every element of `inner` is in `outer`; nulls are in nothing.
Result<bool> contains(const EvalContext& ctx, const Datum& outer, const Datum& inner) {
  Array x = Array::open(outer), y = Array::open(inner);
  ASSIGN_OR_RETURN(const ElementOrder fn, order_of(ctx, x.element));
  const ElementSet set(std::move(x.values), fn, y.values.size());
  return std::ranges::all_of(y.values, [&](const Datum& e) { return set.has(e); });
}
Result<Datum> array_contains(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(bool v, contains(ctx, a[0], a[1]));
  return Datum::of_bool(v);
}
Result<Datum> array_contained(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(bool v, contains(ctx, a[1], a[0]));
  return Datum::of_bool(v);
}
Result<Datum> array_overlap(EvalContext& ctx, Args a) {
  Array x = Array::open(a[0]), y = Array::open(a[1]);
  ASSIGN_OR_RETURN(const ElementOrder fn, order_of(ctx, x.element));
  const ElementSet set(std::move(x.values), fn, y.values.size());
  return Datum::of_bool(std::ranges::any_of(y.values, [&](const Datum& e) { return set.has(e); }));
}

Result<Datum> array_to_string(EvalContext& ctx, Args a) {
  if (a[0].is_null() || a[1].is_null()) return Datum::null();
  Array v = Array::open(a[0]);
  bool show_nulls = a.size() > 2 && !a[2].is_null();
  Bytes out, text;
  bool first = true;
  for (const Datum& e : v.values) {
    if (e.is_null() && !show_nulls) continue;
    if (!first) append_counted(a[1].as_bytes(), &out);
    first = false;
    if (e.is_null()) {
      append_counted(a[2].as_bytes(), &out);
    } else {
      text.clear();
      output_text(Type{v.element}, e, ctx.io, text);
      append_counted(text, &out);
    }
  }
  return Datum::of_bytes(out);
}

constexpr FunctionInfo kArrayFunctions[] = {
    // clang-format off
    {2176, "array_length", 23, {2277, 23}, Volatility::kImmutable, true, array_length, nullptr, 0, true},
    {2091, "array_lower", 23, {2277, 23}, Volatility::kImmutable, true, array_lower, nullptr, 0, true},
    {2092, "array_upper", 23, {2277, 23}, Volatility::kImmutable, true, array_upper, nullptr, 0, true},
    {748, "array_ndims", 23, {2277}, Volatility::kImmutable, true, array_ndims, nullptr, 0, true},
    {3179, "cardinality", 23, {2277}, Volatility::kImmutable, true, cardinality, nullptr, 0, true},
    {378, "array_append", 5078, {5078, 5077}, Volatility::kImmutable, false, array_append, nullptr, 0, true},
    {379, "array_prepend", 5078, {5077, 5078}, Volatility::kImmutable, false, array_prepend, nullptr, 0, true},
    {383, "array_cat", 5078, {5078, 5078}, Volatility::kImmutable, false, array_cat, nullptr, 0, true},
    {3277, "array_position", 23, {5078, 5077}, Volatility::kImmutable, false, array_position, nullptr, 0, true},
    {3278, "array_position", 23, {5078, 5077, 23}, Volatility::kImmutable, false, array_position, nullptr, 0, true},
    {3279, "array_positions", 1007, {5078, 5077}, Volatility::kImmutable, false, array_positions, nullptr, 0, true},
    {3167, "array_remove", 5078, {5078, 5077}, Volatility::kImmutable, false, array_remove, nullptr, 0, true},
    {3168, "array_replace", 5078, {5078, 5077, 5077}, Volatility::kImmutable, false, array_replace, nullptr, 0, true},
    {2748, "arraycontains", 16, {2277, 2277}, Volatility::kImmutable, true, array_contains, nullptr, 0, true},
    {2749, "arraycontained", 16, {2277, 2277}, Volatility::kImmutable, true, array_contained, nullptr, 0, true},
    {2747, "arrayoverlap", 16, {2277, 2277}, Volatility::kImmutable, true, array_overlap, nullptr, 0, true},
    {395, "array_to_string", 25, {2277, 25}, Volatility::kStable, true, array_to_string, nullptr, 0, true},
    {384, "array_to_string", 25, {2277, 25, 25}, Volatility::kStable, false, array_to_string, nullptr, 0, true},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> array_functions() { return kArrayFunctions; }

}  // namespace quorate::sql
