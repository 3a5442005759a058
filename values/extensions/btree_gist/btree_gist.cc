// btree_gist: GiST classes of ordered types, and the distance of two such values.
#include "values/extensions/available.h"
#include "values/functions/index/terms.h"
#include "values/types/compare.h"
#include "values/types/time/interval.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace btree_gist {
namespace {

// Its family has the next OID. Values of some types may be too long for a key.
constexpr IndexClass gist_class(Oid number, std::string_view name, Oid type, bool keyed = true) {
  return {number, IndexMethod::kGist, name, number + 1, type, 0, true, &kOrderedTerms, keyed};
}

constexpr IndexClass kClasses[] = {
    gist_class(14800, "gist_oid_ops", oid::kOid),
    gist_class(14802, "gist_int2_ops", oid::kInt2),
    gist_class(14804, "gist_int4_ops", oid::kInt4),
    gist_class(14806, "gist_int8_ops", oid::kInt8),
    gist_class(14808, "gist_float4_ops", oid::kFloat4),
    gist_class(14810, "gist_float8_ops", oid::kFloat8),
    gist_class(14812, "gist_timestamp_ops", oid::kTimestamp),
    gist_class(14814, "gist_timestamptz_ops", oid::kTimestamptz),
    gist_class(14816, "gist_time_ops", oid::kTime),
    gist_class(14818, "gist_timetz_ops", oid::kTimetz),
    gist_class(14820, "gist_date_ops", oid::kDate),
    gist_class(14822, "gist_interval_ops", oid::kInterval),
    gist_class(14824, "gist_cash_ops", oid::kMoney),
    gist_class(14826, "gist_macaddr_ops", oid::kMacaddr),
    gist_class(14828, "gist_text_ops", oid::kText, false),
    gist_class(14830, "gist_bpchar_ops", oid::kBpchar, false),
    gist_class(14832, "gist_bytea_ops", oid::kBytea, false),
    gist_class(14834, "gist_numeric_ops", oid::kNumeric, false),
    gist_class(14836, "gist_bit_ops", oid::kBit, false),
    gist_class(14838, "gist_vbit_ops", oid::kVarbit, false),
    gist_class(14840, "gist_inet_ops", oid::kInet),
    gist_class(14842, "gist_cidr_ops", oid::kCidr),
    gist_class(14844, "gist_uuid_ops", oid::kUuid),
    gist_class(14846, "gist_macaddr8_ops", oid::kMacaddr8),
    gist_class(14848, "gist_enum_ops", oid::kAnyEnum),
    gist_class(14850, "gist_bool_ops", oid::kBool),
};

template <Oid kType>
Result<Datum> distance(EvalContext& context, std::span<const Datum> args) {
  const bool ascend = compare(kType, args[0], args[1]) < 0;
  const Datum ordered[] = {args[ascend ? 1 : 0], args[ascend ? 0 : 1]};
  if constexpr (kType == oid::kTimestamp || kType == oid::kTimestamptz) {
    const auto infinite = [](const Datum& t) {
      return t.as_int() == INT64_MAX || t.as_int() == INT64_MIN;
    };
    if (infinite(args[0]) || infinite(args[1])) {
      Interval longest;
      longest.months = longest.days = INT32_MAX;
      longest.micros = INT64_MAX;
      return longest.to_datum();
    }
  }
  constexpr Oid kAs = kType == oid::kOid ? oid::kInt8 : kType;
  static const ScalarFn subtract = find_function(find_operator("-", kAs, kAs)->function)->fn;
  return subtract(context, std::span(ordered));
}

template <Oid kType, Oid kResult = kType>
constexpr FunctionInfo distance_function(Oid number, std::string_view name) {
  return {number, name, kResult, {kType, kType}, Volatility::kImmutable, true, distance<kType>};
}

constexpr FunctionInfo kFunctions[] = {
    distance_function<oid::kMoney>(14900, "cash_dist"),
    distance_function<oid::kDate, oid::kInt4>(14902, "date_dist"),
    distance_function<oid::kFloat4>(14904, "float4_dist"),
    distance_function<oid::kFloat8>(14906, "float8_dist"),
    distance_function<oid::kInt2>(14908, "int2_dist"),
    distance_function<oid::kInt4>(14910, "int4_dist"),
    distance_function<oid::kInt8>(14912, "int8_dist"),
    distance_function<oid::kInterval>(14914, "interval_dist"),
    distance_function<oid::kOid>(14916, "oid_dist"),
    distance_function<oid::kTime, oid::kInterval>(14918, "time_dist"),
    distance_function<oid::kTimestamp, oid::kInterval>(14920, "ts_dist"),
    distance_function<oid::kTimestamptz, oid::kInterval>(14922, "tstz_dist"),
};

// Each has the OID after its function's.
std::vector<OperatorInfo> distance_operators() {
  std::vector<OperatorInfo> out;
  for (const FunctionInfo& f : kFunctions)
    out.push_back({f.oid + 1, "<->", f.args[0], f.args[1], f.result, f.oid, f.oid + 1});
  return out;
}

}  // namespace
}  // namespace btree_gist

ExtensionInfo btree_gist_extension() {
  static const std::vector<OperatorInfo> operators = btree_gist::distance_operators();
  return {.name = "btree_gist",
          .version = "1.7",
          .comment = "support for indexing common datatypes in GiST",
          .first_oid = 14800,
          .last_oid = 14999,
          .functions = btree_gist::kFunctions,
          .operators = operators,
          .classes = btree_gist::kClasses,
          .absent_functions = "gbt"};
}

}  // namespace quorate::sql
