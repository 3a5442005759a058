#include "backup/format/folder_key.h"

#include "backup/format/blocking.h"
#include "backup/format/crypto.h"
#include "backup/format/envelope.h"
#include "backup/format/names.h"

namespace quorate::backup {
namespace {

Result<format::Cipher> wrapping_cipher(const format::KeyRecord& record, BytesView passphrase) {
  ASSIGN_OR_RETURN(const Bytes key, format::scrypt(passphrase, record.salt, record.scrypt_cost));
  return format::Cipher(key, record.folder);
}

Result<FolderKey> unlock(const std::string& path, const Bytes& object,
                         const Passphrase& passphrase) {
  ASSIGN_OR_RETURN(format::KeyRecord record, format::decode_key_record(object));
  if (!path.empty() && path != record.folder)
    return corruption("it belongs to folder " + record.folder);
  FolderKey key{record.folder, path, object, {}};
  if (record.wrapped_secret.empty()) {
    if (passphrase)
      return invalid_argument("the backup is not encrypted, but a passphrase was given");
    return key;
  }
  if (!passphrase)
    return invalid_argument("the backup is encrypted, and needs its passphrase",
                            sqlstate::kInvalidPassword);
  ASSIGN_OR_RETURN(const format::Cipher cipher, wrapping_cipher(record, *passphrase));
  const std::optional<BytesView> secret = cipher.open(0, record.wrapped_secret);
  if (!secret)
    return invalid_argument("wrong passphrase for the backup", sqlstate::kInvalidPassword);
  key.secret = *secret;
  return key;
}

}  // namespace

runtime::Task<Result<FolderKey>> make_folder_key(runtime::Env& env, Passphrase passphrase,
                                                 uint32_t scrypt_cost) {
  FolderKey key;
  format::KeyRecord record;
  key.name = key.path = record.folder = format::random_id(env);
  if (passphrase) {
    if (passphrase->empty()) co_return invalid_argument("the passphrase must not be empty");
    record.scrypt_cost = scrypt_cost;
    record.salt = format::random_bytes(env, format::kSaltBytes);
    record.wrapped_secret = key.secret = format::random_bytes(env, format::kSecretBytes);
    const auto derive = [&] { return wrapping_cipher(record, *passphrase); };
    CO_ASSIGN_OR_RETURN(const format::Cipher cipher, co_await format::blocking(env, derive));
    cipher.seal(0, record.wrapped_secret);
  }
  key.object = format::encode_key_record(record);
  co_return std::move(key);
}

runtime::Task<Result<FolderKey>> unlock_folder_key(runtime::Env& env, std::string path,
                                                   Bytes object, Passphrase passphrase) {
  const auto work = [&] {
    return format::in_object(format::join_path(path, format::kKeyName),
                             unlock(path, object, passphrase));
  };
  co_return co_await format::blocking(env, work);
}

}  // namespace quorate::backup
