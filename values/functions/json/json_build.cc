// Functions that make json and jsonb of SQL values. What gives jsonb makes json and reads it.
#include "values/functions/json/json_build.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/types/array.h"
#include "values/types/extension_type.h"
#include "values/types/json/json.h"
#include "values/types/record.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

bool is_number(Oid type) {
  switch (type) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
    case oid::kFloat4:
    case oid::kFloat8:
    case oid::kNumeric:
      return true;
    default:
      return false;
  }
}
bool is_json(Oid type) { return type == oid::kJson || type == oid::kJsonb; }
bool has_own_json(Oid type) {
  const ExtensionType* own = find_extension_type(type);
  return own != nullptr && std::ranges::count(own->casts, oid::kJson, &CastInfo::target) > 0;
}
bool is_array(Oid type) {
  const TypeInfo* t = find_type(type);
  return t != nullptr && t->category == 'A';
}

// ISO 8601 as XML has it: a T between date and time, minutes in the zone.
std::string moment_text(Type type, const Datum& v, IoContext io) {
  io.date_style = DateStyle::kIso;
  std::string s = to_text(type, v, io);
  const size_t blank = s.find(' ');
  if (type.oid == oid::kDate || blank == std::string::npos) return s;
  s[blank] = 'T';
  if (type.oid == oid::kTimestamptz) {
    const size_t zone = s.find_last_of("+-"), end = std::min(s.size(), s.find(' '));
    if (end - zone == 3) s.insert(end, ":00");
  }
  return s;
}

void put_array(const Array& a, size_t dimension, size_t* at, const IoContext& io, bool lines,
               Bytes* out) {
  out->push_back('[');
  for (int32_t i = 0; !a.dimensions.empty() && i < a.dimensions[dimension].length; ++i) {
    if (i > 0) *out += lines ? ",\n " : ",";
    if (dimension + 1 < a.dimensions.size()) {
      put_array(a, dimension + 1, at, io, false, out);
    } else {
      put_json(Type{a.element}, a.values[(*at)++], io, out);
    }
  }
  out->push_back(']');
}
void put_array(const Datum& v, const IoContext& io, bool lines, Bytes* out) {
  size_t at = 0;
  put_array(Array::open(v), 0, &at, io, lines, out);
}

void put_record(const Datum& v, const IoContext& io, bool lines, Bytes* out) {
  out->push_back('{');
  int number = 0;
  for (const RecordField& f : open_record(v)) {
    if (++number > 1) *out += lines ? ",\n " : ",";
    json_quote(f.name.empty() ? fmt::format("f{}", number) : std::string(f.name), *out);
    out->push_back(':');
    put_json(Type{f.type}, f.value, io, out);
  }
  out->push_back('}');
}

}  // namespace

bool is_json_structure(Type type) { return is_row_type(type.oid) || is_array(stored_as(type.oid)); }

void put_json(Type type, const Datum& v, const IoContext& io, Bytes* out) {
  count_work(kItemWork);
  if (v.is_null()) {
    *out += "null";
  } else if (type.oid == oid::kBool) {
    *out += v.as_bool() ? "true" : "false";
  } else if (is_json(type.oid)) {
    append_counted(v.as_bytes(), out);
  } else if (has_own_json(type.oid)) {
    const Datum json = cast_value(io, type, Type{oid::kJson}, true, v).value();
    append_counted(json.as_bytes(), out);
  } else if (is_domain(type.oid)) {
    const TypeScope scope(io);
    put_json(base_type(type), v, io, out);
  } else if (is_row_type(type.oid)) {
    put_record(named_record(type.oid, v, io), io, false, out);
  } else if (is_array(type.oid)) {
    put_array(v, io, false, out);
  } else if (type.oid == oid::kDate || type.oid == oid::kTimestamp ||
             type.oid == oid::kTimestamptz) {
    json_quote(moment_text(type, v, io), *out);
  } else {
    const std::string text = to_text(type, v, io);
    // NaN and the infinities are no numbers in JSON.
    if (is_number(type.oid) && text.back() >= '0' && text.back() <= '9') {
      *out += text;
    } else {
      json_quote(text, *out);
    }
  }
}

Status put_json_key(Type type, const Datum& v, const IoContext& io, Bytes* out) {
  if (is_json(type.oid) || is_json_structure(type))
    return invalid_argument("key value must be scalar, not array, composite, or json");
  Bytes text;
  put_json(type, v, io, &text);
  if (text[0] == '"') {
    append_counted(text, out);
  } else {
    json_quote(text, *out);
  }
  return {};
}

namespace {

template <bool kJsonb>
Result<Datum> made(const Bytes& json) {
  return kJsonb ? jsonb_input(json) : Result<Datum>(Datum::of_bytes(json));
}

template <bool kJsonb>
Result<Datum> to_json(EvalContext& ctx, Args a) {
  Bytes out;
  put_json(ctx.arg_types[0], a[0], ctx.io, &out);
  return made<kJsonb>(out);
}

Result<Datum> row_to_json(EvalContext& ctx, Args a) {
  Bytes out;
  put_record(named_record(ctx.arg_types[0].oid, a[0], ctx.io), ctx.io,
             a.size() > 1 && a[1].as_bool(), &out);
  return Datum::of_bytes(out);
}
Result<Datum> array_to_json(EvalContext& ctx, Args a) {
  Bytes out;
  put_array(a[0], ctx.io, a.size() > 1 && a[1].as_bool(), &out);
  return Datum::of_bytes(out);
}

template <bool kJsonb>
Result<Datum> build_array(EvalContext& ctx, Args a) {
  Bytes out = "[";
  for (size_t i = 0; i < a.size(); ++i) {
    if (i > 0) out += ", ";
    put_json(ctx.arg_types[i], a[i], ctx.io, &out);
  }
  return made<kJsonb>(out + "]");
}

template <bool kJsonb>
Result<Datum> build_object(EvalContext& ctx, Args a) {
  const std::string_view name = kJsonb ? "jsonb_build_object" : "json_build_object";
  if (a.size() % 2 != 0) {
    return invalid_argument("argument list must have even number of elements")
        .with_hint(fmt::format("The arguments of {}() must consist of alternating keys and values.",
                               name));
  }
  Bytes out = "{";
  for (size_t i = 0; i < a.size(); i += 2) {
    if (a[i].is_null()) {
      if (kJsonb) return invalid_argument(fmt::format("argument {}: key must not be null", i + 1));
      return invalid_argument(fmt::format("argument {} cannot be null", i + 1))
          .with_hint("Object keys should be text.");
    }
    if (i > 0) out += ", ";
    RETURN_IF_ERROR(put_json_key(ctx.arg_types[i], a[i], ctx.io, &out));
    out += " : ";
    put_json(ctx.arg_types[i + 1], a[i + 1], ctx.io, &out);
  }
  return made<kJsonb>(out + "}");
}

Status bad_shape(const char* message) {
  return invalid_argument(message, sqlstate::kArraySubscriptError);
}

Status put_pair(const Datum& key, const Datum& value, Bytes* out) {
  if (key.is_null())
    return invalid_argument("null value not allowed for object key",
                            sqlstate::kNullValueNotAllowed);
  if (out->size() > 1) *out += ", ";
  json_quote(key.as_bytes(), *out);
  *out += " : ";
  if (value.is_null()) {
    *out += "null";
  } else {
    json_quote(value.as_bytes(), *out);
  }
  return {};
}

// json_object({k, v, ...}), ({{k, v}, ...}), ({k, ...}, {v, ...}).
template <bool kJsonb>
Result<Datum> object_of_texts(EvalContext&, Args a) {
  const Array keys = Array::open(a[0]);
  Bytes out = "{";
  if (a.size() > 1) {
    const Array values = Array::open(a[1]);
    if (keys.dimensions.size() > 1 || values.dimensions.size() != keys.dimensions.size())
      return bad_shape("wrong number of array subscripts");
    if (keys.values.size() != values.values.size()) return bad_shape("mismatched array dimensions");
    for (size_t i = 0; i < keys.values.size(); ++i)
      RETURN_IF_ERROR(put_pair(keys.values[i], values.values[i], &out));
    return made<kJsonb>(out + "}");
  }
  if (keys.dimensions.size() > 2) return bad_shape("wrong number of array subscripts");
  if (keys.dimensions.size() == 2 && keys.dimensions[1].length != 2)
    return bad_shape("array must have two columns");
  if (keys.values.size() % 2 != 0) return bad_shape("array must have even number of elements");
  for (size_t i = 0; i < keys.values.size(); i += 2)
    RETURN_IF_ERROR(put_pair(keys.values[i], keys.values[i + 1], &out));
  return made<kJsonb>(out + "}");
}

constexpr FunctionInfo kJsonBuildFunctions[] = {
    // clang-format off
    {3176, "to_json", 114, {2283}, Volatility::kStable, true, to_json<false>, nullptr, 0, true},
    {3787, "to_jsonb", 3802, {2283}, Volatility::kStable, true, to_json<true>, nullptr, 0, true},
    {3155, "row_to_json", 114, {2249}, Volatility::kStable, true, row_to_json, nullptr, 0, true},
    {3156, "row_to_json", 114, {2249, 16}, Volatility::kStable, true, row_to_json, nullptr, 0, true},
    {3153, "array_to_json", 114, {2277}, Volatility::kStable, true, array_to_json},
    {3154, "array_to_json", 114, {2277, 16}, Volatility::kStable, true, array_to_json},
    {3198, "json_build_array", 114, {2276}, Volatility::kStable, false, build_array<false>, nullptr, 2276, true},
    {3199, "json_build_array", 114, {}, Volatility::kStable, false, build_array<false>},
    {3271, "jsonb_build_array", 3802, {2276}, Volatility::kStable, false, build_array<true>, nullptr, 2276, true},
    {3272, "jsonb_build_array", 3802, {}, Volatility::kStable, false, build_array<true>},
    {3200, "json_build_object", 114, {2276}, Volatility::kStable, false, build_object<false>, nullptr, 2276, true},
    {3201, "json_build_object", 114, {}, Volatility::kStable, false, build_object<false>},
    {3273, "jsonb_build_object", 3802, {2276}, Volatility::kStable, false, build_object<true>, nullptr, 2276, true},
    {3274, "jsonb_build_object", 3802, {}, Volatility::kStable, false, build_object<true>},
    {3202, "json_object", 114, {1009}, Volatility::kImmutable, true, object_of_texts<false>},
    {3203, "json_object", 114, {1009, 1009}, Volatility::kImmutable, true, object_of_texts<false>},
    {3263, "jsonb_object", 3802, {1009}, Volatility::kImmutable, true, object_of_texts<true>},
    {3264, "jsonb_object", 3802, {1009, 1009}, Volatility::kImmutable, true, object_of_texts<true>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> json_build_functions() { return kJsonBuildFunctions; }

}  // namespace quorate::sql
