// The form of numerics in Datums, opened without big integers where the coefficient fits in 126
// bits. With it, the helpers that the numeric*.cc files share.
#pragma once

#include <algorithm>
#include <array>

#include "base/status.h"
#include "base/work_meter.h"
#include "values/types/datum.h"
#include "values/types/numbers/numeric.h"

namespace quorate::sql {

// Frozen: byte 0 of a stored numeric.
enum class NumericForm : uint8_t {
  kPositive = 0,
  kNegative = 1,
  kNaN = 2,
  kInfinity = 3,
  kMinusInfinity = 4
};

using Int128 = __int128;
inline constexpr int kSmallDigitsMax = 38;
inline constexpr std::array<Int128, kSmallDigitsMax + 1> kPowersOfTen = [] {
  std::array<Int128, kSmallDigitsMax + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = 10 * powers[i - 1];
  return powers;
}();

inline void set_power_of_ten(mpz_ptr out, uint64_t n) {
  count_work(kItemWork * n);
  mpz_ui_pow_ui(out, 10, n);
}

inline Status numeric_overflow() {
  return invalid_argument("value overflows numeric format", sqlstate::kNumericValueOutOfRange);
}

struct SmallNumeric {
  Int128 coefficient = 0;
  int scale = 0;
};

inline unsigned __int128 magnitude_of(Int128 v) {
  return v < 0 ? -static_cast<unsigned __int128>(v) : static_cast<unsigned __int128>(v);
}

// False for special values and for wide coefficients or scales. Two that are opened can be added.
inline bool open_small(BytesView bytes, SmallNumeric* out) {
  if (bytes.size() < 2 || bytes.size() > 2 + sizeof(Int128)) return false;
  auto form = static_cast<NumericForm>(bytes[0]);
  auto scale = static_cast<unsigned char>(bytes[1]);
  if (form > NumericForm::kNegative || scale > 127) return false;
  unsigned __int128 magnitude = 0;
  for (size_t i = bytes.size(); i-- > 2;)
    magnitude = magnitude << 8 | static_cast<unsigned char>(bytes[i]);
  if (magnitude >> 126 != 0) return false;
  const auto positive = static_cast<Int128>(magnitude);
  *out = {form == NumericForm::kNegative ? -positive : positive, scale};
  return true;
}

inline Datum small_to_datum(Int128 coefficient, int scale) {
  char buffer[3 + sizeof(Int128)];
  size_t size = 0;
  buffer[size++] =
      static_cast<char>(coefficient < 0 ? NumericForm::kNegative : NumericForm::kPositive);
  if (scale > 127) buffer[size++] = static_cast<char>(scale | 128), scale >>= 7;
  buffer[size++] = static_cast<char>(scale);
  for (auto magnitude = magnitude_of(coefficient); magnitude != 0; magnitude >>= 8)
    buffer[size++] = static_cast<char>(magnitude);
  return Datum::of_bytes({buffer, size});
}

// 0 for zero.
inline int digits_in(Int128 coefficient) {
  const auto magnitude = static_cast<Int128>(magnitude_of(coefficient));
  return static_cast<int>(std::ranges::upper_bound(kPowersOfTen, magnitude) - kPowersOfTen.begin());
}

// Multiplies by a power of ten. False, and no change, if the product is as wide as open_small() refuses.
inline bool shift_digits(Int128* coefficient, int digits) {
  Int128 product = 0;
  if (digits == 0) return true;
  if (digits > kSmallDigitsMax ||
      __builtin_mul_overflow(*coefficient, kPowersOfTen[digits], &product) ||
      magnitude_of(product) >> 126 != 0)
    return false;
  *coefficient = product;
  return true;
}

// Gives both the larger of their scales, if their coefficients can hold that.
inline bool align_scales(SmallNumeric* x, SmallNumeric* y) {
  if (x->scale > y->scale) std::swap(x, y);
  if (!shift_digits(&x->coefficient, y->scale - x->scale)) return false;
  x->scale = y->scale;
  return true;
}

// Half away from zero. `divisor` is not zero.
inline Int128 rounded_quotient(Int128 dividend, Int128 divisor) {
  const Int128 quotient = dividend / divisor;
  if (2 * magnitude_of(dividend - quotient * divisor) < magnitude_of(divisor)) return quotient;
  return quotient + ((dividend < 0) != (divisor < 0) ? -1 : 1);
}

// Rounds, or else cuts off, to `scale` digits after the point. False, and no change, if that takes
// big integers.
inline bool rescale(SmallNumeric* s, int scale, bool rounds) {
  if (scale < 0 || s->scale - scale > kSmallDigitsMax) return false;
  if (scale >= s->scale) {
    if (!shift_digits(&s->coefficient, scale - s->scale)) return false;
  } else {
    const Int128 unit = kPowersOfTen[s->scale - scale];
    s->coefficient = rounds ? rounded_quotient(s->coefficient, unit) : s->coefficient / unit;
  }
  s->scale = scale;
  return true;
}

// Removes zeros at the end of the fraction: equal values become identical.
inline void strip_zeros(SmallNumeric* s) {
  while (s->scale > 0 && s->coefficient % 10 == 0) s->coefficient /= 10, --s->scale;
}

}  // namespace quorate::sql
