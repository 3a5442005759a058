// Passwords as PostgreSQL stores them: SCRAM-SHA-256 verifiers (RFC 5802, 5803, 7677).
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"

namespace quorate::sql::scram {

inline constexpr size_t kSaltBytes = 16, kKeyBytes = 32;
inline constexpr int kIterations = 4096;
// A node computes this many in one go when a client sends its password in the clear.
inline constexpr int kIterationsMax = 100'000;
inline constexpr size_t kPasswordBytesMax = 1024;

struct Verifier {
  int iterations = kIterations;
  Bytes salt, stored_key, server_key;

  // Applies SASLprep; a password that it rejects is taken as it is.
  static Verifier of(std::string_view password, Bytes salt, int iterations = kIterations);
  // SCRAM-SHA-256$iterations:salt$stored_key:server_key
  static std::optional<Verifier> parse(std::string_view text);
  std::string text() const;
  // Also by the SASLprep of release 0.2.
  bool matches(std::string_view password) const;
};

Bytes salted_password(std::string_view password, BytesView salt, int iterations);
Bytes sha256(BytesView data);
Bytes hmac(BytesView key, BytesView data);
// In a time that does not depend on the contents.
bool same(BytesView a, BytesView b);
// Without line breaks or white space.
std::string to_base64(BytesView data);
std::optional<Bytes> from_base64(std::string_view text);

}  // namespace quorate::sql::scram
