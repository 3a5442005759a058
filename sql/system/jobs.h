// quorate.jobs and pg_stat_progress_create_index: the index builds of the cluster.
#pragma once

#include "sql/system/cluster_tables.h"

namespace quorate::sql::system {

runtime::Task<Status> fill_jobs(ClusterInfo*, SystemTableContext context, Rows* out);
runtime::Task<Status> fill_index_progress(ClusterInfo*, SystemTableContext context, Rows* out);

}  // namespace quorate::sql::system
