// What the function tables of type_families.h share.
#pragma once

#include <functional>

#include "values/functions/type_families.h"

namespace quorate::sql::extended {

using Args = std::span<const Datum>;

// The row of a strict, immutable function.
constexpr FunctionInfo pure(Oid oid, std::string_view name, Oid result, TypeList args,
                            ScalarFn fn) {
  return {oid, name, result, args, Volatility::kImmutable, true, fn};
}

template <ScalarFn kFn>
Result<Datum> swapped(EvalContext& ctx, Args a) {
  const std::array args = {a[1], a[0]};
  return kFn(ctx, args);
}

template <Oid kFrom, Oid kTo>
Result<Datum> converted(EvalContext& ctx, Args a) {
  return cast_value(ctx.io, Type{kFrom}, Type{kTo}, true, a[0]);
}

// Combines two values of one size byte by byte, after a header of `skip` bytes.
template <class Op>
Datum combine_bytes(Args a, size_t skip) {
  Bytes out(a[0].as_bytes());
  const BytesView other = a[1].as_bytes();
  for (size_t i = skip; i < out.size(); ++i) out[i] = static_cast<char>(Op()(out[i], other[i]));
  return Datum::of_bytes(out);
}

inline Status out_of_range(std::string_view what) {
  return invalid_argument(std::string(what) + " out of range", sqlstate::kNumericValueOutOfRange);
}
inline Status float_overflow() {
  return invalid_argument("value out of range: overflow", sqlstate::kNumericValueOutOfRange);
}
inline Status division_by_zero() {
  return invalid_argument("division by zero", sqlstate::kDivisionByZero);
}

}  // namespace quorate::sql::extended
