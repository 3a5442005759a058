// What RESTORE DATABASE and RESTORE TABLE do to the catalog of their cluster.
//
// Before each step the caller lets the node catch up with the catalog.
// The first step only reserves OIDs, and the copy holds no lock. The last step is a schema change
// like any other, and checks again all that the first has checked.
#pragma once

#include "backup/restore/restore_keys.h"
#include "backup/restore/restore_plan.h"
#include "backup/restore/restore_source.h"

namespace quorate::backup {

// 3D000 or 42P01 if the backup has no such database or table. Fails too where the last step would now.
runtime::Task<Result<RestorePlan>> plan_partial_restore(const Context* context,
                                                        txn::Transaction* txn,
                                                        const ImageCatalog* saved,
                                                        const sql::RestoreRequest* request);

// Adds the objects in `txn`, and gives notices. Waits for open schema changes that are in the way.
runtime::Task<Result<std::vector<std::string>>> publish_partial_restore(const Context* context,
                                                                        txn::Transaction* txn,
                                                                        const ImageCatalog* saved,
                                                                        const RestorePlan* plan,
                                                                        const RestoredKeys* keys);

}  // namespace quorate::backup
