// hashtext(), hashint8() and their relatives, with the values of PostgreSQL on a little-endian
// machine. Applications make the keys of advisory locks and the numbers of shards with them. The hash
// is Bob Jenkins's lookup3. Partition keys are hashed with it too.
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

uint64_t hash_little_endian(uint64_t number, size_t size, uint64_t seed) {
  Bytes bytes;
  for (size_t i = 0; i < size; ++i) bytes.push_back(static_cast<char>(number >> (8 * i)));
  return lookup3(bytes, seed);
}

uint64_t seeded_hash_int(const Datum& v, uint64_t seed) {
  const int64_t n = v.as_int();
  return hash_little_endian(static_cast<uint64_t>(n ^ (n < 0 ? ~n : n) >> 32), 4, seed);
}

uint64_t seeded_hash_float(const Datum& v, uint64_t seed) {
  const double x = v.as_double();
  if (x == 0) return seed;
  return hash_little_endian(std::isnan(x) ? uint64_t{0x7ff8} << 48 : std::bit_cast<uint64_t>(x), 8,
                            seed);
}

// By its digits to the base 10,000, without zeros at either end, and the weight of the first.
uint64_t seeded_hash_numeric(const Datum& v, uint64_t seed) {
  std::string text = to_text(Type{oid::kNumeric}, v, IoContext());
  if (text.back() > '9') return seed;  // NaN, Infinity
  std::erase(text, '-');
  const size_t whole = std::min(text.find('.'), text.size());
  std::erase(text, '.');
  text = std::string((4 - whole % 4) % 4, '0').append(text).append(3, '0');
  const size_t first = text.find_first_not_of('0'), last = text.find_last_not_of('0');
  if (first == text.npos) return seed - 1;
  Bytes digits;
  for (size_t i = first / 4; i <= last / 4; ++i) {
    const int digit = std::stoi(text.substr(4 * i, 4));
    digits.push_back(static_cast<char>(digit));
    digits.push_back(static_cast<char>(digit >> 8));
  }
  return lookup3(digits, seed) ^ ((whole + 3) / 4 - 1 - first / 4);
}

using SeededHashFn = uint64_t (*)(const Datum&, uint64_t seed);

SeededHashFn seeded_hash_fn(Oid type) {
  switch (stored_as(type)) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
    case oid::kOid:
    case oid::kDate:
    case oid::kTime:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return seeded_hash_int;
    case oid::kBool:
      return [](const Datum& v, uint64_t seed) { return hash_little_endian(v.as_bool(), 4, seed); };
    case oid::kFloat4:
    case oid::kFloat8:
      return seeded_hash_float;
    case oid::kNumeric:
      return seeded_hash_numeric;
    case oid::kText:
    case oid::kVarchar:
    case oid::kName:
    case oid::kBytea:
    case oid::kUuid:
      return [](const Datum& v, uint64_t seed) { return lookup3(v.as_bytes(), seed); };
    case oid::kBpchar:
      return [](const Datum& v, uint64_t seed) {
        return lookup3(without_trailing_blanks(v.as_bytes()), seed);
      };
    default:
      return nullptr;
  }
}

template <Oid kType>
Result<Datum> hash_of_value(EvalContext&, std::span<const Datum> a) {
  return Datum::of_int(static_cast<int32_t>(seeded_hash_fn(kType)(a[0], 0)));
}
template <Oid kType>
Result<Datum> extended_hash_of_value(EvalContext&, std::span<const Datum> a) {
  const auto seed = static_cast<uint64_t>(a[1].as_int());
  return Datum::of_int(static_cast<int64_t>(seeded_hash_fn(kType)(a[0], seed)));
}

constexpr FunctionInfo kHashFunctions[] = {
    // clang-format off
    {400, "hashtext", 23, {25}, Volatility::kImmutable, true, hash_of_value<25>},
    {448, "hashtextextended", 20, {25, 20}, Volatility::kImmutable, true, extended_hash_of_value<25>},
    {455, "hashname", 23, {19}, Volatility::kImmutable, true, hash_of_value<19>},
    {447, "hashnameextended", 20, {19, 20}, Volatility::kImmutable, true, extended_hash_of_value<19>},
    {1080, "hashbpchar", 23, {1042}, Volatility::kImmutable, true, hash_of_value<1042>},
    {972, "hashbpcharextended", 20, {1042, 20}, Volatility::kImmutable, true, extended_hash_of_value<1042>},
    {449, "hashint2", 23, {21}, Volatility::kImmutable, true, hash_of_value<21>},
    {441, "hashint2extended", 20, {21, 20}, Volatility::kImmutable, true, extended_hash_of_value<21>},
    {450, "hashint4", 23, {23}, Volatility::kImmutable, true, hash_of_value<23>},
    {425, "hashint4extended", 20, {23, 20}, Volatility::kImmutable, true, extended_hash_of_value<23>},
    {949, "hashint8", 23, {20}, Volatility::kImmutable, true, hash_of_value<20>},
    {442, "hashint8extended", 20, {20, 20}, Volatility::kImmutable, true, extended_hash_of_value<20>},
    {453, "hashoid", 23, {26}, Volatility::kImmutable, true, hash_of_value<26>},
    {445, "hashoidextended", 20, {26, 20}, Volatility::kImmutable, true, extended_hash_of_value<26>},
    {451, "hashfloat4", 23, {700}, Volatility::kImmutable, true, hash_of_value<700>},
    {443, "hashfloat4extended", 20, {700, 20}, Volatility::kImmutable, true, extended_hash_of_value<700>},
    {452, "hashfloat8", 23, {701}, Volatility::kImmutable, true, hash_of_value<701>},
    {444, "hashfloat8extended", 20, {701, 20}, Volatility::kImmutable, true, extended_hash_of_value<701>},
    {432, "hash_numeric", 23, {1700}, Volatility::kImmutable, true, hash_of_value<1700>},
    {780, "hash_numeric_extended", 20, {1700, 20}, Volatility::kImmutable, true, extended_hash_of_value<1700>},
    {2963, "uuid_hash", 23, {2950}, Volatility::kImmutable, true, hash_of_value<2950>},
    {3412, "uuid_hash_extended", 20, {2950, 20}, Volatility::kImmutable, true, extended_hash_of_value<2950>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> hash_functions() { return kHashFunctions; }

bool has_partition_hash(Oid type) {
  return seeded_hash_fn(type) != nullptr || find_collated_extension_type(type) != nullptr;
}

uint64_t add_partition_hash(uint64_t hash, Oid type, const Datum& v) {
  if (v.is_null()) return hash;
  if (const ExtensionType* own = find_collated_extension_type(type))
    return add_partition_hash(hash, oid::kText,
                              Datum::of_bytes(own->collated_text(v, Alphabet::kUnicode)));
  return add_partition_hash(hash, seeded_hash_fn(type)(v, kPartitionSeed));
}

}  // namespace quorate::sql
