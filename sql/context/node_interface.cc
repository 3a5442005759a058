#include "sql/context/node_interface.h"

#include "sql/jobs/job_table.h"

namespace quorate::sql {

runtime::Task<Result<StoredJob>> NodeInterface::await_job(uint64_t id, runtime::Duration,
                                                          runtime::CancelToken) {
  co_return no_such_job(id);
}

}  // namespace quorate::sql
