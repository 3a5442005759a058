// The object `key`, which every folder has. It names the folder, and holds the secret of an
// encrypted one, wrapped by the passphrase.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/status.h"
#include "runtime/env.h"

namespace quorate::backup {

using Passphrase = std::optional<std::string>;

// scrypt takes 2^cost KiB: 64 MiB and about 0.2 s. Tests may go down to 1.
inline constexpr uint32_t kScryptCost = 16;

// Opens a folder without the passphrase. Jobs keep it, and never show it.
struct FolderKey {
  std::string name;  // of the folder
  std::string path;  // below the URL: `name`, or empty if the URL is the folder itself
  Bytes object;      // the content of `key`
  Bytes secret;      // empty: not encrypted
  template <class Archive>
  void serialize(Archive& a) {
    a(name, path, object, secret);
  }
};

// For a new folder, with a random name. Writes nothing. 22023 for an empty passphrase.
runtime::Task<Result<FolderKey>> make_folder_key(runtime::Env& env, Passphrase passphrase,
                                                 uint32_t scrypt_cost = kScryptCost);

// From FolderKey::path and ::object, so it also tests a passphrase against a kept key.
// 28P01 for a wrong or missing passphrase, 22023 for a needless one.
runtime::Task<Result<FolderKey>> unlock_folder_key(runtime::Env& env, std::string path,
                                                   Bytes object, Passphrase passphrase);

}  // namespace quorate::backup
