// One node's side of the cluster version (docs/dev/versions.md): its gate, its promise in the file
// `version`, the nodes it knows to be removed, and the greetings by which it refuses strangers.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/planted.h"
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

// Whether a binary may work in a cluster at `version`. The error tells its operator what to do.
Status check_binary(std::string_view release, const Versions& binary, Version version);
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
    Version newest = kNewestVersion;
    std::string store_directory;
    PlantedBugs planted;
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
    return {kOldestVersion, options_.newest, promised_, gate_.version()};
  }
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
  // The node must stop: it was removed, or its binary is too old. May be called again.
  std::function<void(Status)> on_refused;

  std::shared_ptr<const Bytes> greeting() const override { return greeting_; }
  bool welcome(runtime::PeerId from, BytesView greeting) override;

 private:
  pb::Greeting own_greeting() const;
  void changed();
  void activate(Version version);
  Status judge(const pb::Greeting& theirs) const;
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
  Bytes saved_;  // the file's content
  bool store_open_ = false, store_fenced_ = false;
  runtime::Semaphore writing_;
  std::shared_ptr<const Bytes> greeting_;
  std::map<runtime::PeerId, std::string> strangers_;
};

}  // namespace quorate::range
