#include "sql/context/node_interface.h"

#include "sql/context/publishers.h"
#include "sql/jobs/job_table.h"

namespace quorate::sql {

runtime::Task<Result<StoredJob>> NodeInterface::await_job(uint64_t id, runtime::Duration,
                                                          runtime::CancelToken) {
  co_return no_such_job(id);
}

runtime::Task<Status> NodeInterface::wake_jobs() { co_return Status(); }

runtime::Task<Result<PublisherAnswer>> NodeInterface::ask_publisher(const PublisherRequest*,
                                                                    runtime::CancelToken) {
  co_return unimplemented("a subscription on this server");
}

}  // namespace quorate::sql
