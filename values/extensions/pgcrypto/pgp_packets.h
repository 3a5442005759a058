// The parts of OpenPGP (RFC 4880) that messages and keys share.
#pragma once

#include <functional>

#include "values/extensions/pgcrypto/cipher.h"
#include "values/types/type_ops.h"

namespace quorate::sql::pgcrypto {

using RandomBytes = std::function<Bytes(size_t count)>;

// "Wrong key or corrupt data". Its detail is `reason`, which a client may see only with the option
// `debug`: it would help to guess at the contents of a message.
Status corrupt(std::string reason);

enum class PacketTag : uint8_t {
  kPublicKeySession = 1,
  kSignature = 2,
  kPasswordSession = 3,
  kSecretKey = 5,
  kPublicKey = 6,
  kSecretSubkey = 7,
  kCompressed = 8,
  kEncrypted = 9,
  kMarker = 10,
  kLiteral = 11,
  kTrust = 12,
  kUserId = 13,
  kPublicSubkey = 14,
  kUserAttribute = 17,
  kEncryptedWithCheck = 18,
  kPrivate = 61
};

struct Packet {
  PacketTag tag;
  Bytes body;
};
// Takes one packet from the front of `in`.
Result<Packet> take_packet(WireReader& in);
Bytes packet_bytes(PacketTag tag, BytesView body);

struct PgpCipher {
  int code;
  std::string_view name, openssl;
  size_t key_bytes, block_bytes;

  // In CFB mode. An empty `iv` is zeros.
  Result<Bytes> run(bool encrypts, BytesView key, BytesView iv, BytesView data) const;
};
Result<const PgpCipher*> pgp_cipher(int64_t code);
Result<int> pgp_cipher_code(std::string_view name);
Result<int> pgp_digest_code(std::string_view name);
Result<Bytes> sha1_of(BytesView data);
// The sum of the bytes, in two bytes.
Bytes checksum_of(BytesView data);

// How a password becomes a key.
struct StringToKey {
  static constexpr int kSimple = 0, kSalted = 1, kIterated = 3;
  int mode = kIterated, digest = 2;
  Bytes salt = {};
  uint8_t coded_count = 0;

  static Result<StringToKey> take(WireReader& in);
  Bytes bytes() const;
  // How many bytes are hashed: at most 65,011,712.
  int64_t count() const { return int64_t{16 + (coded_count & 15)} << ((coded_count >> 4) + 6); }
  Result<Bytes> key(BytesView password, size_t size) const;
};

// What the data of a message is encrypted with.
struct SessionKey {
  const PgpCipher* cipher = nullptr;
  Bytes key;
};

}  // namespace quorate::sql::pgcrypto
