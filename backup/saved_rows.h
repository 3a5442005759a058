// Gives RESTORE ROWS the catalog and the rows of a backup. See sql::Backups::open() and read().
#pragma once

#include "backup/context.h"

namespace quorate::backup {

runtime::Task<Result<sql::OpenedBackup>> open_saved_rows(const Context* context,
                                                         sql::BackupLocation location,
                                                         std::optional<Timestamp> as_of,
                                                         runtime::CancelToken cancel);
runtime::Task<Result<sql::SavedChunk>> read_saved_rows(const Context* context, Bytes address,
                                                       KeySpan span, runtime::CancelToken cancel);

}  // namespace quorate::backup
