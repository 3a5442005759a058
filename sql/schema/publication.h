// Transactions that change the catalog and nothing else.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

using CatalogStep = std::function<Status(CatalogWriter&)>;

// Makes one version and gives its number. `step` may run more than once.
runtime::Task<Result<uint64_t>> publish(DdlContext* c, CatalogStep step,
                                        CatalogWriter::Lock lock = CatalogWriter::Lock::kTake);

// Whether a change that failed so has had no effect, and may succeed another time.
bool may_repeat(const Status& failure);
// An attempt can fail without any wait, as on a node whose clock is wrong.
runtime::Task<Status> pause_before_retry(const DdlContext& c);

// --- before the switch to table locks ---

// 40001 after it.
Status check_before_switch(const CatalogWriter& w);

// The newest version, with nobody left on one before it: two sets of definitions are in use at most.
runtime::Task<Result<uint64_t>> settle(DdlContext* c);

// CatalogManager::wait_for_leases(). 40P01 where a user of an older version waits for the block.
runtime::Task<Result<Timestamp>> wait_for_older_versions(DdlContext* c, uint64_t version);

}  // namespace quorate::sql
