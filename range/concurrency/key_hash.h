// A hash of keys that depends neither on addresses nor on a seed of the process, so that the
// simulator's runs repeat.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace quorate::range {

inline uint64_t key_hash(BytesView key) {
  uint64_t h = 0x9e3779b97f4a7c15 ^ key.size();
  size_t i = 0;
  for (; i + 8 <= key.size(); i += 8) {
    uint64_t word;
    __builtin_memcpy(&word, key.data() + i, 8);
    h = (h ^ word) * 0xff51afd7ed558ccd;
    h ^= h >> 32;
  }
  uint64_t word = 0;
  const size_t left = key.size() - i;
  if (left > 0 && i > 0) {
    __builtin_memcpy(&word, key.data() + key.size() - 8, 8);
    word >>= 8 * (8 - left);
  } else if (left > 0) {
    __builtin_memcpy(&word, key.data(), left);
  }
  h = (h ^ word) * 0xc4ceb9fe1a85ec53;
  return h ^ (h >> 29);
}

}  // namespace quorate::range
