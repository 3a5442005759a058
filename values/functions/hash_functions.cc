// hashtext() and hashtextextended(), with the values of PostgreSQL on a little-endian machine:
// applications make the keys of advisory locks with them. The hash is Bob Jenkins's lookup3.
// Partition keys are hashed with it too.
#include <bit>
#include <cmath>

#include "values/functions/families.h"
#include "values/functions/partition_hash.h"
#include "values/types/compare.h"
#include "values/types/extension_type.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Lookup3State = std::array<uint32_t, 3>;

void lookup3_mix(Lookup3State& s) {
  size_t i = 0;
  for (int bits : {4, 6, 8, 16, 19, 4}) {
    uint32_t& last = s[(i + 2) % 3];
    s[i % 3] = (s[i % 3] - last) ^ std::rotl(last, bits);
    last += s[++i % 3];
  }
}

void lookup3_finish(Lookup3State& s) {
  size_t i = 2;
  for (int bits : {14, 11, 25, 16, 4, 14, 24}) {
    const uint32_t last = s[(i + 2) % 3];
    s[i % 3] = (s[i % 3] ^ last) - std::rotl(last, bits);
    ++i;
  }
}

uint64_t lookup3(std::string_view text, uint64_t seed) {
  constexpr size_t kBlock = 12;
  Lookup3State s;
  s.fill(0x9e3779b9u + 3923095u + static_cast<uint32_t>(text.size()));
  if (seed != 0) {
    s[0] += static_cast<uint32_t>(seed >> 32);
    s[1] += static_cast<uint32_t>(seed);
    lookup3_mix(s);
  }
  const auto add = [&s](size_t at, char c) {
    s[at / 4] += uint32_t{static_cast<uint8_t>(c)} << (at % 4 * 8);
  };
  for (; text.size() >= kBlock; text.remove_prefix(kBlock)) {
    for (size_t i = 0; i < kBlock; ++i) add(i, text[i]);
    lookup3_mix(s);
  }
  // The last block leaves out the lowest byte of the third word.
  for (size_t i = 0; i < text.size(); ++i) add(i < 8 ? i : i + 1, text[i]);
  lookup3_finish(s);
  return uint64_t{s[1]} << 32 | s[2];
}

Result<Datum> hashtext(EvalContext&, std::span<const Datum> a) {
  return Datum::of_int(static_cast<int32_t>(lookup3(a[0].as_bytes(), 0)));
}
Result<Datum> hashtextextended(EvalContext&, std::span<const Datum> a) {
  const auto seed = static_cast<uint64_t>(a[1].as_int());
  return Datum::of_int(static_cast<int64_t>(lookup3(a[0].as_bytes(), seed)));
}

uint64_t hash_little_endian(uint64_t number, size_t size) {
  Bytes bytes;
  for (size_t i = 0; i < size; ++i) bytes.push_back(static_cast<char>(number >> (8 * i)));
  return lookup3(bytes, kPartitionSeed);
}

uint64_t partition_hash_int(const Datum& v) {
  const int64_t n = v.as_int();
  return hash_little_endian(static_cast<uint64_t>(n ^ (n < 0 ? ~n : n) >> 32), 4);
}

uint64_t partition_hash_float(const Datum& v) {
  const double x = v.as_double();
  if (x == 0) return kPartitionSeed;
  return hash_little_endian(std::isnan(x) ? uint64_t{0x7ff8} << 48 : std::bit_cast<uint64_t>(x), 8);
}

// By its digits to the base 10,000, without zeros at either end, and the weight of the first.
uint64_t partition_hash_numeric(const Datum& v) {
  std::string text = to_text(Type{oid::kNumeric}, v, IoContext());
  if (text.back() > '9') return kPartitionSeed;  // NaN, Infinity
  std::erase(text, '-');
  const size_t whole = std::min(text.find('.'), text.size());
  std::erase(text, '.');
  text = std::string((4 - whole % 4) % 4, '0').append(text).append(3, '0');
  const size_t first = text.find_first_not_of('0'), last = text.find_last_not_of('0');
  if (first == text.npos) return kPartitionSeed - 1;
  Bytes digits;
  for (size_t i = first / 4; i <= last / 4; ++i) {
    const int digit = std::stoi(text.substr(4 * i, 4));
    digits.push_back(static_cast<char>(digit));
    digits.push_back(static_cast<char>(digit >> 8));
  }
  return lookup3(digits, kPartitionSeed) ^ ((whole + 3) / 4 - 1 - first / 4);
}

HashFn partition_hash_fn(Oid type) {
  switch (stored_as(type)) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
    case oid::kOid:
    case oid::kDate:
    case oid::kTime:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return partition_hash_int;
    case oid::kBool:
      return [](const Datum& v) { return hash_little_endian(v.as_bool(), 4); };
    case oid::kFloat4:
    case oid::kFloat8:
      return partition_hash_float;
    case oid::kNumeric:
      return partition_hash_numeric;
    case oid::kText:
    case oid::kVarchar:
    case oid::kName:
    case oid::kBytea:
    case oid::kUuid:
      return [](const Datum& v) { return lookup3(v.as_bytes(), kPartitionSeed); };
    case oid::kBpchar:
      return [](const Datum& v) {
        return lookup3(without_trailing_blanks(v.as_bytes()), kPartitionSeed);
      };
    default:
      return nullptr;
  }
}

constexpr FunctionInfo kHashFunctions[] = {
    {400, "hashtext", 23, {25}, Volatility::kImmutable, true, hashtext},
    {448, "hashtextextended", 20, {25, 20}, Volatility::kImmutable, true, hashtextextended},
};

}  // namespace

std::span<const FunctionInfo> hash_functions() { return kHashFunctions; }

bool has_partition_hash(Oid type) {
  return partition_hash_fn(type) != nullptr || find_collated_extension_type(type) != nullptr;
}

uint64_t add_partition_hash(uint64_t hash, Oid type, const Datum& v) {
  if (v.is_null()) return hash;
  if (const ExtensionType* own = find_collated_extension_type(type))
    return add_partition_hash(hash, oid::kText,
                              Datum::of_bytes(own->collated_text(v, Alphabet::kUnicode)));
  return add_partition_hash(hash, partition_hash_fn(type)(v));
}

}  // namespace quorate::sql
