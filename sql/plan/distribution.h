// What the statistics of one column say about a comparison. All shares are of the table's rows.
#pragma once

#include "sql/plan/access_path.h"
#include "sql/statistics/statistics.h"

namespace quorate::sql {

// A smaller share is none.
inline constexpr double kRoundingError = 1e-9;

// The form in which statistics hold a value.
Bytes statistics_key(Type type, const Datum& value);

struct Distribution {
  const ColumnStatistics& column;
  double distinct;

  double not_null() const { return 1 - column.null_share; }
  double uncommon() const;  // the values that are not in the list of common ones
  double of_key(const Bytes& key) const;
  double equal(Type type, const std::optional<Datum>& value) const;  // none: an unknown value
  double below(Type type, const Datum& value, bool or_equal) const;
  double any_of(Type type, const ColumnCondition& c) const;
  // Tries a condition on the listed values, which stand in for its first argument. It must have no
  // other input. None: there are too few values, or it has failed for one.
  std::optional<double> passing(const Expr& condition) const;
};

}  // namespace quorate::sql
