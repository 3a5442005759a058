// States of aggregates over the types of values/types/type_ops.h, for the table in aggregate.cc.
#pragma once

#include "values/functions/registry.h"
#include "values/types/ranges/ranges.h"

namespace quorate::sql {

// Combines the inputs with the function that has this OID.
template <Oid kFunction>
struct FoldState {
  ScalarFn fn = find_function(kFunction)->fn;
  Datum value;

  Status step(EvalContext& ctx, std::span<const Datum> a) {
    const std::array args = {value, a[0]};
    ASSIGN_OR_RETURN(Datum next, value.is_null() ? Result<Datum>(a[0]) : fn(ctx, args));
    value = next.own();
    return {};
  }
  Result<Datum> finish(EvalContext&) { return value; }
  size_t memory() const { return value.heap_bytes(); }
};

// range_agg. Joins its spans whenever their number has doubled.
struct RangeUnionState {
  RangeSet set;
  size_t joined = 0, bytes = 0;

  Status step(EvalContext&, std::span<const Datum> a) {
    if (set.spans.size() > 2 * joined + 64) {
      set.normalize();
      joined = set.spans.size();
      bytes = set.to_datum().heap_bytes();
    }
    bytes += a[0].as_bytes().size();
    return set.add_all(a[0]);
  }
  Result<Datum> finish(EvalContext&) {
    set.normalize();
    return set.subtype == 0 ? Datum::null() : set.to_datum();
  }
  size_t memory() const { return bytes + set.spans.capacity() * sizeof(RangeSet::Span); }
};

}  // namespace quorate::sql
