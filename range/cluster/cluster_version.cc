#include "range/cluster/cluster_version.h"

#include <algorithm>

#include "base/mark.h"
#include "range/cluster/gossip_codec.h"
#include "range/keys.h"
#include "range/store/store.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

constexpr auto kVersionStep = std::chrono::seconds(1);
constexpr auto kMigrationStep = std::chrono::milliseconds(200);
constexpr auto kPromisePatience = std::chrono::seconds(3);
constexpr auto kRemindEvery = std::chrono::hours(1);
constexpr int kVersionWritesMax = 20;
constexpr const char* kNoQuorum = "a majority of the nodes must be running with this release";

Bytes version_key() { return keys::system_key("version"); }
Bytes node_key(std::string_view id) { return keys::system_key("node/").append(id); }

// The hint names this node, so that its command cannot go to another cluster on the default port.
Status waits_for(const NodeInfo& node, std::string_view why, const NodeInfo& self) {
  return failed_precondition(fmt::format("node {} ({}) {}", node.id.value,
                                         node.address.empty() ? "address unknown" : node.address,
                                         why))
      .with_hint(fmt::format("Start it with the new release. If it is gone for good, run "
                             "`quorate node remove {} --rpc {}`.",
                             node.id.value, self.address));
}

Status on_hold(const NodeInfo& self) {
  return failed_precondition("the cluster version is on hold")
      .with_hint(fmt::format(
          "To go on, run `quorate cluster version --finalize --rpc {}`. This cannot be undone.",
          self.address));
}

Status too_old(const NodeInfo& node, const NodeInfo& self) {
  return waits_for(
      node,
      fmt::format("knows cluster versions only up to {}", version_number(node.versions.newest)),
      self);
}

}  // namespace

struct ClusterVersion::Row {
  pb::ClusterVersion value;
  Timestamp written;
};

ClusterVersion::ClusterVersion(Store& store, SystemKv& system, runtime::Duration finalize_after)
    : store_(store),
      env_(store.env()),
      cluster_(store.cluster()),
      own_(cluster_.version()),
      system_(system),
      finalize_after_(finalize_after),
      obstacle_(kNoQuorum),
      scope_(*env_.executor) {
  store_.rpc().handle(Method::kVersionPromise,
                      [this](runtime::PeerId, Bytes r) { return on_promise(std::move(r)); });
  scope_.spawn(loop());
}

// There is no row until it first changes: until then all nodes have the version of the birth.
runtime::Task<Result<ClusterVersion::Row>> ClusterVersion::read() {
  const uint32_t known = version_number(own_.gate().version());
  CO_ASSIGN_OR_RETURN(SystemKv::Entry entry, co_await system_.get(version_key()));
  Row row;
  row.written = entry.version;
  CO_RETURN_IF_ERROR(parse(entry.value, &row.value));
  row.value.set_active(std::max(row.value.active(), known));
  row.value.set_promised(std::max(row.value.promised(), known));
  own_.learn(row.value);
  co_return std::move(row);
}

// `change` is idempotent: it is made again after a race and after an unknown outcome.
runtime::Task<Status> ClusterVersion::update(std::function<Status(pb::ClusterVersion&)> change) {
  Status written;
  for (int attempt = 0; attempt < kVersionWritesMax; ++attempt) {
    CO_ASSIGN_OR_RETURN(Row row, co_await read());
    const Bytes before = row.value.SerializeAsString();
    CO_RETURN_IF_ERROR(change(row.value));
    const Bytes after = row.value.SerializeAsString();
    if (after == before) co_return Status();
    written = co_await system_.put(version_key(), after, row.written);
    if (written.ok()) own_.learn(row.value);
    if (written.code() != StatusCode::kAborted && written.code() != StatusCode::kAmbiguous) break;
  }
  co_return written;
}

std::set<NodeId> ClusterVersion::named_here() const {
  std::set<NodeId> named;
  for (const auto& [range, replica] : store_.replicas()) {
    for (const ReplicaDescriptor& r : replica->descriptor().replicas) named.insert(r.node);
  }
  return named;
}

runtime::Task<Result<ClusterVersion::Report>> ClusterVersion::report() {
  CO_ASSIGN_OR_RETURN(Row row, co_await read());
  const KeySpan span = KeySpan::prefix(node_key(""));
  CO_ASSIGN_OR_RETURN(std::vector<SystemKv::Entry> entries, co_await system_.scan(span));
  Report out{Version(row.value.active()), Version(row.value.promised()), row.value.held(), {}};
  for (const SystemKv::Entry& entry : entries) {
    pb::NodeInfo node;
    CO_RETURN_IF_ERROR(parse(entry.value, &node));
    out.nodes[NodeId(node.id())] = from_message(node);
  }
  // The first node and those that release 0.1 let in have no row.
  for (NodeId id : named_here()) out.nodes[id];
  for (const Identity::Home& home : cluster_.identity().homes)
    out.nodes[home.node].address = home.address;
  for (const auto& [id, node] : cluster_.nodes()) out.nodes[id] = node;
  out.nodes[cluster_.self()].versions = own_.versions();
  for (auto& [id, node] : out.nodes) node.id = id;
  std::erase_if(out.nodes, [this](const auto& entry) { return own_.removed(entry.first); });
  co_return std::move(out);
}

runtime::Task<Result<Version>> ClusterVersion::check_newcomer(const NodeInfo* node) {
  CO_ASSIGN_OR_RETURN(Row row, co_await read());
  CO_RETURN_IF_ERROR(own_.check_peer(node->version, node->versions, Version(row.value.promised())));
  CO_RETURN_IF_ERROR(own_.check_peer(node->version, node->versions, Version(row.value.active())));
  co_return Version(row.value.promised());
}

runtime::Task<Result<Version>> ClusterVersion::admit(NodeInfo* node) {
  Result<Version> promised = co_await check_newcomer(node);
  if (!promised.ok()) co_return promised;
  // A node that asks again because the answer was lost gets a further number; the first stays
  // unused.
  CO_ASSIGN_OR_RETURN(uint64_t id, co_await system_.take(keys::system_key("next_node"), 1, 2));
  node->id = NodeId(id);
  const Bytes key = node_key(node->id.to_string()), record = to_message(*node).SerializeAsString();
  CO_RETURN_IF_ERROR(co_await system_.put(key, record, Timestamp()));
  if (store_.options().planted.has<"join_unfenced">()) co_return promised;
  // Either this read sees the new version, or its finalizer sees the row (safety: version-join).
  promised = co_await check_newcomer(node);
  if (is_wrong_binary(promised.status())) {
    MARK("range: a join loses its race with a cluster version");
    (void)co_await remove(node->id);
  }
  co_return promised;
}

runtime::Task<Status> ClusterVersion::hold() {
  return update([](pb::ClusterVersion& row) {
    if (row.promised() > row.active()) {
      return failed_precondition(
          fmt::format("cluster version {} is already being finalized", row.promised()));
    }
    row.set_held(true);
    return Status();
  });
}

runtime::Task<Status> ClusterVersion::remove(NodeId node) {
  runtime::Task<Status> write = update([node](pb::ClusterVersion& row) {
    if (std::find(row.removed().begin(), row.removed().end(), node.value) == row.removed().end())
      row.add_removed(node.value);
    return Status();
  });
  CO_RETURN_IF_ERROR(co_await write);
  env_.log.info("node {} is removed from the cluster", node.value);
  co_await announce();
  co_return Status();
}

// By gossip, so that nobody loses the way back for an attempt that is bound to fail.
Status ClusterVersion::check_ready(const std::map<NodeId, NodeInfo>& nodes, Version version) const {
  std::set<std::string> answering;
  for (const auto& [id, node] : nodes) {
    if (!cluster_.is_up(id)) continue;
    if (node.versions.newest < version) return too_old(node, cluster_.mutable_self());
    answering.insert(node.address);
  }
  for (const auto& [id, node] : nodes) {
    if (!answering.contains(node.address))
      return waits_for(node, "is down", cluster_.mutable_self());
  }
  return Status();
}

runtime::Task<Status> ClusterVersion::raise(Version wanted, bool by_operator) {
  CO_ASSIGN_OR_RETURN(Report now, co_await report());
  const Version version = now.promised > now.active ? now.promised : wanted;
  const uint32_t number = version_number(version);
  for (const auto& entry : now.nodes) {
    if (cluster_.alive(entry.first) && entry.second.versions.newest > own_.versions().newest)
      co_return too_old(now.nodes.at(cluster_.self()), cluster_.mutable_self());
  }
  const Status held = on_hold(cluster_.mutable_self());
  if (now.held && !by_operator) co_return held;
  if (now.promised < version) CO_RETURN_IF_ERROR(check_ready(now.nodes, version));
  runtime::Task<Status> prepare = update([number, by_operator, &held](pb::ClusterVersion& row) {
    if (row.held() && !by_operator) return held;
    row.set_held(false);
    row.set_promised(std::max(row.promised(), number));
    return Status();
  });
  CO_RETURN_IF_ERROR(co_await prepare);
  if (own_.gate().active(version)) co_return Status();
  if (!store_.options().planted.has<"finalize_without_promise">())
    CO_RETURN_IF_ERROR(co_await collect_promises(version));
  runtime::Task<Status> activate = update([number](pb::ClusterVersion& row) {
    row.set_active(std::max(row.active(), number));
    return Status();
  });
  CO_RETURN_IF_ERROR(co_await activate);
  co_await announce();
  co_return Status();
}

// An id is also settled when another node answers at its address: its directory was wiped, or the
// id was never used. Should it return elsewhere with an old binary, its greeting is refused.
runtime::Task<Status> ClusterVersion::collect_promises(Version version) {
  CO_ASSIGN_OR_RETURN(Report now, co_await report());
  std::vector<NodeId> open;
  for (const auto& [id, node] : now.nodes) open.push_back(id);
  for (size_t i = 0; i < open.size(); ++i) {
    const NodeInfo node = now.nodes.at(open[i]);
    if (node.address.empty()) co_return waits_for(node, "is down", cluster_.mutable_self());
    Result<Bytes> answer = co_await ask(node.address, version);
    if (!answer.ok()) {
      MARK("range: a cluster version waits for a promise");
      co_return waits_for(node, "has not confirmed the version: " + answer.status().message(),
                          cluster_.mutable_self());
    }
    pb::PromiseAnswer promise;
    CO_RETURN_IF_ERROR(parse(*answer, &promise));
    MARK_IF(promise.node() != node.id.value, "range: a successor promises for a lost node");
    for (uint64_t number : promise.named()) {
      NodeInfo named;
      named.id = NodeId(number);
      if (const NodeInfo* known = cluster_.find(named.id)) named = *known;
      if (!own_.removed(named.id) && now.nodes.emplace(named.id, named).second)
        open.push_back(named.id);
    }
  }
  co_return Status();
}

runtime::Task<Result<Bytes>> ClusterVersion::ask(std::string address, Version version) {
  pb::ClusterVersion request;
  own_.tell(&request);
  request.set_promised(version_number(version));
  return store_.rpc().call(env_.network->peer(address), Method::kVersionPromise,
                           request.SerializeAsString(), env_.executor->now() + kPromisePatience);
}

// Sooner than gossip would, so that an operator's next statement finds it on every node.
runtime::Task<void> ClusterVersion::announce() {
  std::vector<runtime::Task<Result<Bytes>>> calls;
  for (const auto& [id, node] : cluster_.nodes()) {
    if (cluster_.alive(id)) calls.push_back(ask(node.address, own_.gate().version()));
  }
  (void)co_await runtime::when_all(*env_.executor, std::move(calls));
}

runtime::Task<Result<Bytes>> ClusterVersion::on_promise(Bytes request) {
  pb::ClusterVersion asked;
  CO_RETURN_IF_ERROR(parse(request, &asked));
  own_.learn(asked);
  CO_RETURN_IF_ERROR(co_await own_.promise(Version(asked.promised())));
  pb::PromiseAnswer answer;
  answer.set_node(cluster_.self().value);
  for (NodeId id : named_here()) answer.add_named(id.value);
  co_return answer.SerializeAsString();
}

runtime::Task<void> ClusterVersion::migrate() {
  while (own_.must_migrate()) {
    const Status raised = co_await raise(own_.versions().oldest, false);
    if (!raised.ok())
      obstacle_ = raised.code() == StatusCode::kFailedPrecondition
                      ? raised.message() + ". " + raised.fields().hint
                      : kNoQuorum;
    Status slept = co_await runtime::sleep_for(*env_.executor, kMigrationStep);
    if (!slept.ok()) co_return;
  }
}

runtime::Task<void> ClusterVersion::loop() {
  co_await migrate();
  const Version newest = own_.versions().newest;
  runtime::Instant all_new_since = env_.executor->now(), remind_at = all_new_since;
  while (!own_.gate().active(newest)) {
    Status slept = co_await runtime::sleep_for(*env_.executor, kVersionStep);
    if (!slept.ok()) co_return;
    Result<Report> known = co_await report();
    if (!known.ok() || known->active >= newest) continue;
    const runtime::Instant now = env_.executor->now();
    Status state = check_ready(known->nodes, newest);
    if (!state.ok()) all_new_since = now;
    if (known->promised > known->active || (state.ok() && now - all_new_since >= finalize_after_))
      state = co_await raise(newest, false);
    else if (state.ok())
      state = unavailable("waiting for --finalize-after or `quorate cluster version --finalize`");
    if (state.ok() || now < remind_at) continue;
    remind_at = now + kRemindEvery;
    env_.log.info("cluster version {} is not final yet: {}", version_number(newest),
                  state.message());
  }
}

}  // namespace quorate::range
