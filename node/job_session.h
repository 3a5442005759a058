// Runs SQL for a job, in a superuser's session of its own on the store reactor.
#pragma once

#include "pgwire/cancel_registry.h"
#include "sql/services/node_services.h"

namespace quorate::node {

// The statement is a transaction by itself. 3D000: the database has been dropped.
runtime::Task<Status> run_job_statement(sql::NodeServices* services, pgwire::CancelRegistry* pids,
                                        sql::Oid database, std::string text,
                                        runtime::CancelToken cancel);

}  // namespace quorate::node
