#include "node/sql_interface.h"

#include "node/access_service.h"
#include "node/activity_service.h"
#include "node/consensus/consensus_view.h"
#include "node/delegation_service.h"

namespace quorate::node {

SqlInterface::SqlInterface(KvNode& node, Parts parts)
    : parts_(std::move(parts)),
      executor_(*node.env().executor),
      consensus_(make_consensus_view(node, parts_.activity)),
      store_side_{&node.env(), &node.router(), &parts_.slots, node.identity().cluster,
                  node.env().executor},
      port_(*node.env().executor, parts_.view, nullptr),
      jobs_(*node.env().executor, parts_.jobs, parts_.backups, nullptr) {}

SqlInterface::SqlInterface(const SqlInterface& first, runtime::Executor& executor,
                           runtime::Inbox& store, runtime::StoreLock& lock)
    : parts_(first.parts_),
      executor_(executor),
      consensus_(make_consensus_port(executor, *first.consensus_, store)),
      store_side_(first.store_side_.from(executor, store)),
      port_(executor, parts_.view, &store),
      jobs_(executor, parts_.jobs, parts_.backups, &store),
      lock_(&lock) {}

sql::ClusterActivity* SqlInterface::activity() { return &parts_.activity; }

double SqlInterface::table_rows(const sql::TableDescriptor& table) {
  return parts_.view.table_rows(table, lock_);
}

runtime::Task<Result<uint64_t>> SqlInterface::index_bytes(std::vector<Bytes> prefixes,
                                                          runtime::CancelToken token) {
  return port_.call(std::move(token), &ClusterView::index_bytes, std::move(prefixes));
}

runtime::Task<Status> SqlInterface::split_at(std::vector<Bytes> keys, runtime::CancelToken token) {
  return port_.call(std::move(token), &ClusterView::split_at, std::move(keys));
}

runtime::Task<Status> SqlInterface::unsplit(std::vector<Bytes> keys, KeySpan all,
                                            runtime::CancelToken token) {
  return port_.call(std::move(token), &ClusterView::unsplit, std::move(keys), std::move(all));
}

runtime::Task<Result<Bytes>> SqlInterface::delegate(NodeId to, Bytes request,
                                                    runtime::CancelToken token) {
  return parts_.delegation.send(executor_, to, std::move(request), std::move(token));
}

runtime::Task<Status> SqlInterface::reload_access(runtime::CancelToken token) {
  return parts_.access.reload_everywhere(executor_, std::move(token));
}

void SqlInterface::stop_session(int32_t pid, bool terminates) {
  parts_.activity.stop_elsewhere(pid, terminates);
}

}  // namespace quorate::node
