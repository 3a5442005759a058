// What the schema `quorate` shows of the cluster (sql/system/cluster_info.h), gathered from this
// node and, by message, from the others; and what SQL may ask of it: splits and lease transfers.
// A task of this class may be destroyed at any of its waits (cluster_view_port.h).
#pragma once

#include "node/kv_node.h"
#include "range/store/replica_checksum.h"
#include "sql/catalog/descriptor.h"
#include "sql/system/cluster_info.h"

namespace quorate::node {

// From microseconds since 1970 to those since 2000, where PostgreSQL's timestamps begin.
inline int64_t to_postgres_time(uint64_t micros) {
  return static_cast<int64_t>(micros) - 946'684'800'000'000;
}

range::BatchRequest batch_to(KvNode& node, const range::RangeDescriptor& range,
                             range::Request request);

class ClusterView {
 public:
  explicit ClusterView(KvNode& node);

  runtime::Task<Result<std::vector<sql::RangeRow>>> ranges();
  runtime::Task<Result<std::vector<sql::NodeRow>>> nodes();
  runtime::Task<Result<std::vector<sql::EventRow>>> events();
  runtime::Task<Result<std::vector<sql::VersionRow>>> versions();
  runtime::Task<Result<std::vector<sql::LockRow>>> locks();
  runtime::Task<Result<std::vector<sql::ChecksumRow>>> replica_checksums();
  // cluster_view_moves.cc
  runtime::Task<Result<std::vector<sql::MoveRow>>> moves();
  static std::vector<sql::MoveRow> own_moves(KvNode& node);  // in the order of Orders::moves()
  runtime::Task<Status> transfer_lease(uint64_t range, uint64_t node);
  runtime::Task<Status> move_replica(uint64_t range, uint64_t from, uint64_t to);

  // Every node's replicas, but for those that are left of absorbed ranges.
  runtime::Task<std::vector<range::RangeStatus>> statuses();
  std::vector<sql::VersionRow> version_rows(const std::map<NodeId, range::NodeInfo>& nodes,
                                            bool held);

  // As those of sql/context/node_interface.h; in borders.cc.
  runtime::Task<Status> split_at(std::vector<Bytes> keys);
  runtime::Task<Status> unsplit(std::vector<Bytes> keys, KeySpan all);
  // A border that a merge may take away again.
  runtime::Task<Status> split_unpinned(Bytes key);

  // cluster_view_sizes.cc
  // From this node's own replicas; looked at anew every few seconds. If it lacks some, the other
  // nodes are asked in the background.
  // A session reactor may call the next three members, and gives the store lock.
  double table_rows(const sql::TableDescriptor& table, runtime::StoreLock* lock = nullptr);
  // Whether this node holds the whole table. Else that estimate may be old, or of a part.
  bool counted_whole(const sql::TableDescriptor& table) {
    return (*estimates_.lock())[table.storage].whole;
  }
  // Of a sql::index_prefix(). Nothing if this node lacks a part, or its store stays locked.
  std::optional<uint64_t> local_bytes(BytesView prefix, runtime::StoreLock* lock = nullptr);
  // The sum of several, wherever they are. Fails if no replica of some range answers.
  runtime::Task<Result<uint64_t>> index_bytes(std::vector<Bytes> prefixes);

 private:
  runtime::Task<std::vector<Bytes>> ask_all(runtime::RpcMethod method);
  runtime::Task<Result<std::vector<Bytes>>> ask_all_live(runtime::RpcMethod method);
  runtime::Task<Result<Bytes>> ask(NodeId node, runtime::RpcMethod method);
  runtime::Task<Result<Bytes>> own(runtime::RpcMethod method);
  std::vector<sql::LockRow> own_locks();
  runtime::Task<Result<range::RangeDescriptor>> newest_descriptor(uint64_t range);
  runtime::Task<Result<range::RangeDescriptor>> describe(RangeId range, std::vector<NodeId> nodes);
  runtime::Task<Result<Bytes>> on_checksum(Bytes request);
  runtime::Task<Result<Bytes>> on_size(Bytes request);
  runtime::Task<void> ask_for_estimates();
  runtime::Task<Result<range::ReplicaChecksum>> ask_checksum(NodeId node, RangeId range);

  struct Estimate {
    double rows = 1000;  // until the store has been asked
    bool whole = true;
    runtime::Instant until;
    std::optional<double> told;  // by other nodes
    runtime::Instant ask_from;
  };
  KvNode& node_;
  Guarded<std::map<TableId, Estimate>> estimates_;
  Guarded<std::map<TableId, Bytes>> to_ask_;  // with the prefixes of their rows
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
