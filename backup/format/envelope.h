// The bytes of `key` and of manifests. Nothing refers to them, so they carry their own checksum:
// a header, a body, and the SHA-256 of both.
#pragma once

#include <string>

#include "backup/format/manifest.h"

namespace quorate::backup::format {

// Some 75,000 layers.
inline constexpr size_t kEnvelopeBytesMax = 16u << 20;

// Only `folder` is set if that is not encrypted.
struct KeyRecord {
  std::string folder;
  uint32_t scrypt_cost = 0;
  Bytes salt, wrapped_secret;
  template <class Archive>
  void serialize(Archive& a) {
    a(folder, scrypt_cost, salt, wrapped_secret);
  }
};

Bytes encode_key_record(const KeyRecord& record);
Result<KeyRecord> decode_key_record(BytesView bytes);

// `salt` is random, and used only with a secret.
Result<Bytes> encode_manifest(const Manifest& manifest, BytesView secret, BytesView salt);
Result<Manifest> decode_manifest(BytesView bytes, BytesView secret);

}  // namespace quorate::backup::format
