// The cluster's random secret, from which the salts of unknown users are derived.
//
// It is the one row of table 19, written by the first node that needs it and never changed. No SQL
// and no earlier release reads that table. Frozen: on disk.
#pragma once

#include "txn/transaction.h"

namespace quorate::sql {

// Fails if the row can't be read or written within two seconds.
runtime::Task<Result<Bytes>> login_secret(txn::Client* client);

}  // namespace quorate::sql
