// The SQL box of a demo's page.
#pragma once

#include <string>

#include "pgwire/cancel_registry.h"
#include "pgwire/sampler.h"
#include "sql/services/node_services.h"

namespace quorate::node {

// Runs `text` as `psql -c` would, in a new session of `postgres`, and returns results or the error
// as JSON. It is cancelled after 20 s. Rows beyond 256 KiB are left out.
runtime::Task<Result<std::string>> try_sql(sql::NodeServices* services,
                                           pgwire::CancelRegistry* pids, pgwire::Sampler* sampler,
                                           std::string text);

}  // namespace quorate::node
