// The replicated cluster version, and how it is raised (docs/dev/versions.md).
//
//   row `version`: promised V    from here on older binaries cannot join
//   every node                   writes its promise, and names the nodes of its ranges
//   row `version`: active V      gossip and greetings spread it, gates open
//
// The row is written conditionally, and any node carries on what another has begun. A migration
// takes the same steps, to the binary's oldest version and without waiting for `finalize_after`.
#pragma once

#include "range/cluster/cluster.h"
#include "range/route/system_kv.h"

namespace quorate::range {

class Store;

class ClusterVersion {
 public:
  // Finalizes by itself when all nodes have known a newer version for `finalize_after`.
  ClusterVersion(Store& store, SystemKv& system, runtime::Duration finalize_after);
  // What the migration waits for, with advice for the operator, while NodeVersion::must_migrate().
  const std::string& obstacle() const { return obstacle_; }

  struct Report {
    Version active = Version::kNone, promised = Version::kNone;
    bool held = false;
    std::map<NodeId, NodeInfo> nodes;  // all that were let in or are named, and are not removed
  };
  runtime::Task<Result<Report>> report();

  // Raises the version to this binary's newest, held or not. An error names who is in the way. During
  // a migration it goes only to the oldest, which keeps the way back to the previous release.
  runtime::Task<Status> finalize() {
    return raise(own_.must_migrate() ? own_.versions().oldest : own_.versions().newest, true);
  }
  // Keeps the version until finalize(). Fails once promises are being collected.
  runtime::Task<Status> hold();
  // The node is refused from now on, its replicas are replaced, and no version waits for it.
  runtime::Task<Status> remove(NodeId node);
  // Records a node that asks to join under a new id, and gives the version it has to promise.
  runtime::Task<Result<Version>> admit(NodeInfo* node);

 private:
  struct Row;
  runtime::Task<Result<Row>> read();
  runtime::Task<Status> update(std::function<Status(pb::ClusterVersion&)> change);
  runtime::Task<Result<Version>> check_newcomer(const NodeInfo* node);
  std::set<NodeId> named_here() const;
  Status check_ready(const std::map<NodeId, NodeInfo>& nodes, Version version) const;
  runtime::Task<Status> raise(Version wanted, bool by_operator);
  runtime::Task<Status> collect_promises(Version version);
  runtime::Task<Result<Bytes>> ask(std::string address, Version version);
  runtime::Task<void> announce();
  runtime::Task<Result<Bytes>> on_promise(Bytes request);
  runtime::Task<void> migrate();
  runtime::Task<void> loop();

  Store& store_;
  runtime::Env& env_;
  Cluster& cluster_;
  NodeVersion& own_;
  SystemKv& system_;
  runtime::Duration finalize_after_;
  std::string obstacle_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
