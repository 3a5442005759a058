#include "node/consensus/consensus_view.h"

#include "base/proto.h"
#include "node/activity_service.h"
#include "node/page/feed.h"
#include "range/tracing/log_summary.h"
#include "range/tracing/proposal_watch.h"
#include "range/wire/rpc_methods.h"

namespace quorate::node {
namespace {

using range::ReplicationReport;
using runtime::CancelToken;
using runtime::Duration;
using runtime::Instant;
using runtime::Task;
using std::chrono::milliseconds;
using Statements = std::vector<sql::WriterRow>;

constexpr Duration kPingLimit = milliseconds(1000), kReportLimit = milliseconds(3000),
                   kLateAckLimit = milliseconds(100), kStatementsLimit = milliseconds(300);
// A short link is measured several times, since scheduling can take longer than the link itself.
constexpr int kPingsMax = 3;
constexpr Duration kShortLink = milliseconds(20);
constexpr uint64_t kRangeCheckMs = 1000;
constexpr int kRangeChecksMax = 10, kStatementLookupsPerSecond = 20;

class ConsensusView final : public sql::ConsensusInfo {
 public:
  ConsensusView(KvNode& node, ActivityService& activity)
      : node_(node), activity_(activity), executor_(*node.env().executor) {
    http_address = page_address(node.options().http_address, node.options().address);
    for (auto method : {range::Method::kPing, range::Method::kReplication, range::Method::kLog,
                        range::Method::kStatements})
      node.rpc().handle(method, [this, method](runtime::PeerId, Bytes request) {
        return answer(method, std::move(request), {});
      });
  }

  Task<ReplicationReport> replication(sql::ProposalsByNode proposals, CancelToken token) override {
    std::vector<Task<ReplicationReport>> parts;
    for (auto& [id, list] : proposals) {
      parts.push_back(measure(id, token));
      if (list.empty()) continue;
      const Bytes request = proto::encode(ReplicationReport{std::move(list), {}});
      parts.push_back(
          ask<ReplicationReport>(id, range::Method::kReplication, request, kReportLimit, token));
    }
    return join(std::move(parts));
  }

  Task<std::vector<range::ReplicaLog>> logs(RangeId range, CancelToken token) override {
    std::vector<Task<range::ReplicaLog>> asks;
    const Bytes request = proto::encode(range);
    for (const auto& entry : node_.cluster().nodes())
      asks.push_back(
          ask<range::ReplicaLog>(entry.first, range::Method::kLog, request, kReportLimit, token));
    auto all = co_await runtime::when_all(executor_, std::move(asks));
    std::erase_if(all, [](const range::ReplicaLog& log) { return !log.node; });
    co_return std::move(all);
  }

  // The router's cache may have missed a split, so the leaseholder is asked. A read at the earliest
  // timestamp waits for nobody and delays no writer. Without a leaseholder the cache must do.
  Task<Result<RangeId>> range_of(Bytes key, CancelToken token) override {
    for (int n = 0; n < kRangeChecksMax; ++n) {
      CO_ASSIGN_OR_RETURN(const auto found, co_await node_.router().locate(key, token));
      range::BatchRequest batch;
      batch.range = found.id;
      batch.generation = found.generation;
      batch.txn.read_ts = Timestamp(1);
      batch.patience_ms = kRangeCheckMs;
      batch.requests.emplace_back().emplace<range::GetRequest>().keys.push_back(key);
      const range::BatchResponse response = co_await node_.router().send(std::move(batch), token);
      if (response.outcome != range::Outcome::kRangeMismatch) co_return found.id;
    }
    co_return unavailable("range lookup did not stabilize");
  }

  Task<Statements> statements(NodeId id, TxnId txn, CancelToken token) override {
    if (executor_.now() >= lookups_until_) {
      lookups_until_ = executor_.now() + std::chrono::seconds(1);
      lookups_ = 0;
    }
    if (++lookups_ > kStatementLookupsPerSecond) co_return Statements();
    auto asking = ask<sql::Activity>(id, range::Method::kStatements, proto::encode(txn),
                                     kStatementsLimit, token);
    sql::Activity found = co_await asking;
    co_return std::move(found.writers);
  }

  Task<sql::Reachability> reachability(RangeId range, CancelToken) override {
    sql::Reachability out;
    const range::Replica* own = node_.store().find(range);
    const range::RangeDescriptor* known = own ? &own->descriptor() : node_.router().by_id(range);
    for (const auto& entry : node_.cluster().nodes()) {
      const NodeId id = entry.first;
      if (known != nullptr) {
        const range::ReplicaDescriptor* replica = known->find(StoreId(id.value));
        if (replica == nullptr || !replica->votes()) continue;
        out.voters.push_back(id);
      }
      if (!is_up(id)) out.silent.push_back(id);
    }
    co_return std::move(out);
  }

 private:
  bool is_up(NodeId id) const { return node_.cluster().is_up(id); }

  Task<Result<Bytes>> call(NodeId id, runtime::RpcMethod method, Bytes request, Duration limit,
                           CancelToken token) {
    if (id == node_.id()) co_return co_await answer(method, std::move(request), token);
    if (!is_up(id)) co_return unavailable("the node can't be asked");
    auto calling = node_.rpc().call(node_.cluster().peer(id), method, std::move(request),
                                    executor_.now() + limit, token);
    co_return co_await calling;
  }

  // An empty answer where there is none.
  template <class Answer>
  Task<Answer> ask(NodeId id, runtime::RpcMethod method, Bytes request, Duration limit,
                   CancelToken token) {
    const Result<Bytes> bytes = co_await call(id, method, std::move(request), limit, token);
    Answer out;
    if (!bytes.ok() || !proto::decode(*bytes, out).ok()) co_return Answer();
    co_return std::move(out);
  }

  Task<Result<Bytes>> answer(runtime::RpcMethod method, Bytes request, CancelToken token) {
    if (method == range::Method::kReplication) {
      ReplicationReport asked;
      CO_RETURN_IF_ERROR(proto::decode(request, asked));
      const ReplicationReport report = co_await own_replication(&asked, token);
      co_return proto::encode(report);
    }
    if (method == range::Method::kLog) {
      RangeId range;
      CO_RETURN_IF_ERROR(proto::decode(request, range));
      CO_ASSIGN_OR_RETURN(const auto log, co_await range::summarize_log(&node_.store(), range));
      co_return proto::encode(log);
    }
    if (method == range::Method::kStatements) {
      TxnId txn;
      CO_RETURN_IF_ERROR(proto::decode(request, txn));
      sql::Activity found;
      found.writers = co_await own_statements(txn);
      co_return proto::encode(found);
    }
    co_return Bytes();
  }

  // Each text once. A statement that still runs, or ended long ago, is known only to its session.
  Task<Statements> own_statements(TxnId txn) {
    sql::ActivityRequest request;
    request.writers.push_back(txn);
    sql::Activity found = co_await activity_.of_this_node(request);
    std::ranges::stable_sort(found.writers, {}, &sql::WriterRow::began);
    Statements out;
    std::set<std::string> texts;
    for (const sql::WriterRow& w : found.writers)
      if (!w.query.empty() && texts.insert(w.query).second) out.push_back(w);
    if (!out.empty()) co_return std::move(out);
    request.sessions = true;
    found = co_await activity_.of_this_node(request);
    for (const sql::SessionRow& s : found.sessions)
      if (s.txn == txn) out.push_back({txn, s.pid, s.query_start, {0, s.role, 0}, s.query});
    co_return std::move(out);
  }

  Task<ReplicationReport> join(std::vector<Task<ReplicationReport>> tasks) {
    const auto parts = co_await runtime::when_all(executor_, std::move(tasks));
    ReplicationReport all;
    for (const ReplicationReport& part : parts) {
      all.proposals.insert(all.proposals.end(), part.proposals.begin(), part.proposals.end());
      all.links.insert(all.links.end(), part.links.begin(), part.links.end());
    }
    co_return std::move(all);
  }

  Task<ReplicationReport> measure(NodeId to, CancelToken token) {
    ReplicationReport out;
    for (int n = 0; n < kPingsMax && to != node_.id(); ++n) {
      const Instant sent = executor_.now();
      auto ping = call(to, range::Method::kPing, Bytes(), kPingLimit, token);
      const Result<Bytes> answered = co_await ping;
      if (!answered.ok()) break;
      const Duration took = executor_.now() - sent;
      out.links.push_back({node_.id(), to, took.count()});
      if (took > kShortLink) break;
    }
    co_return std::move(out);
  }

  std::vector<range::ProposalReport> watched(const ReplicationReport& asked) {
    std::vector<range::ProposalReport> out;
    // A commit proposes in other ranges than the one that it was sent to.
    for (const auto& [range, replica] : node_.store().replicas()) {
      if (replica->watch() == nullptr) continue;
      for (const range::ProposalReport& p : asked.proposals)
        if (const range::ProposalReport* found = replica->watch()->find(p.id))
          out.push_back(*found);
    }
    return out;
  }

  // Whether a replica that answers pings has yet to acknowledge a proposal.
  static bool expects_ack(const ReplicationReport& report) {
    for (const range::ProposalReport& p : report.proposals)
      for (const range::ReplicaAck& ack : p.replicas)
        for (const range::LinkTime& link : report.links)
          if (!ack.durable && (link.to == ack.node || link.from == ack.node)) return true;
    return false;
  }

  Task<ReplicationReport> own_replication(const ReplicationReport* asked, CancelToken token) {
    std::set<NodeId> nodes;
    std::vector<Task<ReplicationReport>> pings;
    for (const range::ProposalReport& p : watched(*asked))
      for (const range::ReplicaAck& ack : p.replicas)
        if (nodes.insert(ack.node).second) pings.push_back(measure(ack.node, token));
    ReplicationReport out = co_await join(std::move(pings));
    const Instant until = executor_.now() + kLateAckLimit;
    const Duration pause = kLateAckLimit / 50;
    for (;;) {
      out.proposals = watched(*asked);
      if (!expects_ack(out) || executor_.now() >= until || token.cancelled()) break;
      (void)co_await runtime::sleep_for(executor_, pause, token);
    }
    co_return std::move(out);
  }

  KvNode& node_;
  ActivityService& activity_;
  runtime::Executor& executor_;
  Instant lookups_until_;
  int lookups_ = 0;
};

class ConsensusPort final : public sql::ConsensusInfo {
  template <class Member, class... Args>
  auto call(Member member, CancelToken token, Args... args) {
    return store_.call(executor_, std::move(token),
                       [view = &view_, member, args...](CancelToken t) {
                         return (view->*member)(args..., std::move(t));
                       });
  }

 public:
  ConsensusPort(runtime::Executor& executor, sql::ConsensusInfo& view, runtime::Inbox& store)
      : executor_(executor), view_(view), store_(store) {
    http_address = view.http_address;
  }
  Task<ReplicationReport> replication(sql::ProposalsByNode proposals, CancelToken token) override {
    return call(&ConsensusInfo::replication, token, std::move(proposals));
  }
  Task<std::vector<range::ReplicaLog>> logs(RangeId range, CancelToken token) override {
    return call(&ConsensusInfo::logs, token, range);
  }
  Task<Result<RangeId>> range_of(Bytes key, CancelToken token) override {
    return call(&ConsensusInfo::range_of, token, std::move(key));
  }
  Task<Statements> statements(NodeId node, TxnId txn, CancelToken token) override {
    return call(&ConsensusInfo::statements, token, node, txn);
  }
  Task<sql::Reachability> reachability(RangeId range, CancelToken token) override {
    return call(&ConsensusInfo::reachability, token, range);
  }

 private:
  runtime::Executor& executor_;
  sql::ConsensusInfo& view_;
  runtime::Inbox& store_;
};

}  // namespace

std::unique_ptr<sql::ConsensusInfo> make_consensus_view(KvNode& node, ActivityService& activity) {
  return std::make_unique<ConsensusView>(node, activity);
}

std::unique_ptr<sql::ConsensusInfo> make_consensus_port(runtime::Executor& executor,
                                                        sql::ConsensusInfo& view,
                                                        runtime::Inbox& store) {
  return std::make_unique<ConsensusPort>(executor, view, store);
}

}  // namespace quorate::node
