// Bits and bytes of bytea, and the binary forms of values.
#include <bit>
#include <bitset>

#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/types/binary_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

// Reads a bit or a byte; with a third argument sets it.
template <int kBits>
Result<Datum> binary_part(EvalContext&, Args a) {
  constexpr int kPerByte = 8 / kBits, kMask = (1 << kBits) - 1;
  const BytesView v = a[0].as_bytes();
  const int64_t n = a[1].as_int(), count = std::ssize(v) * kPerByte;
  if (n < 0 || n >= count)
    return invalid_argument(fmt::format("index {} out of valid range, 0..{}", n, count - 1),
                            sqlstate::kArraySubscriptError);
  const auto at = static_cast<size_t>(n / kPerByte);
  const int64_t shift = n % kPerByte;
  if (a.size() == 2) return Datum::of_int(v[at] >> shift & kMask);
  const int64_t value = a[2].as_int();
  if (kBits == 1 && value != 0 && value != 1) return invalid_argument("new bit must be 0 or 1");
  Bytes out(v);
  out[at] = static_cast<char>((v[at] & ~(kMask << shift)) | (value & kMask) << shift);
  return Datum::of_bytes(out);
}

Result<Datum> count_bits(EvalContext&, Args a) {
  int64_t n = 0;
  for (const char c : a[0].as_bytes()) n += std::popcount(static_cast<uint8_t>(c));
  return Datum::of_int(n);
}

template <bool kLeft, bool kRight>
Result<Datum> trim_bytes(EvalContext&, Args a) {
  std::bitset<256> set;
  for (const char c : a[1].as_bytes()) set[static_cast<uint8_t>(c)] = true;
  BytesView v = a[0].as_bytes();
  while (kLeft && !v.empty() && set[static_cast<uint8_t>(v.front())]) v.remove_prefix(1);
  while (kRight && !v.empty() && set[static_cast<uint8_t>(v.back())]) v.remove_suffix(1);
  return Datum::of_bytes(v);
}

template <Oid kType>
Result<Datum> binary_form(EvalContext& ctx, Args a) {
  Bytes out;
  RETURN_IF_ERROR(
      send_binary(kType == oid::kAnyArray ? ctx.arg_types[0] : Type{kType}, a[0], ctx.io, out));
  return Datum::of_bytes(out);
}

constexpr FunctionInfo kBinaryFunctions[] = {
    // clang-format off
    {723, "get_bit", 23, {17, 20}, Volatility::kImmutable, true, binary_part<1>},
    {724, "set_bit", 17, {17, 20, 23}, Volatility::kImmutable, true, binary_part<1>},
    {721, "get_byte", 23, {17, 23}, Volatility::kImmutable, true, binary_part<8>},
    {722, "set_byte", 17, {17, 23, 23}, Volatility::kImmutable, true, binary_part<8>},
    {6163, "bit_count", 20, {17}, Volatility::kImmutable, true, count_bits},
    {2015, "btrim", 17, {17, 17}, Volatility::kImmutable, true, trim_bytes<true, true>},
    {6195, "ltrim", 17, {17, 17}, Volatility::kImmutable, true, trim_bytes<true, false>},
    {6196, "rtrim", 17, {17, 17}, Volatility::kImmutable, true, trim_bytes<false, true>},
    {2401, "array_send", 17, {2277}, Volatility::kStable, true, binary_form<2277>, nullptr, 0, true},
    {2437, "boolsend", 17, {16}, Volatility::kImmutable, true, binary_form<16>},
    {2431, "bpcharsend", 17, {1042}, Volatility::kStable, true, binary_form<1042>},
    {2413, "byteasend", 17, {17}, Volatility::kImmutable, true, binary_form<17>},
    {2435, "charsend", 17, {18}, Volatility::kImmutable, true, binary_form<18>},
    {2469, "date_send", 17, {1082}, Volatility::kImmutable, true, binary_form<1082>},
    {2425, "float4send", 17, {700}, Volatility::kImmutable, true, binary_form<700>},
    {2427, "float8send", 17, {701}, Volatility::kImmutable, true, binary_form<701>},
    {2405, "int2send", 17, {21}, Volatility::kImmutable, true, binary_form<21>},
    {2407, "int4send", 17, {23}, Volatility::kImmutable, true, binary_form<23>},
    {2409, "int8send", 17, {20}, Volatility::kImmutable, true, binary_form<20>},
    {2479, "interval_send", 17, {1186}, Volatility::kImmutable, true, binary_form<1186>},
    {324, "json_send", 17, {114}, Volatility::kImmutable, true, binary_form<114>},
    {3803, "jsonb_send", 17, {3802}, Volatility::kImmutable, true, binary_form<3802>},
    {2423, "namesend", 17, {19}, Volatility::kStable, true, binary_form<19>},
    {2461, "numeric_send", 17, {1700}, Volatility::kImmutable, true, binary_form<1700>},
    {2419, "oidsend", 17, {26}, Volatility::kImmutable, true, binary_form<26>},
    {2415, "textsend", 17, {25}, Volatility::kStable, true, binary_form<25>},
    {2471, "time_send", 17, {1083}, Volatility::kImmutable, true, binary_form<1083>},
    {2475, "timestamp_send", 17, {1114}, Volatility::kImmutable, true, binary_form<1114>},
    {2477, "timestamptz_send", 17, {1184}, Volatility::kImmutable, true, binary_form<1184>},
    {2473, "timetz_send", 17, {1266}, Volatility::kImmutable, true, binary_form<1266>},
    {2962, "uuid_send", 17, {2950}, Volatility::kImmutable, true, binary_form<2950>},
    {2433, "varcharsend", 17, {1043}, Volatility::kStable, true, binary_form<1043>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> binary_functions() { return kBinaryFunctions; }

}  // namespace quorate::sql
