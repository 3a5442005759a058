// Operators and functions that look into json and jsonb, and change jsonb. Both are text; what is
// cut out of jsonb's normal form, or put together of such parts in order, is in that form again.
#include <charconv>
#include <map>
#include <set>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/json/json_search.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"
#include "values/types/json/json.h"
#include "values/types/numbers/numeric.h"
#include "values/types/scan.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;
using Rows = Result<std::unique_ptr<RowGenerator>>;

// A json value as it was written may have blanks around it.
BytesView value_of(const Datum& v) { return trim_blanks(v.as_bytes()); }

bool is_container(BytesView v) { return json_kind(v) >= JsonKind::kArray; }

template <bool kText>
Result<Datum> given(std::string_view found) {
  return json_result(found, kText);
}

// Of members with the same name the last counts. Empty where there is none.
Result<std::string_view> member(std::string_view object, std::string_view name) {
  std::string_view found;
  if (json_kind(object) != JsonKind::kObject) return found;
  for (JsonItems items(object); items.next();) {
    const std::string_view literal = items.key();
    bool matches = literal.substr(1, literal.size() - 2) == name;
    if (literal.find('\\') != std::string_view::npos) {
      ASSIGN_OR_RETURN(const std::string key, json_unquote(literal));
      matches = key == name;
    }
    if (matches) found = items.value();
  }
  return found;
}

template <bool kText>
Result<Datum> object_field(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(std::string_view found, member(value_of(a[0]), a[1].as_bytes()));
  return given<kText>(found);
}
template <bool kText>
Result<Datum> array_element(EvalContext&, Args a) {
  return given<kText>(json_element(value_of(a[0]), a[1].as_int()));
}
template <bool kText>
Result<Datum> jsonb_item(EvalContext&, Args a) {
  const JsonbReader document(a[0]);
  return given<kText>(jsonb_step(document, document.text(), a[1]));
}

std::optional<int64_t> index_of(BytesView text) {
  while (!text.empty() && is_blank(text[0])) text.remove_prefix(1);
  if (text.starts_with('+')) text.remove_prefix(1);
  int32_t v = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), v);
  if (text.empty() || error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return v;
}

template <bool kText, bool kJsonb>
Result<Datum> extract_path(EvalContext&, Args a) {
  const Array path = Array::open(a[1]);
  for (const Datum& step : path.values)
    if (step.is_null()) return Datum::null();
  std::optional<JsonbReader> document;
  std::string_view at = kJsonb ? document.emplace(a[0]).text() : value_of(a[0]);
  for (const Datum& step : path.values) {
    if (json_kind(at) == JsonKind::kArray) {
      const std::optional<int64_t> index = index_of(step.as_bytes());
      if (!index) return Datum::null();
      at = kJsonb ? document->element(at, *index) : json_element(at, *index);
    } else if (kJsonb) {
      at = document->member(at, step.as_bytes());
    } else {
      ASSIGN_OR_RETURN(at, member(at, step.as_bytes()));
    }
    if (at.empty()) return Datum::null();
  }
  return given<kText>(at);
}

Result<Datum> json_type_of(EvalContext&, Args a) {
  return Datum::of_bytes(json_kind_name(json_kind(value_of(a[0]))));
}

Status wrong_kind(std::string message) { return invalid_argument(std::move(message)); }

template <bool kJsonb>
Result<Datum> json_array_length(EvalContext&, Args a) {
  const BytesView v = value_of(a[0]);
  if (!is_container(v)) return wrong_kind("cannot get array length of a scalar");
  if (json_kind(v) != JsonKind::kArray) return wrong_kind("cannot get array length of a non-array");
  return Datum::of_int(static_cast<int64_t>(kJsonb ? JsonbReader(a[0]).count(v) : json_count(v)));
}

// --- rows ---

template <bool kText, bool kJsonb>
Rows array_elements(EvalContext&, Args a) {
  const BytesView v = value_of(a[0]);
  if (json_kind(v) != JsonKind::kArray) {
    const bool scalar = !is_container(v);
    if (kJsonb)
      return wrong_kind(std::string("cannot extract elements from ") +
                        (scalar ? "a scalar" : "an object"));
    return wrong_kind(fmt::format("cannot call json_array_elements{} on a {}", kText ? "_text" : "",
                                  scalar ? "scalar" : "non-array"));
  }
  std::vector<Datum> rows;
  for (JsonItems items(v); items.next();) {
    ASSIGN_OR_RETURN(Datum d, given<kText>(items.value()));
    rows.push_back(std::move(d));
  }
  return Rows(std::make_unique<RowList>(std::move(rows)));
}

template <bool kText, bool kJsonb>
Rows each(EvalContext&, Args a) {
  const BytesView v = value_of(a[0]);
  if (json_kind(v) != JsonKind::kObject) {
    if (kJsonb)
      return wrong_kind(
          fmt::format("cannot call jsonb_each{} on a non-object", kText ? "_text" : ""));
    return wrong_kind(is_container(v) ? "cannot deconstruct an array as an object"
                                      : "cannot deconstruct a scalar");
  }
  std::vector<Datum> rows;
  for (JsonItems items(v); items.next();) {
    ASSIGN_OR_RETURN(std::string key, json_unquote(items.key()));
    ASSIGN_OR_RETURN(Datum d, given<kText>(items.value()));
    rows.push_back(Datum::of_bytes(key));
    rows.push_back(std::move(d));
  }
  return Rows(std::make_unique<RowList>(std::move(rows), 2));
}

template <bool kJsonb>
Rows object_keys(EvalContext&, Args a) {
  const BytesView v = value_of(a[0]);
  if (json_kind(v) != JsonKind::kObject)
    return wrong_kind(fmt::format("cannot call json{}_object_keys on {}", kJsonb ? "b" : "",
                                  is_container(v) ? "an array" : "a scalar"));
  std::vector<Datum> rows;
  for (JsonItems items(v); items.next();) {
    ASSIGN_OR_RETURN(std::string key, json_unquote(items.key()));
    rows.push_back(Datum::of_bytes(key));
  }
  return Rows(std::make_unique<RowList>(std::move(rows)));
}

// --- containment ---

bool equal_json(std::string_view a, std::string_view b) {
  count_work(kItemWork + a.size() + b.size());
  if (a == b) return true;
  return json_kind(a) == JsonKind::kNumber && json_kind(b) == JsonKind::kNumber &&
         jsonb_canonical(a) == jsonb_canonical(b);
}

bool document_contains(std::string_view outer, std::string_view inner);

bool has_element(std::string_view array, std::string_view wanted) {
  for (JsonItems items(array); items.next();) {
    if (is_container(wanted)
            ? is_container(items.value()) && document_contains(items.value(), wanted)
            : equal_json(items.value(), wanted))
      return true;
  }
  return false;
}

bool has_elements(std::string_view array, std::string_view wanted) {
  constexpr size_t kSearchesMax = 8;  // further scalars are looked up in a set
  std::set<Bytes> scalars;
  size_t searches = 0;
  for (JsonItems items(wanted); items.next();) {
    if (is_container(items.value()) || ++searches <= kSearchesMax) {
      if (!has_element(array, items.value())) return false;
      continue;
    }
    for (JsonItems own(array); searches == kSearchesMax + 1 && own.next();)
      if (!is_container(own.value())) scalars.insert(jsonb_canonical(own.value()));
    if (!scalars.contains(jsonb_canonical(items.value()))) return false;
  }
  return true;
}

// Every member or element of `inner` stands in `outer`, one level after the other.
bool document_contains(std::string_view outer, std::string_view inner) {
  const JsonKind kind = json_kind(outer);
  if (kind != json_kind(inner)) return false;
  if (kind < JsonKind::kArray) return equal_json(outer, inner);
  if (kind == JsonKind::kArray) return has_elements(outer, inner);
  // Both have their keys in the same order.
  for (JsonItems own(outer), items(inner); items.next();) {
    do {
      if (!own.next()) return false;
    } while (own.key() != items.key());
    if (!document_contains(own.value(), items.value())) return false;
  }
  return true;
}

Datum document_contains(const Datum& outer, const Datum& inner) {
  const BytesView x = outer.as_bytes(), y = inner.as_bytes();
  // An array contains a scalar that is its element.
  if (json_kind(x) == JsonKind::kArray && !is_container(y))
    return Datum::of_bool(has_element(x, y));
  if (json_kind(x) != JsonKind::kObject || json_kind(y) != JsonKind::kObject)
    return Datum::of_bool(document_contains(x, y));
  const JsonbReader document(outer);
  if (!document.has_directory_for(x)) return Datum::of_bool(document_contains(x, y));
  for (JsonItems wanted(y); wanted.next();) {
    const BytesView found = document.member(x, *json_unquote(wanted.key()));
    if (found.empty() || !document_contains(found, wanted.value())) return Datum::of_bool(false);
  }
  return Datum::of_bool(true);
}
Result<Datum> jsonb_contains(EvalContext&, Args a) { return document_contains(a[0], a[1]); }
Result<Datum> jsonb_contained(EvalContext&, Args a) { return document_contains(a[1], a[0]); }

// Whether a string is a key of the object, or an element of the array.
bool has_name(const Datum& jsonb, BytesView name) {
  const BytesView v = jsonb.as_bytes();
  if (json_kind(v) == JsonKind::kObject) return !JsonbReader(jsonb).member(v, name).empty();
  Bytes quoted;
  json_quote(name, quoted);
  return json_kind(v) == JsonKind::kArray ? has_element(v, quoted) : v == quoted;
}
Result<Datum> exists(EvalContext&, Args a) {
  return Datum::of_bool(has_name(a[0], a[1].as_bytes()));
}
template <bool kAll>
Result<Datum> exists_many(EvalContext&, Args a) {
  const Array names = Array::open(a[1]);
  for (const Datum& name : names.values)
    if (!name.is_null() && has_name(a[0], name.as_bytes()) != kAll) return Datum::of_bool(!kAll);
  return Datum::of_bool(kAll);
}

// --- changes ---

// Puts an array or object together again.
class JsonWriter {
 public:
  explicit JsonWriter(bool object) : object_(object), out_(1, object ? '{' : '[') {}
  void add(std::string_view value) {
    if (out_.size() > 1) out_ += ", ";
    out_ += value;
  }
  void add(std::string_view key, std::string_view value) {
    add(key);
    out_ += ": ";
    out_ += value;
  }
  Bytes finish() && { return std::move(out_) + (object_ ? '}' : ']'); }

 private:
  bool object_;
  Bytes out_;
};

// Members in jsonb's order, by their keys as literals.
Bytes normal_object(const JsonItems& first, const JsonItems* second) {
  struct Order {
    bool operator()(const std::string& a, const std::string& b) const {
      return a.size() != b.size() ? a.size() < b.size() : a < b;
    }
  };
  std::map<std::string, std::string_view, Order> members;
  for (const JsonItems* side : {&first, second}) {
    if (side == nullptr) continue;
    for (JsonItems items = *side; items.next();)
      members[*json_unquote(items.key())] = items.value();
  }
  JsonWriter out(true);
  for (const auto& [key, value] : members) {
    Bytes quoted;
    json_quote(key, quoted);
    out.add(quoted, value);
  }
  return std::move(out).finish();
}

Result<Datum> jsonb_concat(EvalContext&, Args a) {
  const BytesView x = a[0].as_bytes(), y = a[1].as_bytes();
  if (json_kind(x) == JsonKind::kObject && json_kind(y) == JsonKind::kObject) {
    const JsonItems second(y);
    return Datum::of_bytes(normal_object(JsonItems(x), &second));
  }
  JsonWriter out(false);
  for (const BytesView side : {x, y}) {
    if (json_kind(side) != JsonKind::kArray) {
      out.add(side);
      continue;
    }
    for (JsonItems items(side); items.next();) out.add(items.value());
  }
  return Datum::of_bytes(std::move(out).finish());
}

Result<Datum> without_names(BytesView v, std::span<const Datum> names) {
  if (!is_container(v)) return wrong_kind("cannot delete from scalar");
  const bool object = json_kind(v) == JsonKind::kObject;
  std::vector<Bytes> quoted;
  for (const Datum& name : names)
    if (!name.is_null()) json_quote(name.as_bytes(), quoted.emplace_back());
  JsonWriter out(object);
  for (JsonItems items(v); items.next();) {
    const std::string_view name = object ? items.key() : items.value();
    count_work(kByteWork * quoted.size());
    if (std::find(quoted.begin(), quoted.end(), name) != quoted.end()) continue;
    if (object) {
      out.add(items.key(), items.value());
    } else {
      out.add(items.value());
    }
  }
  return Datum::of_bytes(std::move(out).finish());
}
Result<Datum> delete_name(EvalContext&, Args a) {
  return without_names(a[0].as_bytes(), a.subspan(1, 1));
}
Result<Datum> delete_names(EvalContext&, Args a) {
  const Array names = Array::open(a[1]);
  if (names.dimensions.size() > 1)
    return invalid_argument("wrong number of array subscripts", sqlstate::kArraySubscriptError);
  return without_names(a[0].as_bytes(), names.values);
}
Result<Datum> delete_element(EvalContext&, Args a) {
  const BytesView v = a[0].as_bytes();
  if (!is_container(v)) return wrong_kind("cannot delete from scalar");
  if (json_kind(v) == JsonKind::kObject)
    return wrong_kind("cannot delete from object using integer index");
  int64_t index = a[1].as_int();
  if (index < 0) index += static_cast<int64_t>(json_count(v));
  JsonWriter out(false);
  for (JsonItems items(v); items.next(); --index)
    if (index != 0) out.add(items.value());
  return Datum::of_bytes(std::move(out).finish());
}

enum class Change : uint8_t { kDelete, kReplace, kCreate, kInsertBefore, kInsertAfter };

// One value at a path is changed.
class PathChange {
 public:
  PathChange(Change change, std::span<const Datum> path, std::string_view value)
      : change_(change), path_(path), value_(value) {}

  Result<Bytes> apply(std::string_view v, size_t level = 0) const {
    if (!is_container(v)) return Bytes(v);
    if (path_[level].is_null()) {
      return invalid_argument(fmt::format("path element at position {} is null", level + 1),
                              sqlstate::kNullValueNotAllowed);
    }
    return json_kind(v) == JsonKind::kObject ? object(v, level) : array(v, level);
  }

 private:
  bool inserts() const {
    return change_ == Change::kInsertBefore || change_ == Change::kInsertAfter;
  }
  bool creates() const { return change_ == Change::kCreate || inserts(); }

  Result<Bytes> object(std::string_view v, size_t level) const {
    const bool last = level + 1 == path_.size();
    Bytes name;
    json_quote(path_[level].as_bytes(), name);
    JsonWriter out(true);
    bool found = false;
    for (JsonItems items(v); items.next();) {
      if (items.key() != name) {
        out.add(items.key(), items.value());
        continue;
      }
      found = true;
      if (!last) {
        ASSIGN_OR_RETURN(Bytes inner, apply(items.value(), level + 1));
        out.add(name, inner);
      } else if (inserts()) {
        return invalid_argument("cannot replace existing key")
            .with_hint("Try using the function jsonb_set to replace key value.");
      } else if (change_ != Change::kDelete) {
        out.add(name, value_);
      }
    }
    if (found || !last || !creates()) return std::move(out).finish();
    // A new member goes to its place.
    JsonWriter added(true);
    added.add(name, value_);
    const Bytes with = std::move(added).finish(), all = std::move(out).finish();
    const JsonItems second(with);
    return normal_object(JsonItems(all), &second);
  }

  Result<Bytes> array(std::string_view v, size_t level) const {
    const bool last = level + 1 == path_.size();
    if (level == 0 && v == "[]" && !creates()) return Bytes(v);
    const std::optional<int64_t> wanted = index_of(path_[level].as_bytes());
    if (!wanted) {
      return invalid_argument(fmt::format("path element at position {} is not an integer: \"{}\"",
                                          level + 1, path_[level].as_bytes()),
                              sqlstate::kInvalidTextRepresentation);
    }
    const auto count = static_cast<int64_t>(json_count(v));
    int64_t index = *wanted < 0 ? *wanted + count : *wanted;
    JsonWriter out(false);
    bool done = false;
    // What lies beyond an end is put there.
    if (last && creates() && (index < 0 || count == 0)) {
      out.add(value_);
      done = true;
    }
    for (JsonItems items(v); items.next(); --index) {
      if (index != 0) {
        out.add(items.value());
        continue;
      }
      done = true;
      if (!last) {
        ASSIGN_OR_RETURN(Bytes inner, apply(items.value(), level + 1));
        out.add(inner);
        continue;
      }
      if (change_ == Change::kInsertAfter) out.add(items.value());
      if (change_ != Change::kDelete) out.add(value_);
      if (change_ == Change::kInsertBefore) out.add(items.value());
    }
    if (last && creates() && !done) out.add(value_);
    return std::move(out).finish();
  }

  Change change_;
  std::span<const Datum> path_;
  std::string_view value_;
};

Result<Datum> change_path(Args a, Change change, std::string_view value) {
  const BytesView v = a[0].as_bytes();
  const Array path = Array::open(a[1]);
  if (path.dimensions.size() > 1)
    return invalid_argument("wrong number of array subscripts", sqlstate::kArraySubscriptError);
  if (!is_container(v))
    return wrong_kind(change == Change::kDelete ? "cannot delete path in scalar"
                                                : "cannot set path in scalar");
  if (path.values.empty()) return a[0];
  ASSIGN_OR_RETURN(Bytes out, PathChange(change, path.values, value).apply(v));
  return Datum::of_bytes(out);
}
Result<Datum> delete_path(EvalContext&, Args a) { return change_path(a, Change::kDelete, ""); }
Result<Datum> jsonb_set(EvalContext&, Args a) {
  const bool create = a.size() < 4 || a[3].as_bool();
  return change_path(a, create ? Change::kCreate : Change::kReplace, a[2].as_bytes());
}
Result<Datum> jsonb_set_lax(EvalContext& ctx, Args a) {
  if (a[0].is_null() || a[1].is_null() || (a.size() > 3 && a[3].is_null())) return Datum::null();
  if (!a[2].is_null() && (a.size() < 5 || !a[4].is_null())) return jsonb_set(ctx, a);
  const BytesView treatment = a.size() > 4 ? a[4].as_bytes() : "use_json_null";
  if (treatment == "return_target") return a[0];
  if (treatment == "delete_key") return delete_path(ctx, a);
  if (treatment == "use_json_null")
    return change_path(a, a.size() < 4 || a[3].as_bool() ? Change::kCreate : Change::kReplace,
                       "null");
  if (treatment == "raise_exception")
    return invalid_argument("JSON value must not be null", sqlstate::kNullValueNotAllowed)
        .with_detail("Exception was raised because null_value_treatment is \"raise_exception\".")
        .with_hint(
            "To avoid, either change the null_value_treatment argument or ensure that an SQL NULL "
            "is not passed.");
  return invalid_argument(
      "null_value_treatment must be \"delete_key\", \"return_target\", \"use_json_null\", or "
      "\"raise_exception\"");
}
Result<Datum> jsonb_insert(EvalContext&, Args a) {
  const bool after = a.size() > 3 && a[3].as_bool();
  return change_path(a, after ? Change::kInsertAfter : Change::kInsertBefore, a[2].as_bytes());
}

void strip_nulls(std::string_view v, bool spaced, Bytes* out) {
  if (!is_container(v)) {
    *out += v;
    return;
  }
  const bool object = json_kind(v) == JsonKind::kObject;
  const char* separator = "";
  out->push_back(v[0]);
  for (JsonItems items(v); items.next();) {
    if (object && json_kind(items.value()) == JsonKind::kNull) continue;
    *out += separator;
    separator = spaced ? ", " : ",";
    if (object) (*out += items.key()) += spaced ? ": " : ":";
    strip_nulls(items.value(), spaced, out);
  }
  out->push_back(v.back());
}
template <bool kJsonb>
Result<Datum> json_strip_nulls(EvalContext&, Args a) {
  Bytes out;
  strip_nulls(value_of(a[0]), kJsonb, &out);
  return Datum::of_bytes(out);
}

void pretty(std::string_view v, size_t depth, Bytes* out) {
  if (!is_container(v)) {
    *out += v;
    return;
  }
  constexpr size_t kStep = 4;
  const char* separator = "\n";
  out->push_back(v[0]);
  for (JsonItems items(v); items.next();) {
    *out += separator;
    separator = ",\n";
    append_counted(Bytes((depth + 1) * kStep, ' '), out);
    if (v[0] == '{') (*out += items.key()) += ": ";
    pretty(items.value(), depth + 1, out);
  }
  *out += "\n";
  out->append(depth * kStep, ' ');
  out->push_back(v.back());
}
Result<Datum> jsonb_pretty(EvalContext&, Args a) {
  Bytes out;
  pretty(a[0].as_bytes(), 0, &out);
  return Datum::of_bytes(out);
}

constexpr OutColumn kEachJson[] = {{"key", 25}, {"value", 114}};
constexpr OutColumn kEachJsonb[] = {{"key", 25}, {"value", 3802}};
constexpr OutColumn kEachText[] = {{"key", 25}, {"value", 25}};
constexpr OutColumn kJsonValue[] = {{"value", 114}};
constexpr OutColumn kJsonbValue[] = {{"value", 3802}};
constexpr OutColumn kTextValue[] = {{"value", 25}};

constexpr FunctionInfo rows(FunctionInfo f, std::span<const OutColumn> columns) {
  f.columns = columns;
  return f;
}

constexpr FunctionInfo kJsonFunctions[] = {
    // clang-format off
    {3947, "json_object_field", 114, {114, 25}, Volatility::kImmutable, true, object_field<false>},
    {3948, "json_object_field_text", 25, {114, 25}, Volatility::kImmutable, true, object_field<true>},
    {3949, "json_array_element", 114, {114, 23}, Volatility::kImmutable, true, array_element<false>},
    {3950, "json_array_element_text", 25, {114, 23}, Volatility::kImmutable, true, array_element<true>},
    {3951, "json_extract_path", 114, {114, 1009}, Volatility::kImmutable, true, extract_path<false, false>, nullptr, 25},
    {3953, "json_extract_path_text", 25, {114, 1009}, Volatility::kImmutable, true, extract_path<true, false>, nullptr, 25},
    {3968, "json_typeof", 25, {114}, Volatility::kImmutable, true, json_type_of},
    {3956, "json_array_length", 23, {114}, Volatility::kImmutable, true, json_array_length<false>},
    {3261, "json_strip_nulls", 114, {114}, Volatility::kImmutable, true, json_strip_nulls<false>},
    {3478, "jsonb_object_field", 3802, {3802, 25}, Volatility::kImmutable, true, jsonb_item<false>},
    {3214, "jsonb_object_field_text", 25, {3802, 25}, Volatility::kImmutable, true, jsonb_item<true>},
    {3215, "jsonb_array_element", 3802, {3802, 23}, Volatility::kImmutable, true, jsonb_item<false>},
    {3216, "jsonb_array_element_text", 25, {3802, 23}, Volatility::kImmutable, true, jsonb_item<true>},
    {3217, "jsonb_extract_path", 3802, {3802, 1009}, Volatility::kImmutable, true, extract_path<false, true>, nullptr, 25},
    {3940, "jsonb_extract_path_text", 25, {3802, 1009}, Volatility::kImmutable, true, extract_path<true, true>, nullptr, 25},
    {3210, "jsonb_typeof", 25, {3802}, Volatility::kImmutable, true, json_type_of},
    {3207, "jsonb_array_length", 23, {3802}, Volatility::kImmutable, true, json_array_length<true>},
    {3262, "jsonb_strip_nulls", 3802, {3802}, Volatility::kImmutable, true, json_strip_nulls<true>},
    {3306, "jsonb_pretty", 25, {3802}, Volatility::kImmutable, true, jsonb_pretty},
    {4046, "jsonb_contains", 16, {3802, 3802}, Volatility::kImmutable, true, jsonb_contains},
    {4050, "jsonb_contained", 16, {3802, 3802}, Volatility::kImmutable, true, jsonb_contained},
    {4047, "jsonb_exists", 16, {3802, 25}, Volatility::kImmutable, true, exists},
    {4048, "jsonb_exists_any", 16, {3802, 1009}, Volatility::kImmutable, true, exists_many<false>},
    {4049, "jsonb_exists_all", 16, {3802, 1009}, Volatility::kImmutable, true, exists_many<true>},
    {3301, "jsonb_concat", 3802, {3802, 3802}, Volatility::kImmutable, true, jsonb_concat},
    {3302, "jsonb_delete", 3802, {3802, 25}, Volatility::kImmutable, true, delete_name},
    {3303, "jsonb_delete", 3802, {3802, 23}, Volatility::kImmutable, true, delete_element},
    {3343, "jsonb_delete", 3802, {3802, 1009}, Volatility::kImmutable, true, delete_names, nullptr, 25},
    {3304, "jsonb_delete_path", 3802, {3802, 1009}, Volatility::kImmutable, true, delete_path},
    {3305, "jsonb_set", 3802, {3802, 1009, 3802, 16}, Volatility::kImmutable, true, jsonb_set, nullptr, 0, false, 1},
    {5054, "jsonb_set_lax", 3802, {3802, 1009, 3802, 16, 25}, Volatility::kImmutable, false, jsonb_set_lax, nullptr, 0, false, 2},
    {3579, "jsonb_insert", 3802, {3802, 1009, 3802, 16}, Volatility::kImmutable, true, jsonb_insert, nullptr, 0, false, 1},
    rows({3955, "json_array_elements", 114, {114}, Volatility::kImmutable, true, nullptr, array_elements<false, false>}, kJsonValue),
    rows({3969, "json_array_elements_text", 25, {114}, Volatility::kImmutable, true, nullptr, array_elements<true, false>}, kTextValue),
    rows({3958, "json_each", 2249, {114}, Volatility::kImmutable, true, nullptr, each<false, false>}, kEachJson),
    rows({3959, "json_each_text", 2249, {114}, Volatility::kImmutable, true, nullptr, each<true, false>}, kEachText),
    {3957, "json_object_keys", 25, {114}, Volatility::kImmutable, true, nullptr, object_keys<false>},
    rows({3219, "jsonb_array_elements", 3802, {3802}, Volatility::kImmutable, true, nullptr, array_elements<false, true>}, kJsonbValue),
    rows({3465, "jsonb_array_elements_text", 25, {3802}, Volatility::kImmutable, true, nullptr, array_elements<true, true>}, kTextValue),
    rows({3208, "jsonb_each", 2249, {3802}, Volatility::kImmutable, true, nullptr, each<false, true>}, kEachJsonb),
    rows({3932, "jsonb_each_text", 2249, {3802}, Volatility::kImmutable, true, nullptr, each<true, true>}, kEachText),
    {3931, "jsonb_object_keys", 25, {3802}, Volatility::kImmutable, true, nullptr, object_keys<true>},
    // clang-format on
};

}  // namespace

bool is_jsonb_step(const FunctionInfo& function) {
  return function.fn == jsonb_item<false> || function.fn == jsonb_item<true>;
}

BytesView jsonb_step(const JsonbReader& document, BytesView part, const Datum& key) {
  if (key.holds_bytes()) return document.member(part, key.as_bytes());
  const int64_t index = key.as_int();
  // PostgreSQL stores a scalar as an array of one, and lets that show.
  if (!is_container(part)) return index == 0 || index == -1 ? part : BytesView();
  return document.element(part, index);
}

Result<Datum> json_result(BytesView found, bool as_text) {
  if (found.empty() || (as_text && json_kind(found) == JsonKind::kNull)) return Datum::null();
  if (!as_text || json_kind(found) != JsonKind::kString) return Datum::of_bytes(found);
  if (found.find('\\') == BytesView::npos)
    return Datum::of_bytes(found.substr(1, found.size() - 2));
  ASSIGN_OR_RETURN(const std::string text, json_unquote(found));
  return Datum::of_bytes(text);
}

std::span<const FunctionInfo> json_functions() { return kJsonFunctions; }

}  // namespace quorate::sql
