// How date, timestamp and timestamptz values are compared with each other. Unlike the casts between
// these types, the conversions for a comparison never fail.
#pragma once

#include "values/types/time/date_time.h"

namespace quorate::sql {

// The date as a timestamp. A date beyond the range of timestamps is later than all finite ones.
inline int64_t midnight_for_comparison(int64_t date) {
  if (is_infinite_date(date)) return date > 0 ? kTimestampInfinity : kTimestampMinusInfinity;
  int64_t micros = 0;
  return __builtin_mul_overflow(date, kMicrosPerDay, &micros) ? kTimestampInfinity - 1 : micros;
}

// The local time as a timestamptz.
inline int64_t instant_for_comparison(int64_t local, const TimeZone* zone) {
  if (local >= kTimestampInfinity - 1 || local == kTimestampMinusInfinity) return local;
  const Result<int64_t> utc = timestamptz_of_timestamp(local, zone);
  return utc.ok() ? *utc : local;
}

}  // namespace quorate::sql
