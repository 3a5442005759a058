// The foreign keys that tie the tables of RESTORE TABLE to tables that it does not restore.
//
// The job adds those of tables that return to their own schema. A copy in another schema, and a table
// that nobody has named, get only a notice, because the key would restrict what applications can do
// to live tables.
#pragma once

#include "backup/context.h"
#include "backup/restore/restore_plan.h"

namespace quorate::backup {

// For a table that returns to its own schema. 42830 if the cluster lacks what one of its keys refers to.
Status check_referenced_tables(const sql::CatalogData& saved, const sql::CatalogData& present,
                               const RestorePlan& plan, const sql::TableDescriptor& table);

// Adds each such key to the keys or to the notices of `outcome`.
void report_left_out_keys(const sql::CatalogData& saved, const RestorePlan& plan,
                          sql::BackupOutcome* outcome);

// Once the tables are published. Takes the keys out of `outcome`. One that the restored rows break is
// added as NOT VALID, with a notice. A partitioned table can't have such a key, so its partitions get
// it. Fails after trying all keys if one is missing then. May be repeated.
runtime::Task<Status> add_left_out_keys(const Context* context, sql::Oid database,
                                        sql::BackupOutcome* outcome, runtime::CancelToken cancel);

}  // namespace quorate::backup
