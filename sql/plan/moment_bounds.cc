#include "sql/plan/moment_bounds.h"

#include "values/types/time/moment_order.h"

namespace quorate::sql {
namespace {

// The value as the comparison operators see it: a date becomes its midnight, and with kToUtc a local
// time becomes an instant.
template <bool kToUtc>
Result<Datum> widened_moment(EvalContext& context, std::span<const Datum> args) {
  int64_t micros = args[0].as_int();
  if (context.arg_types[0].oid == oid::kDate) micros = midnight_for_comparison(micros);
  return Datum::of_int(kToUtc ? instant_for_comparison(micros, context.io.time_zone) : micros);
}

// Local times are not ordered as their instants are where the clocks change. So the bound takes the
// least (or greatest) offset from UTC that the zone has in the days around the instant.
int64_t local_bound(int64_t instant, bool lower, const TimeZone* zone) {
  constexpr int64_t kDaysAround = 3;
  const int64_t everything = lower ? kTimestampMinusInfinity : kTimestampInfinity;
  int64_t bound = lower ? kTimestampInfinity : kTimestampMinusInfinity;
  for (int64_t shift = -kDaysAround * kMicrosPerDay; shift <= kDaysAround * kMicrosPerDay;
       shift += kMicrosPerDay) {
    const Result<int64_t> local = timestamp_of_timestamptz(instant + shift, zone);
    if (!local.ok()) return everything;
    bound = lower ? std::min(bound, *local - shift) : std::max(bound, *local - shift);
  }
  return bound;
}

template <Oid kColumn, bool kLower>
Result<Datum> narrowed_moment(EvalContext& context, std::span<const Datum> args) {
  int64_t micros = args[0].as_int();
  if (context.arg_types[0].oid == oid::kTimestamptz && !is_infinite_timestamp(micros))
    micros = local_bound(micros, kLower, context.io.time_zone);
  if (kColumn != oid::kDate) return Datum::of_int(micros);
  if (is_infinite_timestamp(micros))
    return Datum::of_int(micros > 0 ? kDateInfinity : kDateMinusInfinity);
  return Datum::of_int(micros / kMicrosPerDay - (micros % kMicrosPerDay < 0 ? 1 : 0));
}

// These are in no catalog. Only plans call them.
constexpr FunctionInfo moment_conversion(std::string_view name, Oid result, ScalarFn fn) {
  FunctionInfo out;
  out.name = name;
  out.result = result;
  out.volatility = Volatility::kStable;
  out.fn = fn;
  out.wants_types = true;
  return out;
}

constexpr FunctionInfo kAsTimestamp =
    moment_conversion("timestamp", oid::kTimestamp, widened_moment<false>);
constexpr FunctionInfo kAsTimestamptz =
    moment_conversion("timestamptz", oid::kTimestamptz, widened_moment<true>);
constexpr FunctionInfo kEarliestDate =
    moment_conversion("earliest_date", oid::kDate, narrowed_moment<oid::kDate, true>);
constexpr FunctionInfo kLatestDate =
    moment_conversion("latest_date", oid::kDate, narrowed_moment<oid::kDate, false>);
constexpr FunctionInfo kEarliestTimestamp = moment_conversion(
    "earliest_timestamp", oid::kTimestamp, narrowed_moment<oid::kTimestamp, true>);
constexpr FunctionInfo kLatestTimestamp =
    moment_conversion("latest_timestamp", oid::kTimestamp, narrowed_moment<oid::kTimestamp, false>);

}  // namespace

std::vector<MomentBound> moment_bounds(Oid column, ComparisonKind kind, Oid value) {
  if (kind == ComparisonKind::kNotEqual || column == value || !is_moment(column) ||
      !is_moment(value))
    return {};
  if (column == oid::kTimestamptz) return {{kind, &kAsTimestamptz, true}};
  if (column == oid::kTimestamp && value == oid::kDate) return {{kind, &kAsTimestamp, true}};
  std::vector<MomentBound> out;
  const bool date = column == oid::kDate;
  if (kind != ComparisonKind::kLess && kind != ComparisonKind::kLessEqual)
    out.push_back({ComparisonKind::kGreaterEqual, date ? &kEarliestDate : &kEarliestTimestamp});
  if (kind != ComparisonKind::kGreater && kind != ComparisonKind::kGreaterEqual)
    out.push_back({ComparisonKind::kLessEqual, date ? &kLatestDate : &kLatestTimestamp});
  return out;
}

}  // namespace quorate::sql
