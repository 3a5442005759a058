// Functions of bit strings.
#include <cstring>

#include "fmt/format.h"
#include "values/functions/type_calls.h"
#include "values/types/bits.h"

namespace quorate::sql {
namespace extended {
namespace {

template <class Op>
Result<Datum> combine_bits(Args a, std::string_view verb) {
  if (bits_length(a[0]) == bits_length(a[1])) return combine_bytes<Op>(a, 4);
  return invalid_argument(fmt::format("cannot {} bit strings of different sizes", verb),
                          sqlstate::kStringDataLengthMismatch);
}
Result<Datum> bits_and(EvalContext&, Args a) { return combine_bits<std::bit_and<>>(a, "AND"); }
Result<Datum> bits_or(EvalContext&, Args a) { return combine_bits<std::bit_or<>>(a, "OR"); }
Result<Datum> bits_xor(EvalContext&, Args a) { return combine_bits<std::bit_xor<>>(a, "XOR"); }

Result<Datum> bits_not(EvalContext&, Args a) {
  std::string digits = unpack_bits(a[0]);
  for (char& c : digits) c = c == '0' ? '1' : '0';
  return pack_bits(digits);
}

template <bool kLeft>
Result<Datum> bits_shift(EvalContext&, Args a) {
  std::string digits = unpack_bits(a[0]);
  const size_t n = std::min(static_cast<size_t>(std::abs(a[1].as_int())), digits.size());
  if (kLeft == (a[1].as_int() > 0)) return pack_bits(digits.substr(n).append(n, '0'));
  return pack_bits(std::string(n, '0').append(digits, 0, digits.size() - n));
}

Result<Datum> bits_concat(EvalContext&, Args a) {
  return pack_bits(unpack_bits(a[0]) + unpack_bits(a[1]));
}

// Positions start at 1; `end` is not included.
std::string bits_between(const Datum& v, int64_t start, int64_t end) {
  const auto index = [&](int64_t at) {
    return std::min(static_cast<size_t>(std::max<int64_t>(at - 1, 0)), bits_length(v));
  };
  return unpack_bits(v).substr(index(start), index(end) - index(start));
}

Status negative_length() {
  return invalid_argument("negative substring length not allowed", sqlstate::kSubstringError);
}

Result<Datum> bits_substring(EvalContext&, Args a) {
  const int64_t start = a[1].as_int(), end = a.size() > 2 ? start + a[2].as_int() : INT64_MAX;
  if (end < start) return negative_length();
  return pack_bits(bits_between(a[0], start, end));
}

Result<Datum> bits_overlay(EvalContext&, Args a) {
  const std::string placed = unpack_bits(a[1]);
  const int64_t start = a[2].as_int(),
                end = start + (a.size() > 3 ? a[3].as_int() : std::ssize(placed));
  if (start <= 0) return negative_length();
  if (end > INT32_MAX) return out_of_range("integer");
  return pack_bits(bits_between(a[0], 1, start) + placed + bits_between(a[0], end, INT64_MAX));
}

Result<Datum> bits_position(EvalContext&, Args a) {
  const std::string all = unpack_bits(a[0]), part = unpack_bits(a[1]);
  // Unlike find(), memmem takes linear time.
  const auto* at =
      static_cast<const char*>(memmem(all.data(), all.size(), part.data(), part.size()));
  return Datum::of_int(at == nullptr || all.empty() ? 0 : at - all.data() + 1);
}

template <int kUnit>
Result<Datum> bits_size(EvalContext&, Args a) {
  return Datum::of_int((static_cast<int64_t>(bits_length(a[0])) + kUnit - 1) / kUnit);
}

Result<Datum> bits_count(EvalContext&, Args a) {
  return Datum::of_int(std::ranges::count(unpack_bits(a[0]), '1'));
}

// get_bit, and with a third argument set_bit.
Result<Datum> bits_access(EvalContext&, Args a) {
  std::string digits = unpack_bits(a[0]);
  const int64_t at = a[1].as_int();
  if (at < 0 || at >= std::ssize(digits)) {
    return invalid_argument(
        fmt::format("bit index {} out of valid range (0..{})", at, std::ssize(digits) - 1),
        sqlstate::kArraySubscriptError);
  }
  char& digit = digits[static_cast<size_t>(at)];
  if (a.size() == 2) return Datum::of_int(digit - '0');
  if (a[2].as_int() != 0 && a[2].as_int() != 1) return invalid_argument("new bit must be 0 or 1");
  digit = a[2].as_int() == 0 ? '0' : '1';
  return pack_bits(digits);
}

constexpr FunctionInfo kBitFunctions[] = {
    // clang-format off
    pure(1673, "bitand", 1560, {1560, 1560}, bits_and),
    pure(1674, "bitor", 1560, {1560, 1560}, bits_or),
    pure(1675, "bitxor", 1560, {1560, 1560}, bits_xor),
    pure(1676, "bitnot", 1560, {1560}, bits_not),
    pure(1677, "bitshiftleft", 1560, {1560, 23}, bits_shift<true>),
    pure(1678, "bitshiftright", 1560, {1560, 23}, bits_shift<false>),
    pure(1679, "bitcat", 1562, {1562, 1562}, bits_concat),
    pure(1680, "substring", 1560, {1560, 23, 23}, bits_substring),
    pure(1699, "substring", 1560, {1560, 23}, bits_substring),
    pure(3030, "overlay", 1560, {1560, 1560, 23, 23}, bits_overlay),
    pure(3031, "overlay", 1560, {1560, 1560, 23}, bits_overlay),
    pure(1698, "position", 23, {1560, 1560}, bits_position),
    pure(1812, "bit_length", 23, {1560}, bits_size<1>),
    pure(1681, "length", 23, {1560}, bits_size<1>),
    pure(1682, "octet_length", 23, {1560}, bits_size<8>),
    pure(6162, "bit_count", 20, {1560}, bits_count),
    pure(3032, "get_bit", 23, {1560, 23}, bits_access),
    pure(3033, "set_bit", 1560, {1560, 23, 23}, bits_access),
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> bit_functions() { return extended::kBitFunctions; }

}  // namespace quorate::sql
