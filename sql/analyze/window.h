// The description of a call with OVER. Its expressions are all in Expr::args, so that whatever
// visits expressions finds them: the function's arguments, FILTER, PARTITION BY, ORDER BY, and the
// offsets of the frame, in this order.
#pragma once

#include <string_view>
#include <vector>

#include "values/functions/registry.h"

namespace quorate::sql {

enum class WindowFunction : uint8_t {
  kAggregate,
  kRowNumber,
  kRank,
  kDenseRank,
  kPercentRank,
  kCumeDist,
  kNtile,
  kLag,
  kLead,
  kFirstValue,
  kLastValue,
  kNthValue
};

struct WindowFrame {
  enum class Unit : uint8_t { kRange, kRows, kGroups };
  enum class Bound : uint8_t { kUnbounded, kPreceding, kCurrentRow, kFollowing };
  enum class Exclude : uint8_t { kNothing, kCurrentRow, kGroup, kTies };

  Unit unit = Unit::kRange;
  Bound start = Bound::kUnbounded, end = Bound::kCurrentRow;
  Exclude exclude = Exclude::kNothing;

  static bool has_offset(Bound b) { return b == Bound::kPreceding || b == Bound::kFollowing; }
  // Whether a bound depends on the values of the ORDER BY column.
  bool by_value() const { return unit == Unit::kRange && (has_offset(start) || has_offset(end)); }
  bool operator==(const WindowFrame&) const = default;
};

struct WindowCall {
  struct Direction {
    bool descending = false, nulls_first = false;
    bool operator==(const Direction&) const = default;
  };

  WindowFunction function = WindowFunction::kAggregate;
  std::string_view name;
  const AggregateInfo* aggregate = nullptr;
  size_t arguments = 0, partition_keys = 0;
  bool has_filter = false;
  std::vector<Direction> order;
  WindowFrame frame;

  // Positions in Expr::args.
  size_t partition_at() const { return arguments + (has_filter ? 1 : 0); }
  size_t order_at() const { return partition_at() + partition_keys; }
  size_t offsets_at() const { return order_at() + order.size(); }
  bool operator==(const WindowCall&) const = default;
};

}  // namespace quorate::sql
