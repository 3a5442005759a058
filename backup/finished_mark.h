// An empty object that a single backup leaves behind its manifest: FOLDER/finished/N. By it any cluster
// can tell that the newest manifest is gone. A continuous backup leaves none, since it would double the
// objects of each period.
#pragma once

#include "backup/format/folder.h"

namespace quorate::backup {

// Manifest `number` is written. Removes the marks of earlier ones. May be repeated.
runtime::Task<Status> mark_finished(Folder folder, uint64_t number, runtime::CancelToken cancel);
// XX001 if a backup has finished whose manifest, and all later ones, are missing.
runtime::Task<Status> check_finished_mark(Folder folder, runtime::CancelToken cancel);
Status newest_manifest_is_missing(std::string_view folder_url);

}  // namespace quorate::backup
