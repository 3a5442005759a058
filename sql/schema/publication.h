// Transactions that change the catalog and nothing else.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

using CatalogStep = std::function<Status(CatalogWriter&)>;

// Makes one version and gives its number. `step` may run more than once.
runtime::Task<Result<uint64_t>> publish(DdlContext* c, CatalogStep step);

// Whether a change that failed so has had no effect, and may succeed another time.
bool may_repeat(const Status& failure);
// An attempt can fail without any wait, as on a node whose clock is wrong.
runtime::Task<Status> pause_before_retry(const DdlContext& c);

}  // namespace quorate::sql
