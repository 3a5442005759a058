// Rows from JSON: json_populate_record, json_to_record and their set and jsonb forms.
#include <map>

#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"
#include "values/types/json/json.h"
#include "values/types/record.h"
#include "values/types/text_io.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

class RecordFiller {
 public:
  explicit RecordFiller(const IoContext& io) : io_(io), scope_(io) {}

  // Fields that the object lacks come from `base`, which may be null.
  Result<Datum> row(const RowFields& fields, std::string_view json, const Datum& base) {
    if (json_kind(json) != JsonKind::kObject)
      return invalid_argument(json_kind(json) == JsonKind::kArray
                                  ? "cannot call populate_composite on an array"
                                  : "cannot call populate_composite on a scalar");
    std::map<std::string, std::string_view> members;
    for (const RowField& f : fields) members.emplace(f.name, "");
    for (JsonItems items(json); items.next();) {
      ASSIGN_OR_RETURN(const std::string key, json_unquote(items.key()));
      if (const auto it = members.find(key); it != members.end()) it->second = items.value();
    }
    std::vector<RecordField> old;
    if (!base.is_null()) old = open_record(base);
    old.resize(fields.size());
    std::vector<Datum> values(fields.size());
    for (size_t i = 0; i < fields.size(); ++i) {
      const std::string_view member = members[fields[i].name];
      values[i] = old[i].value;
      if (member.empty() && !base.is_null()) continue;
      ASSIGN_OR_RETURN(values[i], value(fields[i], member.empty() ? "null" : member, old[i].value));
    }
    return make_composite(fields, values);
  }

 private:
  Result<Datum> value(const RowField& field, std::string_view json, const Datum& base) {
    const Oid type = field.type.oid;
    if (is_domain(type)) {
      ASSIGN_OR_RETURN(Datum v, value({field.name, base_type(field.type)}, json, base));
      RETURN_IF_ERROR(check_domain(type, v, io_));
      return v;
    }
    if (json_kind(json) == JsonKind::kNull) return Datum::null();
    if (json_kind(json) == JsonKind::kString && type != oid::kJson && type != oid::kJsonb) {
      ASSIGN_OR_RETURN(const std::string text, json_unquote(json));
      return input_text(field.type, text, io_);
    }
    if (is_composite(type)) {
      ASSIGN_OR_RETURN(const RowFields fields, composite_fields(type));
      return row(fields, json, base);
    }
    return type_info(type).is_array() ? array(field, json) : input_text(field.type, json, io_);
  }

  Result<Datum> array(const RowField& field, std::string_view json) {
    Array out;
    out.element = element_type(field.type.oid);
    for (std::string_view first = json; json_kind(first) == JsonKind::kArray;) {
      if (out.dimensions.size() == static_cast<size_t>(kArrayDimensionsMax))
        return invalid_argument("number of array dimensions (7) exceeds the maximum allowed (6)",
                                sqlstate::kProgramLimitExceeded);
      out.dimensions.push_back({static_cast<int32_t>(json_count(first)), 1});
      JsonItems items(first);
      if (!items.next()) break;
      first = items.value();
    }
    RETURN_IF_ERROR(
        elements({field.name, Type{out.element, field.type.typmod}}, json, 0, "", &out));
    if (out.values.empty()) out.dimensions.clear();
    return out.to_datum();
  }

  Status elements(const RowField& element, std::string_view json, size_t depth,
                  const std::string& path, Array* out) {
    if (json_kind(json) != JsonKind::kArray)
      return invalid_argument("expected JSON array", sqlstate::kInvalidTextRepresentation)
          .with_hint(fmt::format("See the {} of key \"{}\".",
                                 depth == 0 ? "value" : "array element " + path, element.name));
    int32_t count = 0;
    for (JsonItems items(json); items.next(); ++count) {
      if (depth + 1 < out->dimensions.size()) {
        RETURN_IF_ERROR(
            elements(element, items.value(), depth + 1, fmt::format("{}[{}]", path, count), out));
        continue;
      }
      ASSIGN_OR_RETURN(Datum v, value(element, items.value(), Datum::null()));
      out->values.push_back(std::move(v));
    }
    if (count == out->dimensions[depth].length) return {};
    return invalid_argument("malformed JSON array", sqlstate::kInvalidTextRepresentation)
        .with_detail("Multidimensional arrays must have sub-arrays with matching dimensions.");
  }

  const IoContext& io_;
  const TypeScope scope_;
};

// The arguments of one call.
struct RecordCall {
  std::string name;
  Oid type = 0;
  RowFields fields;
  Datum base, json;

  static Result<RecordCall> of(EvalContext& ctx, Args a, std::string_view suffix) {
    const TypeScope scope(ctx.io);
    RecordCall c;
    c.name = fmt::format(
        "{}_{}_{}", format_type(ctx.arg_types.back().oid == oid::kJsonb ? oid::kJsonb : oid::kJson),
        a.size() > 1 ? "populate" : "to", suffix);
    c.type = ctx.result_type.oid;
    c.json = a[a.size() > 1 ? 1 : 0].own();
    if (a.size() > 1) c.base = a[0].own();
    if (!is_row_type(c.type))
      return invalid_argument("first argument of " + c.name + " must be a row type",
                              sqlstate::kDatatypeMismatch);
    if (c.type != oid::kRecord) {
      ASSIGN_OR_RETURN(c.fields, composite_fields(base_type(c.type)));
    } else if (!c.base.is_null()) {
      for (const RecordField& f : open_record(c.base))
        c.fields.push_back(
            {f.name.empty() ? fmt::format("f{}", c.fields.size() + 1) : std::string(f.name),
             Type{f.type}});
    } else if (ctx.result_fields != nullptr) {
      c.fields = *ctx.result_fields;
    } else {
      return invalid_argument("could not determine row type for result of " + c.name,
                              sqlstate::kFeatureNotSupported)
          .with_hint(
              "Provide a non-null record argument, or call the function in the FROM clause using a "
              "column definition list.");
    }
    return c;
  }

  std::string_view text() const {
    const std::string_view s = json.as_bytes();
    const size_t begin = s.find_first_not_of(" \t\r\n");
    return s.substr(begin, s.find_last_not_of(" \t\r\n") + 1 - begin);
  }

  Result<Datum> row(std::string_view object, const IoContext& io) const {
    ASSIGN_OR_RETURN(Datum v, RecordFiller(io).row(fields, object, base));
    RETURN_IF_ERROR(check_domain(type, v, io));
    return v;
  }
};

class JsonRecordRows final : public RowGenerator {
 public:
  JsonRecordRows(RecordCall call, const IoContext& io)
      : call_(std::move(call)), items_(call_.text()), io_(io) {}
  Result<bool> next(std::vector<Datum>* row) override {
    if (!items_.next()) return false;
    if (json_kind(items_.value()) != JsonKind::kObject)
      return invalid_argument("argument of " + call_.name + " must be an array of objects");
    ASSIGN_OR_RETURN(const Datum v, call_.row(items_.value(), io_));
    row->assign(1, v);
    return true;
  }

 private:
  const RecordCall call_;
  JsonItems items_;
  const IoContext io_;
};

Result<Datum> json_record(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const RecordCall call, RecordCall::of(ctx, a, "record"));
  if (call.json.is_null()) return call.base;
  return call.row(call.text(), ctx.io);
}

Result<std::unique_ptr<RowGenerator>> json_recordset(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(RecordCall call, RecordCall::of(ctx, a, "recordset"));
  if (call.json.is_null()) return std::unique_ptr<RowGenerator>(std::make_unique<NoRows>());
  if (const JsonKind kind = json_kind(call.text()); kind != JsonKind::kArray)
    return invalid_argument(fmt::format("cannot call {} on {}", call.name,
                                        call.name.starts_with("jsonb") ? "a non-array"
                                        : kind == JsonKind::kObject    ? "an object"
                                                                       : "a scalar"));
  return std::unique_ptr<RowGenerator>(std::make_unique<JsonRecordRows>(std::move(call), ctx.io));
}

constexpr FunctionInfo kJsonRecordFunctions[] = {
    // clang-format off
    {3960, "json_populate_record", 2283, {2283, 114, 16}, Volatility::kStable, false, json_record, nullptr, 0, true, 1},
    {3961, "json_populate_recordset", 2283, {2283, 114, 16}, Volatility::kStable, false, nullptr, json_recordset, 0, true, 1},
    {3209, "jsonb_populate_record", 2283, {2283, 3802}, Volatility::kStable, false, json_record, nullptr, 0, true},
    {3475, "jsonb_populate_recordset", 2283, {2283, 3802}, Volatility::kStable, false, nullptr, json_recordset, 0, true},
    {3204, "json_to_record", 2249, {114}, Volatility::kStable, true, json_record, nullptr, 0, true},
    {3205, "json_to_recordset", 2249, {114}, Volatility::kStable, false, nullptr, json_recordset, 0, true},
    {3490, "jsonb_to_record", 2249, {3802}, Volatility::kStable, true, json_record, nullptr, 0, true},
    {3491, "jsonb_to_recordset", 2249, {3802}, Volatility::kStable, false, nullptr, json_recordset, 0, true},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> json_record_functions() { return kJsonRecordFunctions; }

}  // namespace quorate::sql
