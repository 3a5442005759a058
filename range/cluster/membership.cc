#include "range/cluster/membership.h"

#include "base/archive.h"
#include "range/cluster/gossip_codec.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {

Membership::Membership(runtime::Env& env, runtime::Rpc& rpc, bool witness)
    : env_(env), rpc_(rpc), witness_(witness) {
  rpc_.handle(Method::kJoin,
              [this](runtime::PeerId, Bytes request) { return on_join(std::move(request)); });
  rpc_.handle(Method::kInit, [this](runtime::PeerId, Bytes) { return on_init(); });
  rpc_.handle(Method::kCluster, [this](runtime::PeerId, Bytes) { return on_cluster(); });
}

runtime::Task<Result<std::optional<Identity>>> Membership::load() {
  auto kept = co_await env_.disk->read_file(Cluster::kIdentityFile);
  if (!kept.ok()) {
    if (kept.status().code() == StatusCode::kNotFound) co_return std::optional<Identity>();
    co_return kept.status();
  }
  Identity identity;
  CO_RETURN_IF_ERROR(decode(*kept, identity).with_context("the identity file"));
  if (identity.format > Identity::kWitnessFormat) {
    co_return failed_precondition(
        "the data directory was written by a newer version (identity format " +
        std::to_string(identity.format) + "); start that version");
  }
  if (identity.is_witness() != witness_) {
    co_return failed_precondition(
        witness_ ? "the data directory holds rows; a witness needs a new one"
                 : "the data directory is that of a witness; start it with --witness");
  }
  has_identity_ = true;
  co_return std::optional<Identity>(std::move(identity));
}

runtime::Task<Status> Membership::save(Identity identity) {
  has_identity_ = true;
  co_return co_await env_.disk->write_file(Cluster::kIdentityFile, encode(identity));
}

Membership::Joined Membership::make_first() const {
  char raw[16];
  env_.entropy(raw, sizeof raw);
  Joined joined;
  joined.identity.cluster = to_hex(BytesView(raw, sizeof raw));
  joined.identity.node = NodeId(1);
  joined.first = true;
  return joined;
}

runtime::Task<Result<Membership::Joined>> Membership::join(std::vector<std::string> addresses,
                                                           NodeInfo self,
                                                           runtime::CancelToken token) {
  for (size_t turn = 0;; ++turn) {
    if (told_to_be_first_ && !has_identity_) co_return make_first();
    if (token.cancelled()) co_return token.status();
    const std::string& address = addresses[turn % addresses.size()];
    if (address != self.address) {
      const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(5);
      auto answer = co_await rpc_.call(env_.network->peer(address), Method::kJoin,
                                       join_request(self), deadline, token);
      if (answer.ok()) {
        pb::JoinAnswer a;
        CO_RETURN_IF_ERROR(parse(*answer, &a));
        const pb::Gossip& known = a.cluster();
        Joined joined;
        if (witness_) joined.identity.format = Identity::kWitnessFormat;
        joined.identity.cluster = known.cluster();
        joined.identity.node = NodeId(a.node());
        joined.identity.peers = addresses;
        for (const pb::NodeInfo& node : known.nodes()) joined.nodes.push_back(from_message(node));
        joined.root = root_of(known);
        joined.active = Version(known.version().active());
        joined.promised = Version(known.version().promised());
        for (const uint64_t id : known.version().removed()) joined.removed.emplace_back(id);
        co_return joined;
      }
      if (is_wrong_binary(answer.status())) co_return answer.status();
      if (turn % (addresses.size() * 20) == 0) {
        env_.log.info("not in a cluster yet: {} says: {}", address, answer.status().message());
      }
    }
    if (turn % addresses.size() == addresses.size() - 1) {
      CO_RETURN_IF_ERROR(
          co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(200), token));
    }
  }
}

Bytes Membership::join_request(const NodeInfo& self) {
  return to_message(self).SerializeAsString();
}

void Membership::serve(Cluster& cluster, ClusterVersion& version) {
  cluster_ = &cluster;
  version_ = &version;
}

runtime::Task<Result<Bytes>> Membership::on_join(Bytes request) {
  pb::NodeInfo asked;
  CO_RETURN_IF_ERROR(parse(request, &asked));
  NodeInfo node = from_message(asked);
  if (cluster_ == nullptr)
    co_return unavailable("the cluster is not initialized: run `quorate init` on one node");
  CO_ASSIGN_OR_RETURN(Version promised, co_await version_->admit(&node));
  cluster_->add(node);
  env_.log.info("node {} at {} joins", node.id.value, node.address);
  pb::JoinAnswer answer;
  answer.set_node(node.id.value);
  *answer.mutable_cluster() = gossip_of(*cluster_);
  answer.mutable_cluster()->mutable_version()->set_promised(version_number(promised));
  co_return answer.SerializeAsString();
}

runtime::Task<Result<Bytes>> Membership::on_init() {
  if (has_identity_ || cluster_ != nullptr || told_to_be_first_) {
    co_return failed_precondition("this node already belongs to a cluster");
  }
  if (witness_) co_return failed_precondition("a witness cannot be the first node of a cluster");
  told_to_be_first_ = true;
  co_return Bytes();
}

runtime::Task<Result<Bytes>> Membership::on_cluster() {
  if (cluster_ == nullptr) co_return unavailable("this node has not joined a cluster yet");
  pb::Greeting own;
  own.set_cluster(cluster_->identity().cluster);
  co_return own.SerializeAsString();
}

runtime::Task<Status> Membership::confirm(std::vector<std::string> addresses,
                                          std::string own_address) {
  constexpr int kRounds = 5;
  const std::string own = cluster_->identity().cluster;
  Status stranger;
  for (int round = 0; round < kRounds; ++round) {
    for (const std::string& address : addresses) {
      if (address == own_address) continue;
      const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(1);
      const runtime::PeerId peer = env_.network->peer(address);
      std::string theirs = cluster_->version().other_cluster(peer);
      if (theirs.empty()) {
        auto answer = co_await rpc_.call(peer, Method::kCluster, Bytes(), deadline);
        pb::Greeting greeting;
        if (!answer.ok() || !parse(*answer, &greeting).ok()) continue;
        theirs = greeting.cluster();
      }
      if (theirs == own) co_return Status();
      stranger = failed_precondition("the data directory belongs to another cluster (" + own +
                                     ") than the node at " + address + " (" + theirs + ")");
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(500)));
  }
  co_return stranger;
}

runtime::Task<Status> Membership::init(runtime::Env& env, runtime::Rpc& rpc, std::string address) {
  const runtime::Instant deadline = env.executor->now() + std::chrono::seconds(10);
  Result<Bytes> answer(unavailable("no request was sent"));
  for (;;) {
    answer = co_await rpc.call(env.network->peer(address), Method::kInit, Bytes(), deadline);
    // It may be starting still.
    if (answer.status().code() != StatusCode::kUnavailable) break;
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, std::chrono::milliseconds(100)));
    if (env.executor->now() >= deadline) break;
  }
  if (answer.status().code() == StatusCode::kDeadlineExceeded) {
    co_return unavailable("no node answers at " + address);
  }
  co_return answer.status();
}

}  // namespace quorate::range
