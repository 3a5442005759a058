// SHOW BACKUPS. Within a folder the oldest comes first.
#pragma once

#include "backup/context.h"
#include "sql/context/backups.h"

namespace quorate::backup {

using ListedBackups = std::vector<sql::ListedBackup>;

// As the cluster remembers them. It asks no store, and needs no passphrase.
runtime::Task<Result<ListedBackups>> list_own_backups(const Context* context,
                                                      runtime::CancelToken cancel);
// From the newest manifest of each folder there. One that can't be read fails all.
runtime::Task<Result<ListedBackups>> list_backups_in(const Context* context,
                                                     sql::BackupLocation location,
                                                     runtime::CancelToken cancel);

}  // namespace quorate::backup
