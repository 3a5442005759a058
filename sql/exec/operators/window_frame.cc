#include "sql/exec/operators/window_frame.h"

#include <algorithm>
#include <cmath>

#include "values/types/numbers/numeric.h"
#include "values/types/time/interval.h"

namespace quorate::sql {
namespace {

bool is_not_a_number(const Datum& d) {
  return d.holds_double() ? std::isnan(d.as_double()) : Numeric::from_datum(d).is_nan();
}

bool is_distance(const Datum& d, Oid type) {
  if (d.holds_int()) return d.as_int() >= 0;
  if (d.holds_double()) return d.as_double() >= 0;
  if (type == oid::kInterval) return Interval::from_datum(d).length() >= 0;
  return !is_not_a_number(d) && compare(type, d, numeric_of_int(0)) >= 0;
}

}  // namespace

bool FrameFinder::subtracts(bool end) const {
  return ((end ? frame_.end : frame_.start) == WindowFrame::Bound::kPreceding) !=
         order_[0].descending;
}

Status FrameFinder::set_offset(bool end, Datum offset, Oid type) {
  const std::string subject = end ? "frame ending offset" : "frame starting offset";
  if (offset.is_null())
    return invalid_argument(subject + " must not be null", sqlstate::kNullValueNotAllowed);
  if (type == oid::kInterval) {
    const Oid key = order_[0].type.oid;
    // A time of day ignores days and months, and does not wrap around.
    if (key == oid::kTime || key == oid::kTimetz)
      offset = Datum::of_int(Interval::from_datum(offset).micros);
    else
      edges_[end].shift =
          find_function(find_operator(subtracts(end) ? "-" : "+", key, type)->function)->fn;
  }
  if (!is_distance(offset, type))
    return invalid_argument(frame_.by_value()
                                ? "invalid preceding or following size in window function"
                                : subject + " must not be negative",
                            sqlstate::kInvalidPrecedingOrFollowingSize);
  edges_[end].offset = std::move(offset).own();
  return Status();
}

// Compares `value` with `current` moved by the offset, in ascending order. Neither is null.
Result<int> FrameFinder::compare_to_edge(bool end, const Datum& value, const Datum& current) {
  const Edge& edge = edges_[end];
  const Oid type = order_[0].type.oid;
  const int sign = subtracts(end) ? -1 : 1;
  if (type == oid::kTimetz) {
    int64_t micros = 0;  // a timetz begins with these
    Bytes moved(current.as_bytes());
    std::memcpy(&micros, moved.data(), sizeof micros);
    micros += sign * std::min(edge.offset.as_int(), 3 * kMicrosPerDay);  // reaches every value
    std::memcpy(moved.data(), &micros, sizeof micros);
    return compare(type, value, Datum::of_bytes(moved));
  }
  if (edge.offset.holds_int()) {
    const __int128 bound = static_cast<__int128>(edge.offset.as_int()) * sign + current.as_int();
    return value.as_int() < bound ? -1 : value.as_int() > bound ? 1 : 0;
  }
  Datum bound;
  if (edge.shift != nullptr) {
    const std::array<Datum, 2> moved = {current, edge.offset};
    ASSIGN_OR_RETURN(bound, edge.shift(eval_, moved));
    if (type != oid::kDate) return compare(type, value, bound);
    const std::array<Datum, 2> unmoved = {value, Interval().to_datum()};
    ASSIGN_OR_RETURN(Datum midnight, edge.shift(eval_, unmoved));
    return compare(oid::kTimestamp, midnight, bound);
  }
  if (type == oid::kNumeric) {
    ASSIGN_OR_RETURN(bound, sign < 0 ? numeric_subtract(current, edge.offset)
                                     : numeric_add(current, edge.offset));
  } else {
    bound = Datum::of_double(current.as_double() + sign * edge.offset.as_double());
  }
  // Infinity minus infinity reaches every number.
  if (is_not_a_number(bound) && !is_not_a_number(current)) return is_not_a_number(value) ? 1 : 0;
  return compare(type == oid::kNumeric ? type : oid::kFloat8, value, bound);
}

// The frame's first row, or the one after its last.
Result<size_t> FrameFinder::position(bool end, size_t row, size_t group) {
  const WindowFrame::Bound bound = end ? frame_.end : frame_.start;
  if (bound == WindowFrame::Bound::kUnbounded) return end ? peers_.rows : size_t{0};
  Edge& edge = edges_[end];
  if (frame_.unit != WindowFrame::Unit::kRange || bound == WindowFrame::Bound::kCurrentRow) {
    const bool by_rows = frame_.unit == WindowFrame::Unit::kRows;
    size_t at = (by_rows ? row : group) + (end ? 1 : 0);
    if (bound == WindowFrame::Bound::kPreceding)
      at -= std::min(at, static_cast<size_t>(edge.offset.as_int()));
    if (bound == WindowFrame::Bound::kFollowing) at += static_cast<size_t>(edge.offset.as_int());
    return by_rows ? std::min(at, peers_.rows) : peers_.start(at);
  }
  if (row == 0) edge.group = 0;
  const Datum& current = peers_.values[group];
  for (; edge.group < peers_.values.size(); ++edge.group) {
    const Datum& value = peers_.values[edge.group];
    // Nulls are near each other only.
    int order = edge.group < group ? -1 : edge.group > group ? 1 : 0;
    if (!value.is_null() && !current.is_null()) {
      ASSIGN_OR_RETURN(order, compare_to_edge(end, value, current));
      if (order_[0].descending) order = -order;
    }
    if (end ? order > 0 : order >= 0) break;
  }
  return peers_.start(edge.group);
}

Result<FrameRuns> FrameFinder::find(size_t row, size_t group) {
  ASSIGN_OR_RETURN(size_t begin, position(false, row, group));
  ASSIGN_OR_RETURN(size_t end, position(true, row, group));
  end = std::max(begin, end);
  FrameRuns runs;
  runs[0] = {begin, end};
  if (frame_.exclude == WindowFrame::Exclude::kNothing) return runs;
  const auto inside = [&](size_t at) { return std::clamp(at, begin, end); };
  const bool alone = frame_.exclude == WindowFrame::Exclude::kCurrentRow;
  runs[0].end = inside(alone ? row : peers_.start(group));
  if (frame_.exclude == WindowFrame::Exclude::kTies) runs[1] = {inside(row), inside(row + 1)};
  runs[2] = {inside(alone ? row + 1 : peers_.start(group + 1)), end};
  return runs;
}

}  // namespace quorate::sql
