#include "backup/format/folder.h"

#include <fmt/format.h>

#include "backup/format/blocking.h"
#include "backup/format/crypto.h"
#include "backup/format/envelope.h"
#include "backup/format/names.h"
#include "backup/format/object.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kListPage = 1000;
// Entries under a URL, beyond which it is refused, and layers, beyond which none is listed.
constexpr size_t kListedMax = 100'000;

}  // namespace

Task<Result<std::vector<std::string>>> list_folders(objects::Store& store, CancelToken cancel) {
  const std::string top;
  CO_ASSIGN_OR_RETURN(objects::Listing listing, co_await store.list(top, kListedMax, cancel));
  if (listing.objects.size() + listing.folders.size() >= kListedMax)
    co_return resource_exhausted("there are too many objects directly in " + store.url());
  std::vector<std::string> paths;
  for (const std::string& name : listing.folders) {
    if (name != format::kManifestFolder && !format::is_id(name)) continue;
    const std::string& path = name == format::kManifestFolder ? top : name;
    const std::string folder = format::join_path(path, format::kManifestFolder);
    CO_ASSIGN_OR_RETURN(objects::Listing manifests, co_await store.list(folder, 1, cancel));
    if (!manifests.objects.empty()) paths.push_back(path);
  }
  co_return std::move(paths);
}

Task<Result<std::string>> find_folder(objects::Store& store, CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(std::vector<std::string> paths, co_await list_folders(store, cancel));
  if (paths.empty())
    co_return not_found("there is no backup in " + store.url(), sqlstate::kUndefinedFile);
  // A URL that is a folder means that one, whatever else was written into it.
  if (paths.size() == 1 || paths.back().empty()) co_return std::move(paths.back());
  for (std::string& path : paths) path = format::join_path(store.url(), path);
  co_return invalid_argument(
      fmt::format("there are backups of several clusters: {}", fmt::join(paths, ", ")))
      .with_hint("Use one of these URLs. SHOW BACKUPS IN gives their times.");
}

Task<Result<FolderKey>> read_folder_key(runtime::Env& env, objects::Store& store, std::string path,
                                        Passphrase passphrase, CancelToken cancel) {
  const std::string name = format::join_path(path, format::kKeyName);
  CO_ASSIGN_OR_RETURN(Bytes object,
                      co_await format::fetch(store, name, 0, format::kEnvelopeBytesMax, cancel));
  co_return co_await unlock_folder_key(env, path, std::move(object), passphrase);
}

std::string new_layer_id(runtime::Env& env) { return format::random_id(env); }

std::string Folder::path_of(std::string_view name) const {
  return format::join_path(key_.path, name);
}

Task<Status> Folder::write_key(CancelToken cancel) const {
  const std::string path = path_of(format::kKeyName);
  Status status = co_await store_->create(path, key_.object, cancel);
  if (status.code() == StatusCode::kAlreadyExists) status = co_await check_key(cancel);
  co_return status;
}

Task<Status> Folder::check_key(CancelToken cancel) const {
  const std::string path = path_of(format::kKeyName);
  CO_ASSIGN_OR_RETURN(const Bytes object,
                      co_await format::fetch(*store_, path, 0, key_.object.size() + 1, cancel));
  if (object != key_.object) co_return format::in_object(path, corruption("it has changed"));
  co_return Status();
}

Task<Result<std::optional<Manifest>>> Folder::newest_manifest(CancelToken cancel) const {
  // The writer may add one and remove this one between the listing and the read.
  uint64_t tried = 0;
  Status failure;
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> numbers, co_await list_manifests(cancel));
    if (!failure.ok() && (numbers.empty() || numbers.front() <= tried)) co_return failure;
    if (numbers.empty()) co_return std::optional<Manifest>();
    tried = numbers.front();
    const std::string path = path_of(format::manifest_name(tried));
    Result<Bytes> bytes =
        co_await format::fetch(*store_, path, 0, format::kEnvelopeBytesMax, cancel);
    if (bytes.ok()) {
      Result<Manifest> manifest = co_await decode(tried, std::move(*bytes));
      if (manifest.ok()) co_return std::optional<Manifest>(std::move(*manifest));
      failure = manifest.status();
      if (failure.code() != StatusCode::kCorruption || numbers.size() == 1) co_return failure;
      co_return std::move(failure).with_hint(
          "Move it away, and name the time of an earlier backup.");
    }
    failure = bytes.status();
    if (failure.code() != StatusCode::kCorruption) co_return failure;
  }
}

Task<Result<Bytes>> Folder::encode(Manifest manifest) const {
  manifest.folder = key_.name;
  const Bytes salt = format::random_bytes(*env_, format::kSaltBytes);
  const auto work = [&] { return format::encode_manifest(manifest, key_.secret, salt); };
  co_return co_await format::blocking(*env_, work);
}

Task<Result<Manifest>> Folder::decode(uint64_t number, Bytes bytes) const {
  const auto work = [&] { return format::decode_manifest(bytes, key_.secret); };
  Result<Manifest> manifest = co_await format::blocking(*env_, work);
  if (manifest.ok() && manifest->folder != key_.name)
    manifest = corruption(fmt::format("it belongs to folder {}, and \"key\" to folder {}",
                                      manifest->folder, key_.name));
  if (manifest.ok() && manifest->number != number)
    manifest = corruption("it was written as " + format::manifest_name(manifest->number));
  co_return format::in_object(path_of(format::manifest_name(number)), std::move(manifest));
}

Task<Status> Folder::write_manifest(uint64_t number, Bytes bytes, CancelToken cancel) const {
  return store_->create(path_of(format::manifest_name(number)), std::move(bytes), cancel);
}

Task<Result<std::vector<uint64_t>>> Folder::list_manifests(CancelToken cancel) const {
  const std::string path = path_of(format::kManifestFolder);
  CO_ASSIGN_OR_RETURN(objects::Listing listing, co_await store_->list(path, kListPage, cancel));
  std::vector<uint64_t> numbers;
  for (const std::string& name : listing.objects) {
    if (const auto number = format::manifest_number(name)) numbers.push_back(*number);
  }
  co_return std::move(numbers);
}

Task<Status> Folder::remove_manifest(uint64_t number, CancelToken cancel) const {
  return store_->remove(path_of(format::manifest_name(number)), cancel);
}

Task<Result<std::vector<std::string>>> Folder::list_layers(CancelToken cancel) const {
  const std::string path = path_of(format::kDataFolder);
  CO_ASSIGN_OR_RETURN(objects::Listing listing, co_await store_->list(path, kListedMax, cancel));
  std::erase_if(listing.folders, [](const std::string& name) { return !format::is_id(name); });
  co_return std::move(listing.folders);
}

Task<Status> Folder::remove_layer(std::string id, CancelToken cancel) const {
  const std::string folder = path_of(format::join_path(format::kDataFolder, id));
  for (std::vector<std::string> removed;;) {
    CO_ASSIGN_OR_RETURN(objects::Listing listing, co_await store_->list(folder, kListPage, cancel));
    if (listing.objects.empty()) co_return Status();
    if (listing.objects == removed)
      co_return unavailable("removed objects are still listed in " + folder);
    for (const std::string& name : listing.objects) {
      const std::string path = format::join_path(folder, name);
      CO_RETURN_IF_ERROR(co_await store_->remove(path, cancel));
    }
    removed = std::move(listing.objects);
  }
}

}  // namespace quorate::backup
