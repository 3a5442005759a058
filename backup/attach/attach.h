// ATTACH BACKUP: the catalog step of a restore of tables, without the copy.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// As sql::Backups::attach(). All nodes know the new schemas when it returns.
runtime::Task<Result<sql::AttachOutcome>> attach_backup(const Context* context,
                                                        sql::AttachRequest request,
                                                        runtime::CancelToken cancel);

}  // namespace quorate::backup
