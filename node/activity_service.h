// Gathers sessions, statement statistics and row locks from all reactors and nodes, and carries
// signals to sessions of other nodes. Nothing here is replicated, so nothing needs a quorum.
#pragma once

#include <set>

#include "node/kv_node.h"
#include "node/session_reactors.h"
#include "sql/system/activity.h"

namespace quorate::node {

// Belongs to the store reactor.
class ActivityService final : public sql::ClusterActivity {
 public:
  ActivityService(KvNode& node, sql::NodeServices& services);
  void set_reactors(SessionReactors* reactors) { reactors_ = reactors; }

  runtime::Task<sql::Activity> gather(runtime::Executor& from, sql::ActivityRequest request,
                                      runtime::CancelToken token) override;
  runtime::Task<std::vector<NodeId>> possible_users(runtime::Executor& from, std::string database,
                                                    std::vector<NodeId> except,
                                                    runtime::CancelToken token) override;
  void signal(NodeId node, sql::SessionSignal signal) override;
  // For any reactor: see SessionReactors::stop_soon().
  void stop_elsewhere(int32_t pid, bool terminates);
  runtime::Task<sql::Activity> of_this_node(sql::ActivityRequest request);
  runtime::Task<void> terminate_all_here();

 private:
  runtime::Task<sql::Activity> of_cluster(sql::ActivityRequest request, runtime::CancelToken token);
  runtime::Task<sql::Activity> of_peer(NodeId id, Bytes request, bool waits,
                                       runtime::CancelToken token);
  void add_locks(const sql::ActivityRequest& request, sql::Activity* out);
  runtime::Task<void> send_signal(NodeId id, sql::SessionSignal signal);
  runtime::Task<Result<Bytes>> on_gather(Bytes request);
  runtime::Task<Result<Bytes>> on_signal(Bytes request);

  KvNode& node_;
  sql::NodeServices& services_;
  SessionReactors* reactors_ = nullptr;
  runtime::Executor& executor_;
  uint64_t row_salt_ = 0;
  Guarded<std::set<sql::SessionSignal>> signals_due_;
  runtime::Inbox inbox_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
