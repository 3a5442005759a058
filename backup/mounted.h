// Keeps backups off the local disk while the volume of --backup-dir is not mounted. Writes to its path
// would succeed, so the only sign is that the cluster's folders are missing.
#pragma once

#include "backup/context.h"
#include "backup/destination.h"

namespace quorate::backup {

// 58P01, with the ways out.
Status folder_is_missing(const Destination& destination);

// For a URL that is new to the cluster. Fails if the cluster has written backups into the directory,
// and this node finds none of their folders.
runtime::Task<Status> check_directory_mounted(const Context* context, std::string url,
                                              runtime::CancelToken cancel);

}  // namespace quorate::backup
