// States of array_agg over arrays and of the statistics of two variables, for aggregate.cc.
#pragma once

#include <algorithm>
#include <cmath>

#include "base/work_meter.h"
#include "values/functions/arrays/array_shapes.h"
#include "values/functions/eval_context.h"

namespace quorate::sql {

struct ArrayOfArraysState {
  EncodedArray out;
  Bytes elements;

  Status step(EvalContext&, std::span<const Datum> a) {
    if (a[0].is_null())
      return invalid_argument("cannot accumulate null arrays", sqlstate::kNullValueNotAllowed);
    const EncodedArray v = EncodedArray::open(a[0]);
    if (out.dimensions.empty()) {
      if (v.elements.empty())
        return invalid_argument("cannot accumulate empty arrays", sqlstate::kArraySubscriptError);
      out.element = v.element;
      out.dimensions.emplace_back();
      for (const ArrayDimension& d : v.dimensions) out.dimensions.push_back(d);
    }
    if (!std::ranges::equal(std::span(out.dimensions).subspan(1), v.dimensions))
      return invalid_argument("cannot accumulate arrays of different dimensionality",
                              sqlstate::kArraySubscriptError);
    ++out.dimensions[0].length;
    RETURN_IF_ERROR(checked_array_size(out.dimensions));
    append_counted(v.elements, &elements);
    return {};
  }
  Result<Datum> finish(EvalContext&) {
    out.elements = elements;
    return elements.empty() ? Datum::null() : out.to_datum();
  }
  size_t memory() const { return elements.capacity(); }
};

enum class Statistic : uint8_t {
  kSxx,
  kSyy,
  kSxy,
  kAvgx,
  kAvgy,
  kR2,
  kSlope,
  kIntercept,
  kCovarPop,
  kCovarSamp,
  kCorr
};

// Arguments: y and x. Sums of squares by the method of Youngs and Cramer.
struct RegressionSums {
  double n = 0, sx = 0, sy = 0, sxx = 0, syy = 0, sxy = 0;

  Status step(EvalContext&, std::span<const Datum> a) {
    const double y = a[0].as_double(), x = a[1].as_double();
    const bool finite_x = std::isfinite(x) && std::isfinite(sx),
               finite_y = std::isfinite(y) && std::isfinite(sy);
    n += 1;
    sx += x;
    sy += y;
    if (n > 1) {
      const double dx = x * n - sx, dy = y * n - sy, scale = 1 / (n * (n - 1));
      sxx += dx * dx * scale;
      syy += dy * dy * scale;
      sxy += dx * dy * scale;
    }
    if ((finite_x && !std::isfinite(sxx)) || (finite_y && !std::isfinite(syy)))
      return invalid_argument("value out of range: overflow", sqlstate::kNumericValueOutOfRange);
    if (!finite_x) sxx = sxy = std::nan("");
    if (!finite_y) syy = sxy = std::nan("");
    return {};
  }
  Datum value(Statistic which) const {
    const auto where = [&](bool defined, double v) {
      return n > 0 && defined ? Datum::of_double(v) : Datum::null();
    };
    switch (which) {
      case Statistic::kSxx:
        return where(true, sxx);
      case Statistic::kSyy:
        return where(true, syy);
      case Statistic::kSxy:
        return where(true, sxy);
      case Statistic::kAvgx:
        return where(true, sx / n);
      case Statistic::kAvgy:
        return where(true, sy / n);
      case Statistic::kR2:
        return where(sxx != 0, syy == 0 ? 1 : sxy * sxy / (sxx * syy));
      case Statistic::kSlope:
        return where(sxx != 0, sxy / sxx);
      case Statistic::kIntercept:
        return where(sxx != 0, (sy - sx * sxy / sxx) / n);
      case Statistic::kCovarPop:
        return where(true, sxy / n);
      case Statistic::kCovarSamp:
        return where(n > 1, sxy / (n - 1));
      case Statistic::kCorr:
        break;
    }
    return where(sxx != 0 && syy != 0, sxy / std::sqrt(sxx * syy));
  }
  size_t memory() const { return 0; }
};

template <Statistic kWhich>
struct RegressionState : RegressionSums {
  Result<Datum> finish(EvalContext&) { return value(kWhich); }
};

}  // namespace quorate::sql
