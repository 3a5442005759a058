// CREATE DATABASE ... TEMPLATE: a restore whose image is a snapshot of this cluster.
//
// One transaction writes all rows and publishes the catalog, so a failure leaves nothing. The
// caller keeps other sessions out of the template.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// As sql::Backups::copy_database().
runtime::Task<Result<std::vector<std::string>>> copy_live_database(const Context* context,
                                                                   sql::CopyDatabaseRequest request,
                                                                   runtime::CancelToken cancel);

}  // namespace quorate::backup
