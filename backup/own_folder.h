// The folder into which this cluster writes: whether it still is ours, and what may go from it.
//
// A copy of the cluster's disks has the same folder. It belongs to whoever writes the next manifest.
#pragma once

#include "backup/destination.h"
#include "backup/format/folder.h"

namespace quorate::backup {

// Writes the destination's manifest, if any, and sees that it is the newest. Anybody may repeat that.
// kAlreadyExists: another cluster has the folder. kCorruption: its key is gone.
runtime::Task<Status> confirm_folder(Folder folder, const Destination* destination,
                                     runtime::CancelToken cancel);

// Fails if this cluster has written a later backup to the URL than the manifest has: XX001 if into the
// folder of `key`, else 58P01. Read `own` before the manifest.
Status check_is_newest(const Destination& own, const FolderKey& key, const Manifest& manifest);

// The store's names for what interrupted runs have left among the layer's objects.
// kCorruption if the layer lacks an object. Reads only lists.
runtime::Task<Result<std::vector<std::string>>> take_stock(Folder folder, Layer layer,
                                                           runtime::CancelToken cancel);

// Listed before a manifest is decided, and removed only after confirm_folder() for that manifest
// (safety: delete-after-win).
struct Leftovers {
  std::vector<std::string> layers, objects;
  std::vector<uint64_t> manifests;
};
// All but `objects`, which are those of take_stock().
runtime::Task<Result<Leftovers>> list_leftovers(Folder folder, const Manifest* next,
                                                runtime::CancelToken cancel);
runtime::Task<Status> remove_leftovers(Folder folder, Leftovers leftovers,
                                       runtime::CancelToken cancel);

}  // namespace quorate::backup
