// States of the aggregates with WITHIN GROUP, for aggregate.cc. Their rows come sorted.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "values/functions/eval_context.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/time/interval.h"

namespace quorate::sql {

// Arguments: a fraction or an array of them, and the value.
template <bool kContinuous>
struct PercentileState {
  Datum fractions;
  std::vector<Datum> values;
  size_t heap = 0;

  Status step(EvalContext&, std::span<const Datum> a) {
    if (values.empty()) fractions = a[0].own();
    values.push_back(a[1].own());
    heap += values.back().heap_bytes();
    return {};
  }
  Result<Datum> finish(EvalContext& ctx) {
    if (values.empty()) return Datum::null();
    if (fractions.holds_double()) return at(fractions.as_double());
    Array out = Array::open(fractions);
    out.element = ctx.arg_types[1].oid;
    for (Datum& d : out.values) {
      if (d.is_null()) continue;
      ASSIGN_OR_RETURN(d, at(d.as_double()));
    }
    return out.to_datum();
  }
  size_t memory() const { return heap + values.capacity() * sizeof(Datum); }

  Result<Datum> at(double fraction) const {
    if (!(fraction >= 0 && fraction <= 1))
      return invalid_argument(fmt::format("percentile value {:g} is not between 0 and 1", fraction),
                              sqlstate::kNumericValueOutOfRange);
    const auto count = static_cast<double>(values.size());
    if (!kContinuous)
      return values[static_cast<size_t>(std::max(1.0, std::ceil(fraction * count))) - 1];
    const double position = fraction * (count - 1), part = position - std::floor(position);
    const Datum& low = values[static_cast<size_t>(position)];
    if (part == 0) return low;
    const Datum& high = values[static_cast<size_t>(position) + 1];
    if (low.holds_double())
      return Datum::of_double(low.as_double() + part * (high.as_double() - low.as_double()));
    ASSIGN_OR_RETURN(Interval v, interval_negate(Interval::from_datum(low)));
    ASSIGN_OR_RETURN(v, interval_add(v, Interval::from_datum(high)));
    ASSIGN_OR_RETURN(v, interval_multiply(v, part));
    ASSIGN_OR_RETURN(v, interval_add(v, Interval::from_datum(low)));
    return v.to_datum();
  }
};

// The first of the most frequent values.
struct ModeState {
  Datum best, last;
  int64_t best_count = 0, last_count = 0;

  Status step(EvalContext& ctx, std::span<const Datum> a) {
    const Type& type = ctx.arg_types[0];
    if (last.is_null() || compare(type.oid, type.order, last, a[0]) != 0) {
      last = a[0].own();
      last_count = 0;
    }
    if (++last_count > best_count) {
      best = last;
      best_count = last_count;
    }
    return {};
  }
  Result<Datum> finish(EvalContext&) { return best; }
  size_t memory() const { return best.heap_bytes(); }
};

}  // namespace quorate::sql
