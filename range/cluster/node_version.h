// One node's side of the cluster version (docs/dev/versions.md): its gate, its promise in the file
// `version`, the nodes it knows to be removed, and the greetings by which it refuses strangers.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/version.h"
#include "runtime/rpc.h"

namespace quorate::pb {
class ClusterVersion;
class Greeting;
}  // namespace quorate::pb

namespace quorate::range {

struct Versions {
  Version oldest = Version::kNone, newest = Version::kNone;  // of the binary
  Version promised = Version::kNone, active = Version::kNone;
};

// Whether a node was refused because its binary does not know the cluster's version.
inline bool is_wrong_binary(const Status& s) {
  return s.code() == StatusCode::kFailedPrecondition &&
         s.sqlstate() == sqlstate::kFeatureNotSupported;
}

// Whether a node was refused since it is no member any more.
inline bool is_removed(const Status& s) {
  return s.code() == StatusCode::kFailedPrecondition &&
         s.message().ends_with("was removed from the cluster");
}

class NodeVersion final : public runtime::Greeter {
 public:
  static constexpr const char* kFile = "version";
  struct Options {
    std::string release;
    Version oldest = kOldestVersion, newest = kNewestVersion;
    std::string store_directory;
  };
  NodeVersion(runtime::Env& env, runtime::Rpc& rpc, Options options);
  ~NodeVersion() override;

  // For a node that has an identity, before it opens anything else. Fails if this binary may not
  // run on the directory.
  runtime::Task<Status> load(std::string cluster, NodeId node);
  // For a node that was just let in, before it saves its identity.
  runtime::Task<Status> enter(std::string cluster, NodeId node, Version active, Version promised);
  // From now on a promise also locks release 0.1, which ignores kFile, out of the store.
  runtime::Task<Status> store_opened();

  const VersionGate& gate() const { return gate_; }
  Versions versions() const {
    return {options_.oldest, options_.newest, promised_, gate_.version()};
  }
  // Whether the cluster's version, as far as this node knows, is below the oldest that it serves.
  bool must_migrate() const { return gate_.version() < options_.oldest; }
  // Whether a node with this binary may work beside this one in a cluster at `version`. The error
  // tells the other node's operator what to do.
  Status check_peer(std::string_view release, const Versions& binary, Version version) const;
  // An error once a node of an earlier release has greeted from a cluster that this binary would
  // have to migrate (safety: version-migrate). It tells this node's operator what to do.
  const Status& earlier_release() const { return earlier_release_; }
  bool removed(NodeId node) const { return removed_.contains(node); }
  // The active version and the removed nodes. Both only grow, so any copy may be merged.
  void learn(const pb::ClusterVersion& known);
  void learn_removed(NodeId node);
  void tell(pb::ClusterVersion* out) const;
  // Durable when it returns (safety: version-promise).
  runtime::Task<Status> promise(Version version);
  // Writes what was learned, if anything.
  runtime::Task<Status> save() { return promise(promised_); }

  // The cluster that the peer's last greeting named, if that was another one.
  std::string other_cluster(runtime::PeerId peer) const;
  // The node must stop: it was removed, its binary is too old, or earlier_release() is an error.
  // May be called again.
  std::function<void(Status)> on_refused;

  // The node of this cluster that belongs at an address; zero: none. May be empty.
  std::function<NodeId(const std::string& address)> member_at;
  // Another cluster has one of its nodes at this node's address.
  struct Claim {
    std::string by;  // the address of the node that says so
    NodeId member;
  };
  // Waits for the first one.
  runtime::Task<Result<Claim>> claim();

  std::shared_ptr<const Bytes> greeting() const override { return greeting_; }
  bool welcome(runtime::PeerId from, BytesView greeting) override;

 private:
  pb::Greeting own_greeting() const;
  void changed();
  void activate(Version version);
  Status judge(const pb::Greeting& theirs) const;
  void notice_earlier_release(runtime::PeerId from, const pb::Greeting& theirs);
  void on_refusal(runtime::PeerId from, BytesView frame);
  Status check(Version version) const;

  runtime::Env& env_;
  runtime::Rpc& rpc_;
  const Options options_;
  std::string cluster_;
  NodeId node_;
  VersionGate gate_;
  Version promised_ = Version::kNone;
  std::set<NodeId> removed_;
  Status earlier_release_;
  Bytes saved_;  // the file's content
  bool store_open_ = false, store_fenced_ = false;
  runtime::Semaphore writing_;
  std::shared_ptr<const Bytes> greeting_;
  std::map<runtime::PeerId, std::string> strangers_;
  Claim claim_;
  runtime::Event claimed_;
};

}  // namespace quorate::range
