// hashtext() and hashtextextended(), with the values of PostgreSQL on a little-endian machine:
// applications make the keys of advisory locks with them. The hash is Bob Jenkins's lookup3.
#include <bit>

#include "values/functions/families.h"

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

constexpr FunctionInfo kHashFunctions[] = {
    {400, "hashtext", 23, {25}, Volatility::kImmutable, true, hashtext},
    {448, "hashtextextended", 20, {25, 20}, Volatility::kImmutable, true, hashtextextended},
};

}  // namespace

std::span<const FunctionInfo> hash_functions() { return kHashFunctions; }

}  // namespace quorate::sql
