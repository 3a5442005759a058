// What the SQL of one reactor asks of this node (sql/context/node_interface.h).
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "node/cluster_view_port.h"
#include "node/jobs_port.h"
#include "replication/send/feeds.h"
#include "sql/context/node_interface.h"
#include "sql/monitor/consensus_info.h"

namespace quorate::node {

class AccessService;
class ActivityService;
class DelegationService;

class SqlInterface final : public sql::NodeInterface {
 public:
  // What all reactors share.
  struct Parts {
    ClusterView& view;
    ActivityService& activity;
    DelegationService& delegation;
    AccessService& access;
    replication::Slots& slots;
    sql::JobRunner& jobs;
    sql::Backups& backups;
    replication::Subscriber& subscriber;
    sql::DemoControl* demo = nullptr;             // null outside `quorate demo`
    std::function<void(std::string)> write_span;  // empty: spans are not written
  };

  // The store reactor's.
  SqlInterface(KvNode& node, Parts parts);
  // That of a session reactor, which reaches the store's by `store` and `lock`.
  SqlInterface(const SqlInterface& first, runtime::Executor& executor, runtime::Inbox& store,
               runtime::StoreLock& lock);

  sql::ClusterInfo* cluster() override { return &port_; }
  sql::ClusterActivity* activity() override;
  sql::ConsensusInfo* consensus() override { return consensus_.get(); }
  sql::DemoControl* demo() override { return parts_.demo; }
  sql::Feeds* feeds() override { return feeds_.get(); }
  sql::Backups* backups() override { return &jobs_; }

  runtime::Task<Result<sql::StoredJob>> await_job(uint64_t id, runtime::Duration limit,
                                                  runtime::CancelToken token) override {
    return jobs_.await_job(id, limit, std::move(token));
  }
  runtime::Task<Status> wake_jobs() override { return jobs_.wake_jobs(); }
  runtime::Task<Result<sql::PublisherAnswer>> ask_publisher(const sql::PublisherRequest* request,
                                                            runtime::CancelToken token) override {
    return jobs_.ask_publisher(&parts_.subscriber, *request, std::move(token));
  }

  double table_rows(const sql::TableDescriptor& table) override;
  bool counted_whole(const sql::TableDescriptor& table) override {
    return parts_.view.counted_whole(table);
  }
  std::optional<uint64_t> local_bytes(BytesView prefix) override {
    return parts_.view.local_bytes(prefix, lock_);
  }
  runtime::Task<Result<uint64_t>> index_bytes(std::vector<Bytes> prefixes,
                                              runtime::CancelToken token) override;
  runtime::Task<Status> split_at(std::vector<Bytes> keys, runtime::CancelToken token) override;
  runtime::Task<Status> unsplit(std::vector<Bytes> keys, KeySpan all,
                                runtime::CancelToken token) override;

  runtime::Task<Result<Bytes>> delegate(NodeId to, Bytes request,
                                        runtime::CancelToken token) override;
  runtime::Task<Status> reload_access(runtime::CancelToken token) override;
  void stop_session(int32_t pid, bool terminates) override;
  bool writes_spans() const override { return parts_.write_span != nullptr; }
  void write_span(std::string json) override { parts_.write_span(std::move(json)); }

 private:
  const Parts parts_;
  runtime::Executor& executor_;
  const std::unique_ptr<sql::ConsensusInfo> consensus_;
  const replication::StoreSide store_side_;
  const std::unique_ptr<sql::Feeds> feeds_ = replication::make_feeds(store_side_);
  ClusterViewPort port_;
  JobsPort jobs_;
  runtime::StoreLock* const lock_ = nullptr;  // only on a session reactor
};

}  // namespace quorate::node
