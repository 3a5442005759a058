// The checksum by which PostgreSQL orders lexemes and shortens trigrams: CRC-32's reflected table,
// used as if it were not reflected.
#pragma once

#include <cstdint>
#include <string_view>

namespace quorate::sql {

inline uint32_t legacy_crc32(std::string_view text) {
  uint32_t sum = ~0u;
  for (const char c : text) {
    uint32_t entry = sum >> 24 ^ static_cast<uint8_t>(c);
    for (int bit = 0; bit < 8; ++bit) entry = entry >> 1 ^ (entry & 1) * 0xedb88320;
    sum = sum << 8 ^ entry;
  }
  return ~sum;
}

}  // namespace quorate::sql
