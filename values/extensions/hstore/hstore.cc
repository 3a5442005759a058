// hstore: a set of texts as keys, each with a text or null as its value.
#include <algorithm>

#include "values/extensions/available.h"
#include "values/extensions/hstore/classes.h"
#include "values/extensions/hstore/conversions.h"
#include "values/extensions/hstore/forms.h"
#include "values/extensions/hstore/pairs.h"
#include "values/extensions/type_functions.h"
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace hstore {
namespace {

using extended::Args, extended::converted, extended::pure, extended::swapped;
using oid::kBool, oid::kInt4, oid::kInt8, oid::kJson, oid::kJsonb, oid::kText, oid::kTextArray;
using type_functions::holds;

// --- by key; a null among the keys of an array counts as none ---

std::optional<Pair> pair_at(const Datum& hstore, const Datum& key) {
  return key.is_null() ? std::nullopt : Pairs(hstore).find(key.as_bytes());
}

Datum value_of(const std::optional<Pair>& pair) {
  return pair && pair->value ? Datum::of_bytes(*pair->value) : Datum::null();
}

Result<Datum> fetch(EvalContext&, Args a) { return value_of(pair_at(a[0], a[1])); }

Result<Datum> fetch_each(EvalContext&, Args a) {
  Array array = Array::open(a[1]);
  for (Datum& element : array.values) {
    const std::optional<Pair> pair = pair_at(a[0], element);
    element = pair && pair->value ? Datum::view(*pair->value) : Datum::null();
  }
  return array.to_datum();
}

Result<Datum> slice(EvalContext&, Args a) {
  std::vector<Pair> pairs;
  for (const Datum& key : Array::open(a[1]).values)
    if (const std::optional<Pair> pair = pair_at(a[0], key)) pairs.push_back(*pair);
  return make(std::move(pairs));
}

Result<Datum> has_key(EvalContext&, Args a) {
  return Datum::of_bool(pair_at(a[0], a[1]).has_value());
}

Result<Datum> has_value(EvalContext&, Args a) {
  const std::optional<Pair> pair = pair_at(a[0], a[1]);
  return Datum::of_bool(pair && pair->value);
}

Result<Datum> has_any_key(EvalContext&, Args a) {
  return Datum::of_bool(std::ranges::any_of(
      Array::open(a[1]).values, [&](const Datum& key) { return pair_at(a[0], key).has_value(); }));
}

Result<Datum> has_all_keys(EvalContext&, Args a) {
  return Datum::of_bool(std::ranges::all_of(Array::open(a[1]).values, [&](const Datum& key) {
    return key.is_null() || pair_at(a[0], key);
  }));
}

Result<Datum> has_pairs(EvalContext&, Args a) {
  const Pairs whole(a[0]);
  return Datum::of_bool(std::ranges::all_of(
      Pairs(a[1]).all(), [&](const Pair& pair) { return whole.find(pair.key) == pair; }));
}

// --- changes ---

Result<Datum> without_key(EvalContext&, Args a) {
  std::vector<Pair> pairs = Pairs(a[0]).all();
  std::erase_if(pairs, [&](const Pair& pair) { return pair.key == a[1].as_bytes(); });
  return make(std::move(pairs));
}

Result<Datum> without_pairs(EvalContext&, Args a) {
  std::vector<Pair> pairs = Pairs(a[0]).all();
  const Pairs unwanted(a[1]);
  std::erase_if(pairs, [&](const Pair& pair) { return unwanted.find(pair.key) == pair; });
  return make(std::move(pairs));
}

Result<Datum> without_keys(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum unwanted, slice(ctx, a));
  return without_pairs(ctx, std::array{a[0], unwanted});
}

// `old` may be null.
Result<Datum> overlaid(const Datum& old, std::vector<Pair> pairs) {
  if (!old.is_null()) std::ranges::copy(Pairs(old).all(), std::back_inserter(pairs));
  return make(std::move(pairs));
}

Result<Datum> joined(EvalContext&, Args a) { return overlaid(a[0], Pairs(a[1]).all()); }

Result<Datum> with_value(const Datum& old, BytesView key, const Datum& value) {
  return overlaid(old, {pair_of(key, value)});
}

Result<Datum> single_pair(EvalContext&, Args a) {
  return a[0].is_null() ? Datum::null() : of_alternating(a);
}

// --- as arrays, rows and JSON ---

enum class Part : uint8_t { kKeys, kValues, kBoth };

std::vector<Datum> words_of(const Datum& hstore, Part part) {
  std::vector<Datum> words;
  const Pairs pairs(hstore);
  for (size_t i = 0; i < pairs.size(); ++i) {
    const Pair pair = pairs[i];
    if (part != Part::kValues) words.push_back(Datum::of_bytes(pair.key));
    if (part != Part::kKeys) words.push_back(value_of(pair));
  }
  return words;
}

template <Part kPart>
Result<Datum> as_array(EvalContext&, Args a) {
  return Array::of(kText, words_of(a[0], kPart)).to_datum();
}

Result<Datum> as_matrix(EvalContext&, Args a) {
  Array array = Array::of(kText, words_of(a[0], Part::kBoth));
  if (!array.values.empty()) array.dimensions = {{array.dimensions[0].length / 2, 1}, {2, 1}};
  return array.to_datum();
}

template <Part kPart>
Result<std::unique_ptr<RowGenerator>> as_rows(EvalContext&, Args a) {
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(words_of(a[0], kPart), kPart == Part::kBoth ? 2 : 1));
}

template <Oid kResult>
Result<Datum> as_loose_json(EvalContext&, Args a) {
  return to_json(a[0], kResult, true);
}

Result<Datum> cast_hstore(const IoContext&, Type, Type to, bool, const Datum& v) {
  return to.oid == kType ? from_array(v) : to_json(v, to.oid, false);
}

constexpr ScalarFn kOrder = type_functions::cmp<kType>;
constexpr OutColumn kPairColumns[] = {{"key", kText}, {"value", kText}};
constexpr Oid kFetch = 14204;

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(14200, "hstore_in", kType, {oid::kCstring}, type_functions::in<kType>),
    pure(14201, "hstore_out", oid::kCstring, {kType}, type_functions::out<kType>),
    pure(14202, "hstore_recv", kType, {oid::kInternal}, type_functions::recv<kType>),
    pure(14203, "hstore_send", oid::kBytea, {kType}, type_functions::send<kType>),
    pure(kFetch, "fetchval", kText, {kType, kText}, fetch),
    pure(14205, "slice_array", kTextArray, {kType, kTextArray}, fetch_each),
    pure(14206, "slice", kType, {kType, kTextArray}, slice),
    pure(14207, "exist", kBool, {kType, kText}, has_key),
    pure(14208, "isexists", kBool, {kType, kText}, has_key),
    pure(14209, "exists_any", kBool, {kType, kTextArray}, has_any_key),
    pure(14210, "exists_all", kBool, {kType, kTextArray}, has_all_keys),
    pure(14211, "defined", kBool, {kType, kText}, has_value),
    pure(14212, "isdefined", kBool, {kType, kText}, has_value),
    pure(14213, "delete", kType, {kType, kText}, without_key),
    pure(14214, "delete", kType, {kType, kTextArray}, without_keys),
    pure(14215, "delete", kType, {kType, kType}, without_pairs),
    pure(14216, "hs_concat", kType, {kType, kType}, joined),
    pure(14217, "hs_contains", kBool, {kType, kType}, has_pairs),
    pure(14218, "hs_contained", kBool, {kType, kType}, swapped<has_pairs>),
    {14219, "tconvert", kType, {kText, kText}, Volatility::kImmutable, false, single_pair},
    {14220, "hstore", kType, {kText, kText}, Volatility::kImmutable, false, single_pair},
    {14221, "hstore", kType, {kTextArray, kTextArray}, Volatility::kImmutable, false, from_arrays},
    pure(14222, "hstore", kType, {kTextArray}, converted<kTextArray, kType>),
    {14223, "hstore", kType, {oid::kRecord}, Volatility::kImmutable, false, catching<from_row>, nullptr, 0, true},
    {14224, "populate_record", oid::kAnyElement, {oid::kAnyElement, kType}, Volatility::kImmutable, false, populate_row, nullptr, 0, true},
    pure(14225, "hstore_to_json", kJson, {kType}, converted<kType, kJson>),
    pure(14226, "hstore_to_jsonb", kJsonb, {kType}, converted<kType, kJsonb>),
    pure(14227, "hstore_to_json_loose", kJson, {kType}, as_loose_json<kJson>),
    pure(14228, "hstore_to_jsonb_loose", kJsonb, {kType}, as_loose_json<kJsonb>),
    pure(14229, "hstore_to_array", kTextArray, {kType}, as_array<Part::kBoth>),
    pure(14230, "hstore_to_matrix", kTextArray, {kType}, as_matrix),
    pure(14231, "akeys", kTextArray, {kType}, as_array<Part::kKeys>),
    pure(14232, "avals", kTextArray, {kType}, as_array<Part::kValues>),
    {14233, "skeys", kText, {kType}, Volatility::kImmutable, true, nullptr, as_rows<Part::kKeys>},
    {14234, "svals", kText, {kType}, Volatility::kImmutable, true, nullptr, as_rows<Part::kValues>},
    {14235, "each", oid::kRecord, {kType}, Volatility::kImmutable, true, nullptr, as_rows<Part::kBoth>, 0, false, 0, kPairColumns},
    pure(14240, "hstore_eq", kBool, {kType, kType}, holds<kOrder, std::equal_to>),
    pure(14241, "hstore_ne", kBool, {kType, kType}, holds<kOrder, std::not_equal_to>),
    pure(14242, "hstore_lt", kBool, {kType, kType}, holds<kOrder, std::less>),
    pure(14243, "hstore_le", kBool, {kType, kType}, holds<kOrder, std::less_equal>),
    pure(14244, "hstore_gt", kBool, {kType, kType}, holds<kOrder, std::greater>),
    pure(14245, "hstore_ge", kBool, {kType, kType}, holds<kOrder, std::greater_equal>),
    pure(14246, "hstore_cmp", kInt4, {kType, kType}, kOrder),
    pure(14247, "hstore_hash", kInt4, {kType}, type_functions::hash_as_text),
    pure(14248, "hstore_hash_extended", kInt8, {kType, kInt8}, type_functions::hash_as_text),
};

constexpr OperatorInfo kOperators[] = {
    {kContains, "@>", kType, kType, kBool, 14217, 14304},
    {kHasKey, "?", kType, kText, kBool, 14207},
    {kHasAnyKey, "?|", kType, kTextArray, kBool, 14209},
    {kHasAllKeys, "?&", kType, kTextArray, kBool, 14210},
    {14304, "<@", kType, kType, kBool, 14218, kContains},
    {14305, "->", kType, kText, kText, kFetch},
    {14306, "->", kType, kTextArray, kTextArray, 14205},
    {14307, "-", kType, kText, kType, 14213},
    {14308, "-", kType, kTextArray, kType, 14214},
    {14309, "-", kType, kType, kType, 14215},
    {14310, "||", kType, kType, kType, 14216},
    {14311, "%%", 0, kType, kTextArray, 14229},
    {14312, "%#", 0, kType, kTextArray, 14230},
    {14313, "#=", oid::kAnyElement, kType, oid::kAnyElement, 14224},
    {14320, "=", kType, kType, kBool, 14240, 14320, 14321, ComparisonKind::kEqual},
    {14321, "<>", kType, kType, kBool, 14241, 14321, 14320, ComparisonKind::kNotEqual},
    {14322, "#<#", kType, kType, kBool, 14242, 14324, 14325, ComparisonKind::kLess},
    {14323, "#<=#", kType, kType, kBool, 14243, 14325, 14324, ComparisonKind::kLessEqual},
    {14324, "#>#", kType, kType, kBool, 14244, 14322, 14323, ComparisonKind::kGreater},
    {14325, "#>=#", kType, kType, kBool, 14245, 14323, 14322, ComparisonKind::kGreaterEqual},
};
// clang-format on

constexpr CastInfo kCasts[] = {
    {14350, kTextArray, kType, 14222, CastContext::kExplicit, 'f', cast_hstore},
    {14351, kType, kJson, 14225, CastContext::kExplicit, 'f', cast_hstore},
    {14352, kType, kJsonb, 14226, CastContext::kExplicit, 'f', cast_hstore},
};

constexpr BtreeClass kBtreeClasses[] = {
    {14360, "btree_hstore_ops", 14361, kType, 14320, "btree_hstore_ops"}};

constexpr TypeInfo kInfo = {.oid = kType,
                            .name = "hstore",
                            .sql_name = "hstore",
                            .array = kType + 1,
                            .storage = 'x',
                            .io_stem = "hstore_"};

constexpr ExtensionType kTypes[] = {{
    .info = kInfo,
    .array = array_row(kInfo, "_hstore"),
    .ops = {.input = read_text, .output = write_text, .receive = read_binary, .send = write_binary},
    .casts = kCasts,
    .classes = kBtreeClasses,
    .subscript = kFetch,
    .assign = with_value,
    .is_valid = is_well_formed,
}};

}  // namespace
}  // namespace hstore

ExtensionInfo hstore_extension() {
  return {.name = "hstore",
          .version = "1.8",
          .comment = "data type for storing sets of (key, value) pairs",
          .first_oid = 14200,
          .last_oid = 14399,
          .types = hstore::kTypes,
          .functions = hstore::kFunctions,
          .operators = hstore::kOperators,
          .classes = hstore::operator_classes(),
          .absent_functions = "ghstore_ gin_ hstore_"};
}

}  // namespace quorate::sql
