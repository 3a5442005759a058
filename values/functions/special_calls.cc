#include "values/functions/special_calls.h"

#include <re2/re2.h>

#include <set>

#include "values/functions/aggregate_ops.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/key_encoding.h"
#include "values/types/xml.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

template <Oid kFunction>
Result<Datum> spread(EvalContext& ctx, Args a) {
  const FunctionInfo* f = find_function(kFunction);
  if (a.back().is_null() && f->name != "format") return Datum::null();
  Array all = a.back().is_null() ? Array() : Array::open(a.back());
  all.values.insert(all.values.begin(), a.begin(), a.end() - 1);
  const std::span<const Type> given = ctx.arg_types;
  std::vector<Type> types(given.begin(), given.end() - 1);
  types.resize(all.values.size(), Type{element_type(given.back().oid)});
  ctx.arg_types = types;
  Result<Datum> out = f->fn(ctx, all.values);
  ctx.arg_types = given;
  return out;
}

template <Oid... kFunctions>
std::vector<FunctionInfo> spreading_functions() {
  std::vector<FunctionInfo> out = {*find_function(kFunctions)...};
  const ScalarFn calls[] = {spread<kFunctions>...};
  for (size_t i = 0; i < out.size(); ++i) {
    out[i].fn = calls[i];
    out[i].variadic = oid::kAnyElement;
  }
  return out;
}

enum class Ranking : uint8_t { kRank, kDense, kPercent, kCumulative };

template <Ranking kRanking>
struct HypotheticalState {
  int64_t rows = 0, before = 0;
  std::set<Bytes> distinct;  // the keys of the rows before
  size_t heap = 0;

  Status step(EvalContext& ctx, Args a) {
    const size_t n = a.size() / 2;
    int c = 0;
    for (size_t i = 0; i < n && c == 0; ++i) {
      const Datum &row = a[n + i], &given = a[i];
      const bool nulls = row.is_null() || given.is_null();
      c = nulls ? row.is_null() - given.is_null()
                : compare(ctx.arg_types[i].oid, ctx.arg_types[i].order, row, given);
      if ((a.back().as_bytes()[i] & (nulls ? 2 : 1)) != 0) c = -c;
    }
    ++rows;
    if (c > 0 || (c == 0 && kRanking != Ranking::kCumulative)) return {};
    if (kRanking == Ranking::kDense) {
      Bytes key;
      for (size_t i = 0; i < n; ++i) encode_key(ctx.arg_types[i], a[n + i], false, false, key);
      if (!distinct.insert(key).second) return {};
      heap += key.size() + 2 * sizeof key;
    }
    ++before;
    return {};
  }
  Result<Datum> finish(EvalContext&) {
    const auto ratio = [](int64_t x, int64_t y) {
      return Datum::of_double(y == 0 ? 0 : static_cast<double>(x) / static_cast<double>(y));
    };
    if (kRanking == Ranking::kPercent) return ratio(before, rows);
    return kRanking == Ranking::kCumulative ? ratio(before + 1, rows + 1)
                                            : Datum::of_int(before + 1);
  }
  size_t memory() const { return heap; }
};

template <Ranking kRanking>
constexpr AggregateInfo ranking(Oid oid, std::string_view name, Oid result) {
  AggregateInfo a;
  a.oid = oid;
  a.name = name;
  a.result = result;
  a.skips_nulls = false;
  a.wants_types = true;
  a.ops = ops<HypotheticalState<kRanking>>();
  return a;
}

constexpr AggregateInfo kRankings[] = {
    ranking<Ranking::kRank>(3986, "rank", oid::kInt8),
    ranking<Ranking::kPercent>(3988, "percent_rank", oid::kFloat8),
    ranking<Ranking::kCumulative>(3990, "cume_dist", oid::kFloat8),
    ranking<Ranking::kDense>(3992, "dense_rank", oid::kInt8),
};

Result<Datum> parse_xml(EvalContext&, Args a) {
  return xml_input(a[0].as_bytes(), a[1].as_bool() ? XmlOption::kDocument : XmlOption::kContent);
}

Result<Datum> like_by_index(EvalContext& ctx, Args a) {
  static const FunctionInfo* const like = find_function(kNameLikeFunction);
  Result<Datum> matches = like->fn(ctx, a);
  if (matches.status().sqlstate() != sqlstate::kInvalidEscapeSequence) return matches;
  const BytesView pattern = a[1].as_bytes();
  for (size_t i = 0; i < pattern.size(); i += pattern[i] == '\\' ? 2 : 1)
    if (pattern[i] == '%' || pattern[i] == '_') return matches;
  return Datum::of_bool(false);
}

}  // namespace

const FunctionInfo* xml_parse_function() {
  static constexpr FunctionInfo kInfo{.name = "xmlparse",
                                      .result = oid::kXml,
                                      .args = {oid::kText, oid::kBool, oid::kBool},
                                      .fn = parse_xml};
  return &kInfo;
}

const FunctionInfo* indexed_name_like() {
  static constexpr FunctionInfo kInfo{.name = "namelike",
                                      .result = oid::kBool,
                                      .args = {oid::kName, oid::kText},
                                      .fn = like_by_index};
  return &kInfo;
}

const FunctionInfo* spreading_function(const FunctionInfo& f) {
  // num_nulls, num_nonnulls, concat, concat_ws, format, and those that build JSON.
  static const std::vector<FunctionInfo> all =
      spreading_functions<438, 440, 3058, 3059, 3539, 3198, 3200, 3271, 3273>();
  for (const FunctionInfo& s : all)
    if (s.oid == f.oid) return &s;
  return nullptr;
}

const AggregateInfo* hypothetical_aggregate(std::string_view name) {
  for (const AggregateInfo& a : kRankings)
    if (a.name == name) return &a;
  return nullptr;
}

std::vector<BuiltinParameter> builtin_parameters(std::string_view function) {
  if (function.starts_with("jsonb_path_") && is_function_name(function))
    return {{"target"}, {"path"}, {"vars", "{}"}, {"silent", "false"}};
  if (function == "jsonb_set")
    return {{"jsonb_in"}, {"path"}, {"replacement"}, {"create_if_missing", "true"}};
  if (function == "jsonb_set_lax")
    return {{"jsonb_in"},
            {"path"},
            {"replacement"},
            {"create_if_missing", "true"},
            {"null_value_treatment", "use_json_null"}};
  if (function == "jsonb_insert")
    return {{"jsonb_in"}, {"path"}, {"replacement"}, {"insert_after", "false"}};
  if (function == "parse_ident") return {{"str"}, {"strict", "true"}};
  if (function == "make_date") return {{"year"}, {"month"}, {"day"}};
  if (function == "make_time") return {{"hour"}, {"min"}, {"sec"}};
  if (function == "make_timestamp")
    return {{"year"}, {"month"}, {"mday"}, {"hour"}, {"min"}, {"sec"}};
  if (function == "make_interval")
    return {{"years", "0"}, {"months", "0"}, {"weeks", "0"}, {"days", "0"},
            {"hours", "0"}, {"mins", "0"},   {"secs", "0"}};
  return {};
}

bool is_unsupported_function(std::string_view name) {
  static const RE2 names(
      "(pg|txid|brin|gin|binary_upgrade)_.*|lo_(im|ex)port|"
      "xml.*|xpath(_exists)?|"
      "(table|query|cursor|schema|database)_to_xml.*|"
      "hash(int|float|oid|char|bpchar|name|enum|_array|_numeric|_record).*|bt.*cmp|"
      "(float[48]|int[248]|interval)_(accum|avg|combine|regr|sum|var|stddev).*|"
      "to_ascii|mxid_age");
  return !is_function_name(name) && RE2::FullMatch(std::string(name), names);
}

}  // namespace quorate::sql
