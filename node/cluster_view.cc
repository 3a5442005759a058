#include "node/cluster_view.h"

#include <fmt/format.h>

#include "base/proto.h"
#include "node/live_call.h"
#include "node/range_statuses.h"
#include "range/allocator/calls.h"
#include "range/keys.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr auto kAskPatience = std::chrono::seconds(2);
constexpr auto kChecksumPatience = std::chrono::seconds(60);
constexpr auto kGapPatience = std::chrono::milliseconds(200);
constexpr auto kGapPause = std::chrono::milliseconds(20);

int64_t to_postgres(KvNode& node, Timestamp t) {
  return to_postgres_time(node.clock().offsets()->to_wall(t).micros());
}

std::vector<sql::EventRow> own_events(KvNode& node) {
  const range::Events& ring = node.cluster().events();
  std::vector<sql::EventRow> rows;
  for (uint64_t i = ring.first(); i < ring.next(); ++i) {
    const range::Event& e = ring[i];
    rows.push_back({to_postgres_time(e.wall_micros), node.id().value, e.range.value,
                    std::string(e.kind), e.detail});
  }
  return rows;
}

}  // namespace

range::BatchRequest batch_to(KvNode& node, const range::RangeDescriptor& range,
                             range::Request request) {
  range::BatchRequest batch;
  batch.range = range.id;
  batch.generation = range.generation;
  batch.gateway = node.id();
  batch.requests.push_back(std::move(request));
  return batch;
}

ClusterView::ClusterView(KvNode& node) : node_(node), scope_(*node.env().executor) {
  scope_.spawn(ask_for_estimates());
  for (runtime::RpcMethod method : {range::Method::kRangeStatus, range::Method::kEvents,
                                    range::Method::kLockRows, range::Method::kMoves}) {
    node_.rpc().handle(method, [this, method](runtime::PeerId, Bytes) { return own(method); });
  }
  node_.rpc().handle(range::Method::kChecksum,
                     [this](runtime::PeerId, Bytes r) { return on_checksum(std::move(r)); });
  node_.rpc().handle(range::Method::kSize,
                     [this](runtime::PeerId, Bytes r) { return on_size(std::move(r)); });
}

runtime::Task<Result<Bytes>> ClusterView::own(runtime::RpcMethod method) {
  if (method == range::Method::kRangeStatus) co_return proto::encode(node_.store().status());
  if (method == range::Method::kEvents) co_return proto::encode(own_events(node_));
  if (method == range::Method::kMoves) co_return proto::encode(own_moves(node_));
  co_return proto::encode(own_locks());
}

runtime::Task<Result<Bytes>> ClusterView::ask(NodeId id, runtime::RpcMethod method) {
  if (id == node_.id()) co_return co_await own(method);
  const runtime::Instant deadline = node_.env().executor->now() + kAskPatience;
  co_return co_await node_.rpc().call(node_.cluster().peer(id), method, Bytes(), deadline);
}

// Of every node; those that don't answer are left out.
runtime::Task<std::vector<Bytes>> ClusterView::ask_all(runtime::RpcMethod method) {
  std::vector<runtime::Task<Result<Bytes>>> asks;
  for (const auto& [id, info] : node_.cluster().nodes()) {
    if (node_.cluster().alive(id)) asks.push_back(ask(id, method));
  }
  auto answers = co_await runtime::when_all(*node_.env().executor, std::move(asks));
  std::vector<Bytes> all;
  for (auto& answer : answers) {
    if (answer.ok()) all.push_back(std::move(*answer));
  }
  co_return all;
}

// For what only each node itself knows.
runtime::Task<Result<std::vector<Bytes>>> ClusterView::ask_all_live(runtime::RpcMethod method) {
  std::vector<runtime::Task<Result<std::optional<Bytes>>>> asks;
  for (const auto& [id, info] : node_.cluster().nodes()) {
    if (id != node_.id()) asks.push_back(call_while_live(&node_, id, method, Bytes(), {}));
  }
  auto answers = co_await runtime::when_all(*node_.env().executor, std::move(asks));
  std::vector<Bytes> all(1);
  CO_ASSIGN_OR_RETURN(all[0], co_await own(method));
  for (auto& answer : answers) {
    CO_RETURN_IF_ERROR(answer.status());
    if (*answer) all.push_back(std::move(**answer));
  }
  co_return std::move(all);
}

runtime::Task<std::vector<range::RangeStatus>> ClusterView::statuses() {
  std::vector<range::RangeStatus> all;
  for (Bytes& answer : co_await ask_all(range::Method::kRangeStatus)) {
    std::vector<range::RangeStatus> part;
    if (!proto::decode(answer, part).ok()) continue;
    for (auto& s : part) all.push_back(std::move(s));
  }
  drop_absorbed(all);
  co_return all;
}

runtime::Task<Result<std::vector<sql::RangeRow>>> ClusterView::ranges() {
  runtime::Executor& executor = *node_.env().executor;
  std::vector<range::RangeStatus> all = co_await statuses();
  std::vector<range::RangeStatus> best = newest_of_each(all);
  // Answers from before and after a split or a merge don't fit together.
  for (const runtime::Instant end = executor.now() + kGapPatience;
       !covers_all_once(best) && executor.now() < end;) {
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kGapPause));
    all = co_await statuses();
    best = newest_of_each(all);
  }
  const Stranded stranded(all);
  std::ranges::sort(best, {}, [](const range::RangeStatus& s) { return s.descriptor.id; });
  std::vector<sql::RangeRow> rows;
  for (const range::RangeStatus& s : best) {
    sql::RangeRow row;
    row.id = s.descriptor.id.value;
    row.span = s.descriptor.span;
    // Those that decide: a learner that still copies the range would look like safety.
    for (const auto& r : s.descriptor.replicas) {
      if (r.votes()) row.replicas.push_back(r.node.value);
      if (r.is_witness()) row.witnesses.push_back(r.node.value);
      if (r.role == range::ReplicaRole::kNonVoter) row.read_replicas.push_back(r.node.value);
      if (stranded.is(s.descriptor, r)) row.stranded.push_back(r.node.value);
    }
    for (auto* nodes : {&row.replicas, &row.witnesses, &row.read_replicas})
      std::ranges::sort(*nodes);
    if (!node_.cluster().is_witness(s.leaseholder)) row.leaseholder = s.leaseholder.value;
    row.term = s.term.value;
    row.applied_index = s.applied.value;
    row.size_bytes = s.bytes;
    row.rows = s.rows;
    rows.push_back(std::move(row));
  }
  co_return std::move(rows);
}

runtime::Task<Result<std::vector<sql::NodeRow>>> ClusterView::nodes() {
  std::vector<sql::NodeRow> rows;
  const range::NodeInfo* allocator = range::find_allocator(node_.cluster());
  for (const auto& [id, info] : node_.cluster().nodes()) {
    if (node_.cluster().displaced(id)) continue;  // gone for good: another is at its address
    sql::NodeRow row;
    row.id = id.value;
    row.address = info.address;
    row.sql_address = info.sql_address;
    row.version = info.version;
    row.alive = node_.cluster().alive(id);
    row.draining = info.draining;
    row.started_at = to_postgres(node_, info.started);
    row.ranges = info.ranges;
    row.leases = info.leases;
    row.disk_space = range::space_name(range::space_at(node_.cluster(), id));
    row.locality = info.locality;
    row.leaving = info.leaving;
    row.witness = info.witness;
    row.allocator = allocator != nullptr && allocator->id == id;
    if (row.alive && info.busy && info.capacity > 0)
      row.busy = static_cast<double>(*info.busy * 100 / info.capacity) / 100;
    rows.push_back(std::move(row));
  }
  co_return std::move(rows);
}

runtime::Task<Result<std::vector<sql::EventRow>>> ClusterView::events() {
  std::vector<sql::EventRow> rows;
  CO_ASSIGN_OR_RETURN(const std::vector<Bytes> answers,
                      co_await ask_all_live(range::Method::kEvents));
  for (const Bytes& answer : answers) {
    std::vector<sql::EventRow> part;
    if (proto::decode(answer, part).ok()) rows.insert(rows.end(), part.begin(), part.end());
  }
  std::ranges::stable_sort(rows, {}, &sql::EventRow::time);
  co_return std::move(rows);
}

std::vector<sql::VersionRow> ClusterView::version_rows(
    const std::map<NodeId, range::NodeInfo>& nodes, bool held) {
  const range::Cluster& cluster = node_.cluster();
  std::vector<sql::VersionRow> rows;
  for (const auto& [id, info] : nodes) {
    if (cluster.displaced(id)) continue;
    const range::Versions& v = info.versions;
    rows.push_back({id.value, info.address, info.version, version_number(v.oldest),
                    version_number(v.newest), version_number(v.promised), version_number(v.active),
                    cluster.is_up(id), held});
  }
  return rows;
}

runtime::Task<Result<std::vector<sql::VersionRow>>> ClusterView::versions() {
  CO_ASSIGN_OR_RETURN(range::ClusterVersion::Report now, co_await node_.cluster_version().report());
  co_return version_rows(now.nodes, now.held);
}

std::vector<sql::LockRow> ClusterView::own_locks() {
  size_t bytes = 0;
  std::vector<sql::LockRow> rows;
  for (const auto& [range, replica] : node_.store().replicas()) {
    auto leaseholder = replica->leaseholder();
    if (leaseholder == nullptr) continue;
    for (const range::LockInfo& lock : leaseholder->locks()) {
      bytes += (lock.key.size() + 100) * (1 + lock.waiters.size());
      if (bytes > limits::kFrameBytesMax / 2) return rows;
      sql::LockRow row;
      row.range_id = range.value;
      row.key = lock.key;
      row.transaction = lock.holder.id.to_string();
      row.mode = range::lock_mode_name(lock.mode);
      row.since = to_postgres(node_, lock.holder.began);
      rows.push_back(row);
      for (const range::TxnHeader& waiter : lock.waiters) {
        row.transaction = waiter.id.to_string();
        row.granted = false;
        row.since = to_postgres(node_, waiter.began);
        rows.push_back(row);
      }
    }
  }
  return rows;
}

runtime::Task<Result<std::vector<sql::LockRow>>> ClusterView::locks() {
  std::vector<sql::LockRow> rows;
  CO_ASSIGN_OR_RETURN(const std::vector<Bytes> answers,
                      co_await ask_all_live(range::Method::kLockRows));
  for (const Bytes& answer : answers) {
    std::vector<sql::LockRow> part;
    if (!proto::decode(answer, part).ok()) continue;
    for (auto& row : part) rows.push_back(std::move(row));
  }
  std::stable_sort(rows.begin(), rows.end(), [](const sql::LockRow& a, const sql::LockRow& b) {
    return std::tie(a.range_id, a.key) < std::tie(b.range_id, b.key);
  });
  co_return std::move(rows);
}

runtime::Task<Result<Bytes>> ClusterView::on_checksum(Bytes request) {
  RangeId range;
  CO_RETURN_IF_ERROR(proto::decode(request, range));
  auto made = co_await range::replica_checksum(&node_.store(), range);
  if (!made.ok()) co_return made.status();
  co_return proto::encode(*made);
}

runtime::Task<Result<range::ReplicaChecksum>> ClusterView::ask_checksum(NodeId node,
                                                                        RangeId range) {
  if (node == node_.id()) co_return co_await range::replica_checksum(&node_.store(), range);
  const runtime::Instant deadline = node_.env().executor->now() + kChecksumPatience;
  const runtime::PeerId peer = node_.cluster().peer(node);
  if (peer == 0) co_return unavailable("the node's address is not known");
  auto answer =
      co_await node_.rpc().call(peer, range::Method::kChecksum, proto::encode(range), deadline);
  if (!answer.ok()) co_return answer.status();
  range::ReplicaChecksum made;
  CO_RETURN_IF_ERROR(proto::decode(*answer, made));
  co_return made;
}

runtime::Task<Result<std::vector<sql::ChecksumRow>>> ClusterView::replica_checksums() {
  std::vector<range::RangeStatus> newest = newest_of_each(co_await statuses());
  std::ranges::sort(newest, {}, [](const range::RangeStatus& s) { return s.descriptor.id; });
  std::vector<sql::ChecksumRow> rows;
  for (range::RangeStatus& s : newest) {
    range::RangeDescriptor& descriptor = s.descriptor;
    const RangeId id = descriptor.id;
    std::erase_if(descriptor.replicas, [this](const range::ReplicaDescriptor& r) {
      return r.is_witness() || node_.cluster().is_witness(r.node);
    });
    std::vector<runtime::Task<Result<range::ReplicaChecksum>>> asks;
    for (const auto& r : descriptor.replicas) asks.push_back(ask_checksum(r.node, id));
    auto answers = co_await runtime::when_all(*node_.env().executor, std::move(asks));
    for (size_t i = 0; i < answers.size(); ++i) {
      const range::ReplicaDescriptor& r = descriptor.replicas[i];
      sql::ChecksumRow row;
      row.range_id = id.value;
      row.node_id = r.node.value;
      row.replica_id = r.replica.value;
      if (answers[i].ok()) {
        row.applied_index = answers[i]->applied.value;
        row.rows = answers[i]->rows;
        row.checksum = fmt::format("{:016x}{:016x}", answers[i]->high, answers[i]->low);
      }
      rows.push_back(std::move(row));
    }
  }
  co_return std::move(rows);
}

}  // namespace quorate::node
