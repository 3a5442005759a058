// Builds indexes on a table of three ranges while a client on each server updates the indexed
// columns at READ COMMITTED. No two writers share a row, so only a build can hold one up.
#pragma once

#include "check/sql_client.h"

namespace quorate::check {

// For a cluster without faults. Says what is wrong, or nothing: a writer has failed, or one of its
// transactions has taken longer than `longest`. The table `beside_builds` stays.
runtime::Task<Result<std::string>> index_beside_writers(runtime::Env* env,
                                                        std::vector<std::string> addresses,
                                                        runtime::Duration longest);

}  // namespace quorate::check
