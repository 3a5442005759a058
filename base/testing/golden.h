// For tests that freeze a stored format by literal bytes (docs/dev/formats.md).
#pragma once

#include <gtest/gtest.h>

#include "base/archive.h"
#include "base/bytes.h"

namespace quorate {

inline Bytes bytes_of_hex(std::string_view hex) {
  Bytes out;
  for (size_t i = 0; i < hex.size(); i += 2)
    out += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  return out;
}

// The value encodes to these bytes, and they decode to a value that does so too.
template <class T>
void expect_golden(const T& value, std::string_view hex) {
  ASSERT_EQ(to_hex(encode(value)), hex);
  T read;
  ASSERT_TRUE(decode(bytes_of_hex(hex), read).ok());
  EXPECT_EQ(to_hex(encode(read)), hex) << "after decoding";
}

}  // namespace quorate
