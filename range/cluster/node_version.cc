#include "range/cluster/node_version.h"

#include "base/feature.h"
#include "base/mark.h"
#include "range/cluster/gossip_codec.h"
#include "storage/format_file.h"

namespace quorate::range {
namespace {

constexpr Feature kAddressClaims{Version::kFifthRelease, "a claim to a member's address"};

Status removed_error(NodeId node) {
  return failed_precondition(fmt::format("node {} was removed from the cluster", node.value))
      .with_hint("To add the machine again, start it with an empty data directory.");
}

Status check_binary(std::string_view release, const Versions& binary, Version version) {
  if (version >= binary.oldest && version <= binary.newest) return Status();
  return failed_precondition(
      fmt::format(
          "the binary (release {}) knows cluster versions {} to {}, the cluster is at {}: {}",
          release, version_number(binary.oldest), version_number(binary.newest),
          version_number(version),
          version > binary.newest ? "start a newer release"
                                  : "upgrade to the release in between and finalize it first"),
      sqlstate::kFeatureNotSupported);
}

}  // namespace

NodeVersion::NodeVersion(runtime::Env& env, runtime::Rpc& rpc, Options options)
    : env_(env),
      rpc_(rpc),
      options_(std::move(options)),
      writing_(*env.executor, 1),
      claimed_(*env.executor) {
  rpc_.newest = options_.newest;
  changed();
  env_.network->greeter = this;
  env_.network->receive(runtime::Channel::kRefusal,
                        [this](runtime::PeerId from, BytesView frame) { on_refusal(from, frame); });
}

NodeVersion::~NodeVersion() {
  env_.network->greeter = nullptr;
  env_.network->receive(runtime::Channel::kRefusal, nullptr);
}

// The data of every earlier version opens.
Status NodeVersion::check(Version version) const {
  Status known = check_binary(options_.release, versions(), std::max(version, options_.oldest));
  if (known.ok() || version > kNewestVersion) return known;
  return std::move(known).with_hint("This release knows that version: start it without --newest.");
}

Status NodeVersion::check_peer(std::string_view release, const Versions& binary,
                               Version version) const {
  if (version < options_.oldest && binary.oldest < options_.oldest) {
    return failed_precondition(
        fmt::format("the cluster is migrating to version {}, which release {} cannot take part in: "
                    "start release {}",
                    version_number(options_.oldest), release, options_.release),
        sqlstate::kFeatureNotSupported);
  }
  return check_binary(release, binary, std::max(version, options_.oldest));
}

runtime::Task<Status> NodeVersion::load(std::string cluster, NodeId node) {
  pb::ClusterVersion file;
  auto kept = co_await env_.disk->read_file(kFile);
  if (kept.status().code() == StatusCode::kNotFound) {
    // Written by release 0.1, whose stored data is that of version 2.
    file.set_active(version_number(Version::kFirstRelease));
    file.set_promised(file.active());
  } else {
    CO_RETURN_IF_ERROR(kept.status());
    if (!parse(*kept, &file).ok() || file.active() == 0 || file.promised() < file.active())
      co_return corruption("the file \"version\" in the data directory is damaged");
  }
  CO_RETURN_IF_ERROR(check(Version(file.promised())));
  CO_RETURN_IF_ERROR(check(Version(file.active())));
  saved_ = file.SerializeAsString();
  cluster_ = std::move(cluster);
  node_ = node;
  promised_ = Version(file.promised());
  gate_.promise(promised_);
  gate_.raise(Version(file.active()));
  for (uint64_t id : file.removed()) removed_.insert(NodeId(id));
  changed();
  if (removed(node_)) co_return removed_error(node_);
  co_return Status();
}

runtime::Task<Status> NodeVersion::enter(std::string cluster, NodeId node, Version active,
                                         Version promised) {
  CO_RETURN_IF_ERROR(check(active));
  cluster_ = std::move(cluster);
  node_ = node;
  gate_.raise(active);
  changed();
  co_return co_await promise(promised);
}

runtime::Task<Status> NodeVersion::store_opened() {
  store_open_ = true;
  return save();
}

runtime::Task<Status> NodeVersion::promise(Version version) {
  CO_RETURN_IF_ERROR(co_await writing_.acquire(1));
  const auto release = [](runtime::Semaphore* s) { s->release(1); };
  const std::unique_ptr<runtime::Semaphore, void (*)(runtime::Semaphore*)> turn(&writing_, release);
  version = std::max(std::max(version, promised_), gate_.version());
  CO_RETURN_IF_ERROR(check(version));
  pb::ClusterVersion file;
  tell(&file);
  file.set_promised(version_number(version));
  Bytes content = file.SerializeAsString();
  if (content != saved_) {
    CO_RETURN_IF_ERROR(co_await env_.disk->write_file(kFile, content));
    saved_ = std::move(content);
  }
  promised_ = version;
  gate_.promise(version);
  if (store_open_ && !store_fenced_ && version > Version::kFirstRelease) {
    CO_RETURN_IF_ERROR(co_await storage::raise_format_file(&env_, options_.store_directory));
    store_fenced_ = true;
  }
  co_return Status();
}

void NodeVersion::activate(Version version) {
  if (gate_.active(version)) return;
  if (Status known = check(version); !known.ok()) return on_refused(known);
  MARK("range: a cluster version becomes active");
  env_.log.info("cluster version {} is active", version_number(version));
  gate_.raise(version);
  changed();
}

void NodeVersion::learn(const pb::ClusterVersion& known) {
  activate(Version(known.active()));
  for (uint64_t id : known.removed()) learn_removed(NodeId(id));
}

void NodeVersion::learn_removed(NodeId node) {
  if (removed_.insert(node).second && node == node_) on_refused(removed_error(node_));
}

void NodeVersion::tell(pb::ClusterVersion* out) const {
  out->set_active(version_number(gate_.version()));
  for (NodeId id : removed_) out->add_removed(id.value);
}

void NodeVersion::changed() {
  greeting_ = std::make_shared<const Bytes>(own_greeting().SerializeAsString());
  rpc_.announced = gate_.version();
}

pb::Greeting NodeVersion::own_greeting() const {
  pb::Greeting own;
  own.set_cluster(cluster_);
  own.set_node(node_.value);
  own.set_release(options_.release);
  *own.mutable_versions() = to_message(versions());
  return own;
}

Status NodeVersion::judge(const pb::Greeting& theirs) const {
  if (theirs.cluster() != cluster_) {
    return failed_precondition(
        fmt::format("the node belongs to another cluster ({}, not {}): check --join and --data",
                    theirs.cluster(), cluster_));
  }
  if (removed(NodeId(theirs.node()))) return removed_error(NodeId(theirs.node()));
  const Versions binary = from_message(theirs.versions());
  return check_peer(theirs.release(), binary, std::max(binary.active, gate_.version()));
}

// The other node serves its clients and this one does not, so it is this one that stops.
void NodeVersion::notice_earlier_release(runtime::PeerId from, const pb::Greeting& theirs) {
  const Versions binary = from_message(theirs.versions());
  if (!must_migrate() || binary.active >= options_.oldest || binary.oldest >= options_.oldest ||
      removed(NodeId(theirs.node())))
    return;
  MARK("range: a node that must migrate meets an earlier release");
  const uint32_t oldest = version_number(options_.oldest);
  const std::string in_steps =
      binary.newest < options_.oldest
          ? fmt::format("upgrade node by node through each release up to {}, finalize with each",
                        kOldestRelease)
          : "start the earlier release here again, finalize with it";
  earlier_release_ =
      failed_precondition(
          fmt::format("node {} ({}) runs release {} at cluster version {}, and release {} runs "
                      "beside an earlier one only from version {} on",
                      theirs.node(), env_.network->address(from), theirs.release(),
                      version_number(binary.active), options_.release, oldest))
          .with_hint(fmt::format(
              "Either stop all nodes and then start them all with this release, or {} (`quorate "
              "cluster version --finalize`), and then upgrade node by node to this release.",
              in_steps));
  if (!cluster_.empty()) on_refused(earlier_release_);
}

bool NodeVersion::welcome(runtime::PeerId from, BytesView greeting) {
  pb::Greeting theirs;
  Status verdict = parse(greeting, &theirs);
  strangers_.erase(from);
  if (verdict.ok()) {
    // A node without a cluster is judged when it asks to join.
    if (theirs.cluster().empty()) return true;
    if (cluster_.empty() || theirs.cluster() == cluster_) notice_earlier_release(from, theirs);
    if (cluster_.empty()) return true;
    if (theirs.cluster() != cluster_) strangers_[from] = theirs.cluster();
    verdict = judge(theirs);
  }
  if (verdict.ok()) {
    const Version active = Version(theirs.versions().active());
    activate(active);
    return gate_.active(active);
  }
  env_.log.warning("refusing {}: {}", env_.network->address(from), verdict.message());
  pb::Refusal refusal;
  refusal.set_message(verdict.message());
  *refusal.mutable_sender() = own_greeting();
  if (removed(NodeId(theirs.node()))) refusal.set_removed(theirs.node());
  if (strangers_.contains(from) && member_at && gate_.active(kAddressClaims))
    refusal.set_claimed(member_at(env_.network->address(from)).value);
  env_.network->send(from, runtime::Channel::kRefusal, refusal.SerializeAsString());
  return false;
}

// It may be meant for an earlier process at this address, so only its facts count.
void NodeVersion::on_refusal(runtime::PeerId from, BytesView frame) {
  pb::Refusal refusal;
  if (!parse(frame, &refusal).ok() || cluster_.empty()) return;
  env_.log.warning("refused by {}: {}", env_.network->address(from), refusal.message());
  if (refusal.sender().cluster() != cluster_) {
    strangers_[from] = refusal.sender().cluster();
    if (refusal.claimed() != 0) {
      claim_ = {env_.network->address(from), NodeId(refusal.claimed())};
      claimed_.set();
    }
    return;
  }
  // Before it was lost, it may have removed the survivor (safety: recover-fenced).
  if (removed(NodeId(refusal.sender().node()))) return;
  pb::ClusterVersion known;
  known.set_active(refusal.sender().versions().active());
  if (refusal.removed() != 0) known.add_removed(refusal.removed());
  learn(known);
}

runtime::Task<Result<NodeVersion::Claim>> NodeVersion::claim() {
  const Status waited = co_await claimed_.wait();
  if (!waited.ok()) co_return waited;
  co_return claim_;
}

std::string NodeVersion::other_cluster(runtime::PeerId peer) const {
  const auto found = strangers_.find(peer);
  return found == strangers_.end() ? std::string() : found->second;
}

}  // namespace quorate::range
