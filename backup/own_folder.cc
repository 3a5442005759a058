#include "backup/own_folder.h"

#include <set>

#include "backup/finished_mark.h"
#include "backup/format/names.h"
#include "backup/format/object_cursor.h"
#include "backup/format/retention.h"
#include "backup/mounted.h"

namespace quorate::backup {
namespace {

// A reader lists the manifests, and then fetches the newest.
constexpr uint64_t kManifestsKept = 8;
constexpr size_t kLayerObjectsMax = 1'000'000;

runtime::Task<Result<uint64_t>> newest_number(Folder folder, runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> numbers, co_await folder.list_manifests(cancel));
  co_return numbers.empty() ? 0 : numbers.front();
}

Status folder_is_taken(const Folder& folder, uint64_t number) {
  const std::string name = folder.path_of(format::manifest_name(number));
  return Status(
             StatusCode::kAlreadyExists, sqlstate::kObjectInUse,
             "backup object \"" + name + "\" was written by a copy of this cluster, or is damaged")
      .with_hint("The next BACKUP starts a new folder.");
}

}  // namespace

runtime::Task<Status> confirm_folder(Folder folder, const Destination* destination,
                                     runtime::CancelToken cancel) {
  CO_RETURN_IF_ERROR(co_await folder.check_key(cancel));
  const uint64_t ours = destination->number;
  CO_ASSIGN_OR_RETURN(uint64_t newest, co_await newest_number(folder, cancel));
  if (newest < ours) {
    const Status written = co_await folder.write_manifest(ours, destination->manifest, cancel);
    if (written.code() == StatusCode::kAlreadyExists) co_return folder_is_taken(folder, ours);
    CO_RETURN_IF_ERROR(written);
    // After a stall, the number may have been free because it was removed.
    CO_ASSIGN_OR_RETURN(newest, co_await newest_number(folder, cancel));
  } else if (newest == ours && ours != 0) {
    // No write: an undo must get past this where the store is full.
    const std::string name = folder.path_of(format::manifest_name(ours));
    CO_ASSIGN_OR_RETURN(const Bytes stored, co_await folder.store().get(
                                                name, 0, destination->manifest.size() + 1, cancel));
    if (stored != destination->manifest) co_return folder_is_taken(folder, ours);
  }
  co_return newest > ours ? folder_is_taken(folder, newest) : Status();
}

Status check_is_newest(const Destination& own, const FolderKey& key, const Manifest& manifest) {
  if (own.listed.empty() || own.listed.back().to <= newest_moment(manifest)) return {};
  if (own.key.name != key.name)
    return folder_is_missing(own).with_hint(fmt::format(
        R"(Check the mount. To read an older folder, name it: "{}/{}".)", own.url, key.path));
  return newest_manifest_is_missing(format::join_path(own.url, own.key.path));
}

runtime::Task<Result<std::vector<std::string>>> take_stock(Folder folder, Layer layer,
                                                           runtime::CancelToken cancel) {
  const std::string path = folder.path_of(format::join_path(format::kDataFolder, layer.id));
  CO_ASSIGN_OR_RETURN(const objects::Listing listing,
                      co_await folder.store().list(path, kLayerObjectsMax, cancel));
  if (listing.objects.size() == kLayerObjectsMax)
    co_return resource_exhausted("there are too many objects in \"" + path + "\"");
  std::set<std::string> unnamed;
  for (const std::string& name : listing.objects) unnamed.insert(format::join_path(path, name));
  ObjectCursor cursor(folder, layer.root);
  while (const std::optional<ObjectRef> object = cursor.next(KeySpan::all())) {
    const std::string name = folder.path_of(object->name);
    if (unnamed.erase(name) == 0) co_return corruption("backup object \"" + name + "\" is missing");
    if (object->height > 0) CO_RETURN_IF_ERROR(co_await cursor.enter(*object, cancel));
  }
  co_return std::vector<std::string>(unnamed.begin(), unnamed.end());
}

runtime::Task<Result<Leftovers>> list_leftovers(Folder folder, const Manifest* next,
                                                runtime::CancelToken cancel) {
  Leftovers out;
  CO_ASSIGN_OR_RETURN(std::vector<std::string> layers, co_await folder.list_layers(cancel));
  out.layers = unnamed_layers(*next, std::move(layers));
  CO_ASSIGN_OR_RETURN(out.manifests, co_await folder.list_manifests(cancel));
  std::erase_if(out.manifests, [next](uint64_t n) { return n + kManifestsKept > next->number; });
  co_return std::move(out);
}

runtime::Task<Status> remove_leftovers(Folder folder, Leftovers leftovers,
                                       runtime::CancelToken cancel) {
  for (const std::string& name : leftovers.objects)
    CO_RETURN_IF_ERROR(co_await folder.store().remove(name, cancel));
  for (const std::string& id : leftovers.layers)
    CO_RETURN_IF_ERROR(co_await folder.remove_layer(id, cancel));
  for (const uint64_t number : leftovers.manifests)
    CO_RETURN_IF_ERROR(co_await folder.remove_manifest(number, cancel));
  co_return Status();
}

}  // namespace quorate::backup
