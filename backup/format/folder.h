// One cluster's backups under a URL: FOLDER/key, FOLDER/manifest/N and FOLDER/data/LAYER/RANDOM.
//
// In all of backup/format/, a damaged, missing or swapped object is kCorruption (XX001) with its
// name, and a newer format is 0A000. Other errors are the store's or the token's. Tasks may be
// destroyed at any wait. Hashing, compression and encryption run by Disk::run_computing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/format/folder_key.h"
#include "backup/format/manifest.h"
#include "base/planted.h"
#include "objects/store.h"
#include "runtime/env.h"

namespace quorate::backup {

// The paths of the folders that hold a manifest. One empty path if the URL is a folder itself.
runtime::Task<Result<std::vector<std::string>>> list_folders(objects::Store& store,
                                                             runtime::CancelToken cancel);
// The only one of them. kNotFound (58P01) for none; for several, 22023 with their URLs.
runtime::Task<Result<std::string>> find_folder(objects::Store& store, runtime::CancelToken cancel);
// Reads its `key`, and unlocks it.
runtime::Task<Result<FolderKey>> read_folder_key(runtime::Env& env, objects::Store& store,
                                                 std::string path, Passphrase passphrase,
                                                 runtime::CancelToken cancel);

std::string new_layer_id(runtime::Env& env);

// Holds no state of its own, and may be copied. `env` and `store` outlive it.
class Folder {
 public:
  Folder(runtime::Env& env, objects::Store& store, FolderKey key, PlantedBugs planted = {})
      : env_(&env), store_(&store), key_(std::move(key)), planted_(planted) {}

  // Creates the folder. May be repeated.
  runtime::Task<Status> write_key(runtime::CancelToken cancel) const;
  // XX001 unless `key` is still there and the same.
  runtime::Task<Status> check_key(runtime::CancelToken cancel) const;

  // Nothing if there is no manifest. A damaged one is an error, and never skipped.
  runtime::Task<Result<std::optional<Manifest>>> newest_manifest(runtime::CancelToken cancel) const;
  // The final bytes. If encrypted, they differ with each call (safety: manifest-last).
  // Refuses layers whose times don't ascend, and an incremental without its base.
  runtime::Task<Result<Bytes>> encode(Manifest manifest) const;
  runtime::Task<Result<Manifest>> decode(uint64_t number, Bytes bytes) const;
  // May be repeated. kAlreadyExists: that number has other bytes.
  runtime::Task<Status> write_manifest(uint64_t number, Bytes bytes,
                                       runtime::CancelToken cancel) const;
  // The newest 1,000, newest first.
  runtime::Task<Result<std::vector<uint64_t>>> list_manifests(runtime::CancelToken cancel) const;
  runtime::Task<Status> remove_manifest(uint64_t number, runtime::CancelToken cancel) const;

  // The ids of all layers that have objects, finished or not.
  runtime::Task<Result<std::vector<std::string>>> list_layers(runtime::CancelToken cancel) const;
  // Removes all that was written under this id. May be repeated.
  runtime::Task<Status> remove_layer(std::string id, runtime::CancelToken cancel) const;

  runtime::Env& env() const { return *env_; }
  objects::Store& store() const { return *store_; }
  const FolderKey& key() const { return key_; }
  const PlantedBugs& planted() const { return planted_; }
  // The store's name for an object of this folder.
  std::string path_of(std::string_view name) const;

 private:
  runtime::Env* env_;
  objects::Store* store_;
  FolderKey key_;
  PlantedBugs planted_;
};

}  // namespace quorate::backup
