#include "sql/catalog/gin.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/limits.h"
#include "base/work_meter.h"
#include "range/keys.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/key_limit.h"
#include "values/types/array.h"
#include "values/types/json.h"
#include "values/types/key_encoding.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

constexpr size_t kRowTermsMax = 200'000;

constexpr Oid kArrayOps = 10064, kJsonbOps = 10090, kJsonbPathOps = 10091;
constexpr GinClass kGinClasses[] = {
    {kArrayOps, "array_ops", 2745, oid::kAnyArray, oid::kAnyElement, true},
    {kJsonbOps, "jsonb_ops", 4036, oid::kJsonb, oid::kText, true},
    {kJsonbPathOps, "jsonb_path_ops", 4037, oid::kJsonb, oid::kInt4, false},
};

uint64_t extend_term(uint64_t hash, BytesView bytes) {
  for (char c : bytes) hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return hash;
}

uint64_t column_seed(size_t column) {
  return extend_term(0xcbf29ce484222325, Bytes(1, static_cast<char>(column)));
}

void add_array_terms(uint64_t seed, const Datum& value, GinTerms* out) {
  const Array array = Array::open(value);
  Bytes key;
  for (const Datum& element : array.values) {
    if (element.is_null()) continue;
    key.clear();
    encode_key(Type{array.element, -1}, element, false, false, key);
    out->push_back(extend_term(seed, key));
  }
}

size_t json_scalar_end(BytesView text, size_t at) {
  if (text[at] != '"') return std::min(text.find_first_of(",]}", at), text.size());
  for (++at; text[at] != '"';) at += text[at] == '\\' ? 2 : 1;
  return at + 1;
}

// One pass without recursion. Arrays add nothing to a path.
void add_json_terms(uint64_t seed, const Datum& value, bool with_keys, GinTerms* out) {
  const Bytes text = jsonb_canonical(value.as_bytes());
  std::vector<uint64_t> objects;  // the paths of those that are open
  uint64_t path = seed;
  for (size_t at = 0; at < text.size();) {
    if (text[at] == '{') objects.push_back(path);
    if (text[at] == '}') {
      path = objects.back();
      objects.pop_back();
    }
    if (BytesView("{}[],: ").find(text[at]) != BytesView::npos) {
      ++at;
      continue;
    }
    const BytesView scalar = BytesView(text).substr(at, json_scalar_end(text, at) - at);
    at += scalar.size();
    if (at == text.size() || text[at] != ':') {
      out->push_back(extend_term(path, scalar));
      continue;
    }
    const uint64_t key = extend_term(objects.back(), scalar);
    if (with_keys && objects.size() == 1 && text[0] == '{') out->push_back(key);
    path = extend_term(key, ":");
  }
}

// An outermost key and a string outside all objects have the same term: `?` finds both.
void add_name_term(uint64_t seed, const Datum& name, GinTerms* out) {
  if (name.is_null()) return;
  Bytes quoted;
  json_quote(name.as_bytes(), quoted);
  out->push_back(extend_term(seed, quoted));
}

void sort_terms(GinTerms* terms) {
  std::sort(terms->begin(), terms->end(), CountedLess());
  terms->erase(std::unique(terms->begin(), terms->end()), terms->end());
}

}  // namespace

std::span<const GinClass> gin_classes() { return kGinClasses; }

const GinClass* find_gin_class(Oid oid) {
  for (const GinClass& c : kGinClasses)
    if (c.oid == oid) return &c;
  return nullptr;
}

const GinClass* default_gin_class(Oid type) {
  type = stored_as(type);
  if (type == oid::kJsonb) return find_gin_class(kJsonbOps);
  return is_user_array(type) || element_type(type) != 0 ? find_gin_class(kArrayOps) : nullptr;
}

std::optional<GinOperator> gin_operator(Oid op) {
  using enum GinOperator;
  static constexpr std::pair<Oid, GinOperator> kOperators[] = {
      {2750, kArrayOverlaps}, {2751, kArrayContains}, {3246, kJsonContains},
      {3247, kHasKey},        {3248, kHasAnyKey},     {3249, kHasAllKeys}};
  for (const auto& [number, known] : kOperators)
    if (number == op) return known;
  return std::nullopt;
}

bool gin_supports(const IndexColumn& column, GinOperator op) {
  return column.operator_class != kJsonbPathOps || op == GinOperator::kJsonContains;
}

Result<GinTerms> gin_terms(const TableDescriptor& table, size_t index,
                           std::span<const Datum> values) {
  const IndexDescriptor& d = table.indexes[index];
  GinTerms out;
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i].is_null()) continue;
    const IndexColumn& c = d.columns[i];
    const Type type = c.column == 0 ? c.type : table.column(c.column)->type;
    if (stored_as(type.oid) == oid::kJsonb)
      add_json_terms(column_seed(i), values[i], gin_supports(c, GinOperator::kHasKey), &out);
    else
      add_array_terms(column_seed(i), values[i], &out);
  }
  sort_terms(&out);
  if (out.size() > kRowTermsMax)
    return resource_exhausted(fmt::format("row has {} entries in index \"{}\", maximum is {}",
                                          out.size(), d.name, kRowTermsMax));
  return out;
}

GinQuery gin_query(const IndexDescriptor& index, size_t column, GinOperator op,
                   const Datum& value) {
  using enum GinOperator;
  GinQuery out;
  if (value.is_null()) return out;
  out.all = op != kArrayOverlaps && op != kHasAnyKey;
  const uint64_t seed = column_seed(column);
  if (op == kArrayContains || op == kArrayOverlaps) {
    add_array_terms(seed, value, &out.terms);
  } else if (op == kJsonContains) {
    // Keys are in most rows: they are only worth reading if there is no scalar.
    add_json_terms(seed, value, false, &out.terms);
    if (out.terms.empty() && gin_supports(index.columns[column], kHasKey))
      add_json_terms(seed, value, true, &out.terms);
  } else if (op == kHasKey) {
    add_name_term(seed, value, &out.terms);
  } else {
    const Array names = Array::open(value);
    for (const Datum& name : names.values) add_name_term(seed, name, &out.terms);
  }
  sort_terms(&out.terms);
  return out;
}

Bytes gin_prefix(const TableDescriptor& table, size_t index, uint64_t term) {
  Bytes key = range::keys::index_prefix(table.storage, table.indexes[index].id);
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(term >> shift));
  return key;
}

Result<Bytes> gin_key(const TableDescriptor& table, size_t index, uint64_t term,
                      BytesView primary_key) {
  Bytes key = gin_prefix(table, index, term);
  key += primary_key.substr(primary_prefix(table).size());
  RETURN_IF_ERROR(check_key_size(key));
  return key;
}

}  // namespace quorate::sql
