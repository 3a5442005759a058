// Fills an index that all writers of its table maintain already, without holding them up
// (safety: online-fill, docs/decisions/0084).
//
//     read a piece of the table ──► sort its entries ──► write them in slices, one transaction each
//
// Nothing locks or verifies the rows. A writer that changes a row also writes or deletes its entry,
// so an entry is still right if its key has not been written since the piece began. The entries
// whose keys have been written are computed again from their rows.
//
// A slice never waits while it holds a key. It gives way to the writer and is tried again, smaller.
#pragma once

#include "sql/catalog/index_build.h"
#include "sql/schema/backfill.h"

namespace quorate::sql {

// The job has one secondary index, and does not change the rows. If there is a `build`, it tells
// where to begin, and the progress is recorded in it.
runtime::Task<Status> fill_online(std::shared_ptr<const BackfillJob> job, IndexBuild* build,
                                  txn::Client* client, runtime::CancelToken cancel);

}  // namespace quorate::sql
