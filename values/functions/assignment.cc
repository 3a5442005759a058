// Assignment to subscripts of arrays, shapes and jsonb, and to fields.
#include <algorithm>
#include <bit>

#include "fmt/format.h"
#include "values/functions/arrays/array_shapes.h"
#include "values/functions/special_calls.h"
#include "values/types/extension_type.h"
#include "values/types/json/json.h"
#include "values/types/opened_array.h"
#include "values/types/record.h"
#include "values/types/text_io.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

Status subscript_error(const char* message) {
  return invalid_argument(message, sqlstate::kArraySubscriptError);
}

int64_t upper_of(const ArrayDimension& d) { return int64_t{d.lower} + d.length - 1; }
ArrayDimension dimension_between(int64_t lower, int64_t upper) {
  return {static_cast<int32_t>(std::min<int64_t>(upper - lower + 1, INT32_MAX)),
          static_cast<int32_t>(lower)};
}

// The part of the array that the subscripts name.
Result<std::vector<ArrayDimension>> assigned_region(const Array& v, Args subscripts, bool slice) {
  const size_t width = slice ? 2 : 1, n = subscripts.size() / width;
  std::vector<ArrayDimension> out = v.dimensions;
  if (out.empty()) out.resize(n);
  if (slice ? n > out.size() : n != out.size())
    return subscript_error("wrong number of array subscripts");
  for (size_t i = 0; i < n; ++i) {
    int64_t lower = subscripts[i * width].as_int(),
            upper = subscripts[i * width + width - 1].as_int();
    if (slice && (lower == INT32_MIN || upper == INT32_MAX)) {
      if (v.values.empty())
        return subscript_error("array slice subscript must provide both boundaries")
            .with_detail(
                "When assigning to a slice of an empty array value, slice boundaries must be fully "
                "specified.");
      if (lower == INT32_MIN) lower = out[i].lower;
      if (upper == INT32_MAX) upper = upper_of(out[i]);
    }
    if (lower > upper) return subscript_error("upper bound cannot be less than lower bound");
    if (v.dimensions.size() > 1 && (lower < out[i].lower || upper > upper_of(out[i])))
      return subscript_error("array subscript out of range");
    out[i] = dimension_between(lower, upper);
  }
  return out;
}

// A number of a point or line, or a point of a box or lseg, from 0 on. A null changes nothing.
Result<Datum> assign_in_shape(const Datum& shape, Args subscripts, const Datum& value) {
  if (shape.is_null() || value.is_null()) return shape;
  if (subscripts.size() != 1) return subscript_error("wrong number of array subscripts");
  const Bytes part = value.holds_bytes()
                         ? Bytes(value.as_bytes())
                         : big_endian(std::bit_cast<uint64_t>(value.as_double()), sizeof(double));
  Bytes out(shape.as_bytes());
  const auto at = static_cast<size_t>(subscripts[0].as_int());
  if (at >= out.size() / part.size()) return subscript_error("array subscript out of range");
  out.replace(at * part.size(), part.size(), part);
  return Datum::of_bytes(out).own();
}

// Replaces an element, or adds one at either end. Nothing if the subscripts ask for anything else.
std::optional<Datum> assign_in_place(const Datum& array, Args subscripts, const Datum& value) {
  ArrayDimensions dimensions = array_dimensions(array);
  if (dimensions.size() != subscripts.size()) return std::nullopt;
  if (const int64_t at = subscripts[0].as_int();
      dimensions.size() == 1 && (at < dimensions[0].lower || at > upper_of(dimensions[0]))) {
    const ArrayDimension old = dimensions[0];
    dimensions[0] =
        dimension_between(std::min<int64_t>(at, old.lower), std::max<int64_t>(at, upper_of(old)));
    if (!checked_array_size(dimensions).ok()) return std::nullopt;
    std::vector<Datum> added(static_cast<size_t>(dimensions[0].length - old.length));
    (at < old.lower ? added.front() : added.back()) = value;
    return at < old.lower ? array_with_front(array, added, dimensions[0].lower)
                          : array_with_more(array, added);
  }
  int64_t position = 0;
  for (size_t d = 0; d < dimensions.size(); ++d) {
    const int64_t at = subscripts[d].as_int() - dimensions[d].lower;
    if (at < 0 || at >= dimensions[d].length) return std::nullopt;
    position = position * dimensions[d].length + at;
  }
  return array_with_element(array, static_cast<size_t>(position), value);
}

template <bool kSlice>
Result<Datum> assign_in_array(EvalContext& ctx, Args a) {
  const Args subscripts = a.subspan(1, a.size() - 2);
  if (const ExtensionType* own = find_extension_type(ctx.result_type.oid)) {
    if (!a[1].is_null()) return own->assign(a[0], a[1].as_bytes(), a[2]);
    return invalid_argument(
        std::string(own->info.name) + " subscript in assignment must not be null",
        sqlstate::kNullValueNotAllowed);
  }
  if (std::ranges::any_of(subscripts, &Datum::is_null))
    return invalid_argument("array subscript in assignment must not be null",
                            sqlstate::kNullValueNotAllowed);
  if (type_info(ctx.result_type.oid).category == 'G')
    return assign_in_shape(a[0], subscripts, a.back());
  if (kSlice && a.back().is_null()) return a[0];
  if (!kSlice && !a[0].is_null())
    if (std::optional<Datum> done = assign_in_place(a[0], subscripts, a.back())) return *done;
  Array v = a[0].is_null() ? Array::of(element_type(ctx.result_type.oid), {}) : Array::open(a[0]);
  const std::vector<Datum> source =
      kSlice ? Array::open(a.back()).values : std::vector<Datum>{a.back()};
  ASSIGN_OR_RETURN(const std::vector<ArrayDimension> region,
                   assigned_region(v, subscripts, kSlice));
  ASSIGN_OR_RETURN(const size_t count, checked_array_size(region));
  if (source.size() < count) return subscript_error("source array too small");
  if (v.values.empty()) v.dimensions = region;
  const ArrayDimension old = v.dimensions[0];
  v.dimensions[0] = dimension_between(std::min(old.lower, region[0].lower),
                                      std::max(upper_of(old), upper_of(region[0])));
  ASSIGN_OR_RETURN(const size_t size, checked_array_size(v.dimensions));
  v.values.insert(v.values.begin(), static_cast<size_t>(old.lower - v.dimensions[0].lower),
                  Datum());
  v.values.resize(size);
  for (size_t i = 0; i < count; ++i) {
    int64_t rest = static_cast<int64_t>(i), at = 0, stride = 1;
    for (size_t d = region.size(); d-- > 0;) {
      at += (rest % region[d].length + region[d].lower - v.dimensions[d].lower) * stride;
      rest /= region[d].length;
      stride *= v.dimensions[d].length;
    }
    v.values[static_cast<size_t>(at)] = source[i];
  }
  return v.to_datum();
}

// Appends `v` with the part at the path replaced. What is missing (empty) on the way is made.
Status put_assigned(BytesView v, std::span<const Bytes> path, size_t level, BytesView part,
                    Bytes& out) {
  constexpr int64_t kPaddingMax = 1 << 22;
  if (level == path.size()) {
    out += part;
    return {};
  }
  const Result<Datum> number = input_text(Type{oid::kInt4}, path[level], IoContext());
  const bool made = v.empty();
  if (made) v = number.ok() ? "[]" : "{}";
  if (json_kind(v) < JsonKind::kArray)
    return invalid_argument("cannot replace existing key")
        .with_detail("The path assumes key is a composite object, but it is a scalar value.");
  out += v[0];
  if (json_kind(v) == JsonKind::kObject) {
    Bytes name;
    json_quote(path[level], name);
    BytesView old;
    for (JsonItems items(v); items.next();) {
      if (items.key() == name)
        old = items.value();
      else
        out.append(items.key()).append(":").append(items.value()).append(",");
    }
    out.append(name).append(":");
    RETURN_IF_ERROR(put_assigned(old, path, level + 1, part, out));
    out += '}';
    return {};
  }
  if (!number.ok())
    return invalid_argument(fmt::format("path element at position {} is not an integer: \"{}\"",
                                        level + 1, path[level]),
                            sqlstate::kInvalidTextRepresentation);
  int64_t index = number->as_int();
  if (index < 0) index = made ? 0 : index + static_cast<int64_t>(json_count(v));
  if (index < 0)
    return invalid_argument(
        fmt::format("path element at position {} is out of range: {}", level + 1, path[level]));
  if (index + std::ssize(out) / 8 > kPaddingMax)
    return resource_exhausted("jsonb array is too large", sqlstate::kProgramLimitExceeded);
  JsonItems items(v);
  for (; index > 0; --index) out.append(items.next() ? items.value() : "null").append(",");
  RETURN_IF_ERROR(put_assigned(items.next() ? items.value() : "", path, level + 1, part, out));
  while (items.next()) out.append(",").append(items.value());
  out += ']';
  return {};
}

Result<Datum> assign_in_jsonb(EvalContext&, Args a) {
  std::vector<Bytes> path;
  for (const Datum& step : a.subspan(1, a.size() - 2)) {
    if (step.is_null())
      return invalid_argument("jsonb subscript in assignment must not be null",
                              sqlstate::kNullValueNotAllowed);
    path.push_back(step.holds_int() ? std::to_string(step.as_int()) : Bytes(step.as_bytes()));
  }
  const BytesView old = !a[0].is_null() ? a[0].as_bytes() : a[1].holds_int() ? "[]" : "{}";
  Bytes out;
  RETURN_IF_ERROR(
      put_assigned(old, path, 0, a.back().is_null() ? "null" : a.back().as_bytes(), out));
  return jsonb_input(out);
}

Result<Datum> assign_in_row(EvalContext& ctx, std::span<const Datum> a) {
  const TypeScope scope(ctx.io);
  ASSIGN_OR_RETURN(const RowFields fields, composite_fields(ctx.result_type.oid));
  std::vector<Datum> values;
  if (!a[0].is_null())
    for (const RecordField& f : open_record(a[0])) values.push_back(f.value);
  values.resize(fields.size());
  values.at(static_cast<size_t>(a[1].as_int())) = a[2];
  return make_composite(fields, values);
}

constexpr FunctionInfo assignment(std::string_view name, ScalarFn fn) {
  return {0,     name, oid::kAnyElement, {oid::kAny}, Volatility::kImmutable,
          false, fn,   nullptr,          oid::kAny,   true};
}
constexpr FunctionInfo kAssignElement = assignment("array_set_element", assign_in_array<false>),
                       kAssignSlice = assignment("array_set_slice", assign_in_array<true>),
                       kAssignField = assignment("set_field", assign_in_row),
                       kAssignJsonb = assignment("jsonb_set_element", assign_in_jsonb);

}  // namespace

const FunctionInfo* array_assignment(bool slice) { return slice ? &kAssignSlice : &kAssignElement; }
const FunctionInfo* field_assignment() { return &kAssignField; }
const FunctionInfo* jsonb_assignment() { return &kAssignJsonb; }

}  // namespace quorate::sql
