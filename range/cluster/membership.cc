#include "range/cluster/membership.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/ranges.h>

#include "base/archive.h"
#include "base/proto.h"
#include "range/cluster/gossip_codec.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

// Puts the addresses last that stay silent, since each would cost a request's whole patience.
runtime::Task<std::vector<std::string>> by_promptness(runtime::Env* env, runtime::Rpc* rpc,
                                                      std::vector<std::string> addresses,
                                                      std::string own, runtime::CancelToken token) {
  std::erase(addresses, own);
  if (addresses.size() < 2) co_return std::move(addresses);
  const runtime::Instant deadline = env->executor->now() + std::chrono::seconds(1);
  std::vector<runtime::Task<Result<Bytes>>> probes;
  for (const std::string& address : addresses)
    probes.push_back(
        rpc->call(env->network->peer(address), Method::kPeerProbe, {}, deadline, token));
  auto probing = runtime::when_all(*env->executor, std::move(probes));
  const std::vector<Result<Bytes>> answers = co_await probing;
  std::vector<std::string> prompt, silent;
  for (size_t i = 0; i < addresses.size(); ++i) {
    const bool is_silent = answers[i].status().code() == StatusCode::kDeadlineExceeded;
    (is_silent ? silent : prompt).push_back(std::move(addresses[i]));
  }
  std::ranges::move(silent, std::back_inserter(prompt));
  co_return std::move(prompt);
}

}  // namespace

Membership::Membership(runtime::Env& env, runtime::Rpc& rpc, bool witness)
    : env_(env), rpc_(rpc), witness_(witness) {
  rpc_.handle(Method::kJoin,
              [this](runtime::PeerId, Bytes request) { return on_join(std::move(request)); });
  rpc_.handle(Method::kInit, [this](runtime::PeerId from, Bytes request) {
    return on_init(from, std::move(request));
  });
  rpc_.handle(Method::kCluster, [this](runtime::PeerId from, Bytes) { return on_cluster(from); });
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
                                                           runtime::CancelToken token,
                                                           bool bootstrap) {
  addresses_ = addresses;
  own_address_ = self.address;
  const bool founds = bootstrap && !has_identity_ && addresses.front() == self.address;
  if (founds && witness_)
    co_return failed_precondition(
        "with --bootstrap, the first address of --join cannot be a witness");
  if (bootstrap && !founds)
    env_.log.info("if there is no cluster yet, the node that advertises {} will make it",
                  addresses.front());
  std::map<std::string, std::string> refusals;  // the last one that was logged, by address
  const auto note = [&](const std::string& address, const std::string& why) {
    if (std::exchange(refusals[address], why) != why)
      env_.log.info("not in a cluster yet: {} says: {}", address, why);
  };
  for (;;) {
    if (founds) {
      const Status first = co_await become_first_if_unclaimed(true);
      if (!first.ok()) note(self.address, first.message());
    }
    if (told_to_be_first_ && !has_identity_) co_return make_first();
    auto ordering = by_promptness(&env_, &rpc_, addresses, self.address, token);
    const std::vector<std::string> others = co_await ordering;
    for (const std::string& address : others) {
      if ((told_to_be_first_ && !has_identity_) || token.cancelled()) break;
      Status allowed;
      if (may_join) {
        runtime::Task<Status> asking = may_join(env_.network->peer(address));
        allowed = co_await asking;
      }
      if (allowed.code() == StatusCode::kFailedPrecondition) co_return allowed;
      Result<Bytes> answer = Bytes();
      if (allowed.ok()) {
        const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(5);
        answer = co_await rpc_.call(env_.network->peer(address), Method::kJoin, join_request(self),
                                    deadline, token);
      } else {
        answer = allowed;
      }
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
      note(address, answer.status().message());
    }
    if (told_to_be_first_ && !has_identity_) co_return make_first();
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(200), token));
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

runtime::Task<Result<Bytes>> Membership::on_init(runtime::PeerId from, Bytes request) {
  uint64_t force = 0;
  if (!request.empty()) CO_RETURN_IF_ERROR(proto::decode(request, force));
  const Status outcome = co_await become_first(force != 0);
  if (on_init_command) on_init_command(from, outcome);
  if (!outcome.ok()) co_return outcome;
  co_return Bytes();
}

runtime::Task<Status> Membership::become_first(bool force) {
  if (has_identity_ || cluster_ != nullptr || told_to_be_first_)
    co_return failed_precondition("this node already belongs to a cluster");
  if (witness_) co_return failed_precondition("a witness cannot be the first node of a cluster");
  if (own_address_.empty()) co_return unavailable("this node is starting");
  if (!force) co_return co_await become_first_if_unclaimed(false);
  told_to_be_first_ = true;
  co_return Status();
}

runtime::Task<Status> Membership::become_first_if_unclaimed(bool needs_all) {
  if (std::exchange(deciding_, true)) co_return unavailable("this node is being initialized");
  const absl::Cleanup decided = [this] { deciding_ = false; };
  std::set<std::string> others(addresses_.begin(), addresses_.end());
  others.erase(own_address_);
  const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(2);
  std::vector<runtime::Task<Result<Bytes>>> calls;
  for (const std::string& address : others)
    calls.push_back(rpc_.call(env_.network->peer(address), Method::kCluster, Bytes(), deadline));
  const std::vector<Result<Bytes>> answers =
      co_await runtime::when_all(*env_.executor, std::move(calls));
  if (has_identity_) co_return failed_precondition("this node already belongs to a cluster");

  std::vector<std::string> silent;
  auto address = others.begin();
  for (const Result<Bytes>& answer : answers) {
    const StatusCode code = answer.status().code();
    if (answer.ok()) {
      co_return failed_precondition("the node at " + *address + " already belongs to a cluster")
          .with_hint("This node joins that cluster by itself as soon as the cluster has a quorum.");
    }
    if (code == StatusCode::kAborted)
      co_return unavailable("the node at " + *address + " is being initialized");
    if (code != StatusCode::kNotFound) silent.push_back(*address);
    ++address;
  }
  if (!silent.empty() && (needs_all || 2 * silent.size() >= others.size() + 1)) {
    co_return unavailable(fmt::format("no answer from {}, which may hold this cluster's data",
                                      fmt::join(silent, ", ")))
        .with_hint(
            "Start the other nodes of --join. If this node was wiped, it rejoins them without "
            "`quorate init`. To make a new, empty cluster anyway, add --force.");
  }
  told_to_be_first_ = true;
  co_return Status();
}

runtime::Task<Result<Bytes>> Membership::on_cluster(runtime::PeerId from) {
  // While it starts it can already say who it is, as it does on every new connection.
  if (has_identity_ && env_.network->greeter != nullptr)
    co_return *env_.network->greeter->greeting();
  if (told_to_be_first_) co_return aborted("this node is being initialized");
  // --join may name this node by another address than the one that it advertises.
  if (deciding_ && env_.network->address(from) != own_address_)
    co_return aborted("this node is being initialized");
  co_return not_found("this node has not joined a cluster yet");
}

runtime::Task<void> Membership::find_member(std::string address, std::string cluster,
                                            std::map<NodeId, std::string>* found) {
  for (;;) {
    const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(1);
    const Result<Bytes> answer =
        co_await rpc_.call(env_.network->peer(address), Method::kCluster, Bytes(), deadline);
    pb::Greeting greeting;
    if (answer.ok() && parse(*answer, &greeting).ok() && greeting.cluster() == cluster &&
        greeting.node() != 0)
      (*found)[NodeId(greeting.node())] = address;
    const Status slept =
        co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(500));
    if (!slept.ok()) co_return;
  }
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
        if (!answer.ok() || !parse(*answer, &greeting).ok() || greeting.cluster().empty()) continue;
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

runtime::Task<Status> Membership::init(runtime::Env& env, runtime::Rpc& rpc, std::string address,
                                       bool force) {
  // The node, or the others that it asks, may still be starting.
  const runtime::Instant end = env.executor->now() + std::chrono::seconds(10);
  const Bytes request = force ? proto::encode(uint64_t{1}) : Bytes();
  for (;;) {
    const runtime::Instant deadline = env.executor->now() + std::chrono::seconds(10);
    const Result<Bytes> answer =
        co_await rpc.call(env.network->peer(address), Method::kInit, request, deadline);
    const StatusCode code = answer.status().code();
    if (code == StatusCode::kDeadlineExceeded)
      co_return unavailable("no node answers at " + address);
    if (code != StatusCode::kUnavailable || env.executor->now() >= end) co_return answer.status();
    const runtime::Duration pause = std::chrono::milliseconds(env.random->between(50, 150));
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause));
  }
}

}  // namespace quorate::range
