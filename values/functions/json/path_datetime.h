// The dates and times that the jsonpath method .datetime() makes.
#pragma once

#include <optional>

#include "values/types/type.h"

namespace quorate::sql {

struct PathDateTime {
  Oid type = 0;  // date, time, timetz, timestamp or timestamptz
  Datum value;
  std::string json;
};

// Without a pattern the ISO forms are tried.
Result<PathDateTime> read_path_datetime(std::string_view text,
                                        const std::optional<std::string>& pattern);
// None for a time and a date. 0A000 where the time zone is needed but may not be used.
Result<std::optional<int>> compare_path_datetimes(const PathDateTime& a, const PathDateTime& b,
                                                  const IoContext& io, bool use_zone);

}  // namespace quorate::sql
