// The foreign keys that tie the tables of RESTORE TABLE to tables that it does not restore.
#pragma once

#include "backup/restore/restore_plan.h"
#include "sql/context/backups.h"

namespace quorate::backup {

// Adds each such key to `outcome`. The session is asked to add those of tables that
// return to their own schema. A copy in another schema, and a table that nobody has named, get only
// a notice, because the key would restrict what applications can do to live tables.
void report_left_out_keys(const sql::CatalogData& saved, const RestorePlan& plan,
                          sql::BackupOutcome* outcome);

}  // namespace quorate::backup
