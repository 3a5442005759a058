#include "backup/format/envelope.h"

#include "backup/format/crypto.h"
#include "backup/format/index.h"
#include "backup/format/names.h"
#include "base/proto_codec.h"

namespace quorate {
QUORATE_MESSAGE(backup::format::KeyRecord);
QUORATE_MESSAGE(backup::Manifest);
}  // namespace quorate

namespace quorate::backup::format {
namespace {

// The header is four letters, the format and the cluster version. It is the same in all formats.
constexpr BytesView kKeyMagic = "QBKY", kManifestMagic = "QBMF";
constexpr uint8_t kFormat = 1;
constexpr size_t kHeaderBytes = 6;
static_assert(version_number(kNewestVersion) <= UINT8_MAX);

constexpr uint32_t kScryptCostMax = 18;  // 256 MiB
// In a row. A reader's memory grows with them.
constexpr size_t kIncrementalsMax = 100;

Bytes wrap(BytesView magic, uint32_t cluster_version, BytesView body) {
  Bytes bytes(magic);
  bytes += static_cast<char>(kFormat);
  bytes += static_cast<char>(cluster_version);
  bytes += body;
  bytes += sha256(bytes);
  return bytes;
}

Result<BytesView> unwrap(BytesView magic, BytesView bytes) {
  if (bytes.size() < kHeaderBytes + kHashBytes) return corruption("it is too short");
  const BytesView hashed = bytes.substr(0, bytes.size() - kHashBytes);
  if (!bytes.ends_with(sha256(hashed))) return corruption("its checksum is wrong");
  const uint8_t format = bytes[magic.size()], cluster_version = bytes[magic.size() + 1];
  if (!bytes.starts_with(magic) || format == 0) return corruption("it is another kind of object");
  if (format > kFormat || cluster_version > version_number(kNewestVersion))
    return Status(StatusCode::kUnimplemented, sqlstate::kFeatureNotSupported,
                  "the backup was written by a newer release of Quorate");
  return hashed.substr(kHeaderBytes);
}

bool consistent(const Manifest& manifest) {
  Timestamp previous;
  size_t incrementals = 0;
  for (const Layer& layer : manifest.layers) {
    if (!is_id(layer.id) || !well_formed(layer.root) || layer.as_of <= previous) return false;
    if (layer.kind == LayerKind::kFull)
      incrementals = 0;
    else if (!previous || layer.after != previous || ++incrementals > kIncrementalsMax)
      return false;
    previous = layer.as_of;
  }
  previous = Timestamp();
  for (const Log& log : manifest.logs) {
    if (!well_formed(log) || log.after < previous) return false;
    previous = log.upto;
  }
  return is_id(manifest.folder) && std::ranges::all_of(manifest.dropped, is_id, &DroppedLayer::id);
}

}  // namespace

Bytes encode_key_record(const KeyRecord& record) {
  return wrap(kKeyMagic, version_number(Version::kThirdRelease), proto::encode(record));
}

Result<KeyRecord> decode_key_record(BytesView bytes) {
  ASSIGN_OR_RETURN(const BytesView body, unwrap(kKeyMagic, bytes));
  KeyRecord record;
  RETURN_IF_ERROR(proto::decode(body, record));
  const bool encrypted = record.scrypt_cost != 0;
  if (!is_id(record.folder) || record.scrypt_cost > kScryptCostMax ||
      record.salt.size() != (encrypted ? kSaltBytes : 0) ||
      record.wrapped_secret.size() != (encrypted ? kSecretBytes + kTagBytes : 0))
    return corruption("a field is out of range");
  return record;
}

Result<Bytes> encode_manifest(const Manifest& manifest, BytesView secret, BytesView salt) {
  if (!consistent(manifest)) return internal_error("the layers of a new manifest are inconsistent");
  Bytes body = proto::encode(manifest);
  Cipher(secret, salt).seal(0, body);
  if (!secret.empty()) body.insert(0, salt);
  Bytes bytes = wrap(kManifestMagic, manifest.cluster_version, body);
  if (bytes.size() > kEnvelopeBytesMax)
    return resource_exhausted("there are too many backups at this URL")
        .with_hint("Set a retention, or use another URL.");
  return bytes;
}

Result<Manifest> decode_manifest(BytesView bytes, BytesView secret) {
  ASSIGN_OR_RETURN(const BytesView body, unwrap(kManifestMagic, bytes));
  const size_t salt_size = secret.empty() ? 0 : kSaltBytes;
  if (body.size() < salt_size) return corruption("it is too short");
  Bytes sealed(body.substr(salt_size));
  const std::optional<BytesView> plain = Cipher(secret, body.substr(0, salt_size)).open(0, sealed);
  if (!plain) return corruption("it was not written with this folder's key");
  Manifest manifest;
  RETURN_IF_ERROR(proto::decode(*plain, manifest));
  if (!consistent(manifest)) return corruption("its layers are inconsistent");
  return manifest;
}

}  // namespace quorate::backup::format
