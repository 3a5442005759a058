#include "values/extensions/hstore/conversions.h"

#include "fmt/format.h"
#include "values/extensions/hstore/pairs.h"
#include "values/types/array.h"
#include "values/types/json/json.h"
#include "values/types/record.h"
#include "values/types/text_io.h"

namespace quorate::sql::hstore {
namespace {

Status bad_shape(std::string message = "wrong number of array subscripts") {
  return invalid_argument(std::move(message), sqlstate::kArraySubscriptError);
}

struct OpenRow {
  RowFields fields;
  std::vector<Datum> values;  // views of the row; all null if it is null
};

// Needs a TypeScope.
Result<OpenRow> open_row(Oid type, const Datum& row) {
  OpenRow out;
  if (!row.is_null()) {
    for (const RecordField& f : open_record(row)) {
      out.values.push_back(f.value);
      out.fields.push_back(
          {f.name.empty() ? fmt::format("f{}", out.values.size()) : std::string(f.name),
           Type{f.type}});
    }
  }
  if (type != oid::kRecord) {
    ASSIGN_OR_RETURN(out.fields, composite_fields(base_type(type)));
    out.values.resize(out.fields.size());
  } else if (row.is_null()) {
    return invalid_argument("record type has not been registered", sqlstate::kWrongObjectType);
  }
  return out;
}

bool is_json_number(BytesView text) {
  const auto is_figure = [](char c) { return c >= '0' && c <= '9'; };
  return !text.empty() && (text.front() == '-' || is_figure(text.front())) &&
         is_figure(text.back()) && json_check(text).ok();
}

void put_json_value(std::optional<BytesView> value, bool loose, Bytes& out) {
  if (!value)
    out += "null";
  else if (loose && (value == "t" || value == "f"))
    out += value == "t" ? "true" : "false";
  else if (loose && is_json_number(*value))
    out += *value;
  else
    json_quote(*value, out);
}

}  // namespace

Result<Datum> from_array(const Datum& array) {
  const Array words = Array::open(array);
  if (words.dimensions.size() > 2) return bad_shape();
  if (words.dimensions.size() == 2 && words.dimensions[1].length != 2)
    return bad_shape("array must have two columns");
  if (words.values.size() % 2 != 0) return bad_shape("array must have even number of elements");
  return of_alternating(words.values);
}

Result<Datum> from_arrays(EvalContext&, std::span<const Datum> a) {
  if (a[0].is_null()) return Datum::null();
  const Array keys = Array::open(a[0]);
  const Array values =
      a[1].is_null() ? Array{oid::kText, keys.dimensions, std::vector<Datum>(keys.values.size())}
                     : Array::open(a[1]);
  if (keys.dimensions.size() > 1 || values.dimensions.size() > 1) return bad_shape();
  if (keys.dimensions != values.dimensions) return bad_shape("arrays must have same bounds");
  std::vector<Datum> words;
  for (size_t i = 0; i < keys.values.size(); ++i)
    words.insert(words.end(), {keys.values[i], values.values[i]});
  return of_alternating(words);
}

Result<Datum> from_row(EvalContext& ctx, std::span<const Datum> a) {
  const TypeScope scope(ctx.io);
  ASSIGN_OR_RETURN(const OpenRow row, open_row(ctx.arg_types[0].oid, a[0]));
  std::vector<Datum> words;
  for (size_t i = 0; i < row.fields.size(); ++i) {
    const Datum& value = row.values[i];
    words.push_back(Datum::view(row.fields[i].name));
    words.push_back(value.is_null() ? value
                                    : Datum::of_bytes(to_text(row.fields[i].type, value, ctx.io)));
  }
  return of_alternating(words);
}

Result<Datum> populate_row(EvalContext& ctx, std::span<const Datum> a) {
  const Oid type = ctx.arg_types[0].oid;
  if (!is_row_type(type))
    return invalid_argument("first argument must be a rowtype", sqlstate::kDatatypeMismatch);
  if (a[1].is_null()) return a[0];
  const TypeScope scope(ctx.io);
  ASSIGN_OR_RETURN(OpenRow row, open_row(type, a[0]));
  const Pairs pairs(a[1]);
  std::vector<Oid> types;
  std::vector<std::string> names;
  for (size_t i = 0; i < row.fields.size(); ++i) {
    const RowField& field = row.fields[i];
    types.push_back(field.type.oid);
    if (type == oid::kRecord) names.push_back(field.name);
    const std::optional<Pair> pair = pairs.find(field.name);
    if (pair && pair->value) {
      ASSIGN_OR_RETURN(row.values[i], input_text(field.type, *pair->value, ctx.io));
    } else if (pair || a[0].is_null()) {
      row.values[i] = Datum::null();
      RETURN_IF_ERROR(check_domain(field.type.oid, row.values[i], ctx.io));
    }
  }
  Datum result = make_record(types, row.values, names);
  RETURN_IF_ERROR(check_domain(type, result, ctx.io));
  return result;
}

Result<Datum> to_json(const Datum& hstore, Oid type, bool loose) {
  Bytes out = "{";
  for (const Pair& pair : Pairs(hstore).all()) {
    if (out.size() > 1) out += ", ";
    json_quote(pair.key, out);
    out += ": ";
    put_json_value(pair.value, loose, out);
  }
  out += '}';
  return type == oid::kJsonb ? jsonb_input(out) : Datum::of_bytes(out);
}

}  // namespace quorate::sql::hstore
