#include "values/types/bits.h"

#include "base/ordered_encoding.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/hash.h"
#include "values/types/scalar_io.h"
#include "values/types/type_casts.h"

namespace quorate::sql {
namespace {

Result<Datum> bits_input(Type type, std::string_view text, const IoContext&) {
  TextReader in{text};
  const bool hex = in.take('x') || in.take('X');
  if (!hex && !in.take('b')) in.take('B');
  std::string digits;
  while (!in.rest.empty() && digits.size() <= kBitsMax) {
    uint64_t digit = 0;
    if (!in.take_number(hex ? 16 : 2, &digit, 1)) {
      return invalid_argument(
          fmt::format("\"{}\" is not a valid {} digit", in.rest.substr(0, utf8_prefix(in.rest, 1)),
                      hex ? "hexadecimal" : "binary"),
          sqlstate::kInvalidTextRepresentation);
    }
    for (int i = hex ? 3 : 0; i >= 0; --i) digits.push_back((digit >> i & 1) != 0 ? '1' : '0');
  }
  ASSIGN_OR_RETURN(Datum v, pack_bits(digits));
  return fit_bits(type, false, std::move(v));
}

void bits_output(Oid, const Datum& v, const IoContext&, Bytes& out) { out += unpack_bits(v); }

Result<Datum> bits_receive(Type type, WireReader& in, const IoContext&) {
  const uint64_t length = in.number(4);
  const BytesView data = length > kBitsMax ? BytesView() : in.bytes((length + 7) / 8);
  if (data.size() * 8 < length) return invalid_binary("invalid length in external bit string");
  Bytes v = big_endian(length, 4).append(data);
  v.back() = static_cast<char>(v.back() & 0xff << (data.size() * 8 - length));
  return fit_bits(type, false, Datum::of_bytes(v));
}

int bits_compare(const Datum& a, const Datum& b) {
  const int c = a.as_bytes().substr(4).compare(b.as_bytes().substr(4));
  return c != 0 ? c : static_cast<int>(bits_length(a)) - static_cast<int>(bits_length(b));
}

uint64_t bits_hash(const Datum& v) { return hash_bytes(v.as_bytes()); }

Bytes bits_to_key(const Datum& v) {
  Bytes key;
  put_ordered_bytes(v.as_bytes().substr(4), key);
  return key.append(v.as_bytes().substr(0, 4));
}

bool bits_from_key(Oid, BytesView key, Datum* out) {
  Bytes data;
  if (!take_ordered_bytes(key, data) || key.size() != 4) return false;
  *out = Datum::of_bytes(Bytes(key) + data);
  return (bits_length(*out) + 7) / 8 == data.size();
}

}  // namespace

const TypeOps kBitOps = {bits_input,   bits_output, bits_receive, nullptr,      true,
                         bits_compare, bits_hash,   bits_to_key,  bits_from_key};

std::string unpack_bits(const Datum& v) {
  const BytesView data = v.as_bytes().substr(4);
  std::string digits(bits_length(v), '0');
  for (size_t i = 0; i < digits.size(); ++i) {
    count_work(kByteWork);
    if ((data[i / 8] & 0x80 >> i % 8) != 0) digits[i] = '1';
  }
  return digits;
}

Result<Datum> pack_bits(std::string_view digits) {
  if (digits.size() > kBitsMax)
    return resource_exhausted(
        fmt::format("bit string length exceeds the maximum allowed ({})", kBitsMax));
  Bytes v = big_endian(digits.size(), 4);
  v.append((digits.size() + 7) / 8, '\0');
  for (size_t i = 0; i < digits.size(); ++i)
    if (digits[i] == '1') v[4 + i / 8] |= static_cast<char>(0x80 >> i % 8);
  return Datum::of_bytes(v);
}

Result<Datum> fit_bits(Type target, bool is_explicit, Datum v) {
  const size_t length = bits_length(v), wanted = static_cast<size_t>(target.typmod);
  const bool varying = target.oid == oid::kVarbit;
  if (target.typmod <= 0 || length == wanted || (varying && length < wanted)) return v;
  if (is_explicit) {
    std::string digits = unpack_bits(v);
    digits.resize(wanted, '0');
    return pack_bits(digits);
  }
  if (varying) {
    return invalid_argument(fmt::format("bit string too long for type bit varying({})", wanted),
                            sqlstate::kStringDataRightTruncation);
  }
  return invalid_argument(
      fmt::format("bit string length {} does not match type bit({})", length, wanted),
      sqlstate::kStringDataLengthMismatch);
}

Result<Datum> int_to_bits(const IoContext&, Type, Type to, bool, const Datum& v) {
  std::string digits;
  for (int i = std::max(to.typmod, 1); i-- > 0;)
    digits.push_back((v.as_int() >> std::min(i, 63) & 1) != 0 ? '1' : '0');
  return pack_bits(digits);
}

Result<Datum> bits_to_int(const IoContext&, Type, Type to, bool, const Datum& v) {
  const size_t length = bits_length(v);
  if (length > (to.oid == oid::kInt4 ? 32 : 64))
    return invalid_argument(format_type(to.oid) + " out of range",
                            sqlstate::kNumericValueOutOfRange);
  const uint64_t n = from_big_endian(v.as_bytes().substr(4)) >> (8 - length % 8) % 8;
  return Datum::of_int(to.oid == oid::kInt4 ? static_cast<int32_t>(n) : static_cast<int64_t>(n));
}

}  // namespace quorate::sql
