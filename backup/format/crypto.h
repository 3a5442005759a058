// Hashes, keys and encryption of backups, by OpenSSL. For any thread.
#pragma once

#include <optional>
#include <span>

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::backup::format {

inline constexpr size_t kHashBytes = 32, kSecretBytes = 32, kSaltBytes = 16, kTagBytes = 16;

Bytes sha256(BytesView bytes);
// With N = 2^cost, r = 8 and p = 1. 53200 without the memory.
Result<Bytes> scrypt(BytesView passphrase, BytesView salt, uint32_t cost);

// AES-256-GCM under HKDF-SHA-256 of a secret and a salt. Each object has a random salt and numbers
// its parts, so no nonce is used twice with a key. With an empty secret it changes nothing.
class Cipher {
 public:
  Cipher(BytesView secret, BytesView salt);
  // Encrypts what `buffer` holds from `start` on, and appends the tag.
  void seal(uint64_t nonce, Bytes& buffer, size_t start = 0) const;
  // Decrypts in place. Nothing if the tag is wrong.
  std::optional<BytesView> open(uint64_t nonce, std::span<char> sealed) const;

 private:
  Bytes key_;
};

}  // namespace quorate::backup::format
