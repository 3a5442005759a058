// How a cluster is born and how nodes come to it.
//
//   start --join A,B,C    asks each address in turn to be let in; they answer that there is no cluster
//                         yet, until one node is told `init`
//   init                  makes that node the cluster's first; the others' next question succeeds
//   start --single        `init` without being told
//   start --bootstrap     the first of A,B,C makes the cluster once all three say that they have none
//
// A node with an empty directory may be a wiped member of a cluster that is down. So `init` first asks
// the others, and needs a majority without a cluster and none with one (safety: one-cluster).
//
// The answer to a join is an identity: the cluster's id and a node id that was never given before.
// It is kept in the file Cluster::kIdentityFile; a node that has one never asks again.
#pragma once

#include <functional>

#include "range/cluster/cluster.h"
#include "range/cluster/cluster_version.h"
#include "runtime/rpc.h"

namespace quorate::range {

class Membership {
 public:
  Membership(runtime::Env& env, runtime::Rpc& rpc, bool witness);

  // The identity in the data directory; nullopt: a new one.
  runtime::Task<Result<std::optional<Identity>>> load();
  runtime::Task<Status> save(Identity identity);

  // Waits until this node is told to be the first (true), or was let in by one of `addresses`
  // (false); the identity and what is known of the others are then in place. A node that had an
  // identity asks for another place in its cluster, and is never the first. Fails if its binary does not fit the cluster's version.
  struct Joined {
    Identity identity;
    bool first = false;
    std::vector<NodeInfo> nodes;
    std::optional<RangeDescriptor> root;
    Version active = Version::kNone, promised = Version::kNone;  // the cluster's; none if first
    std::vector<NodeId> removed;
  };
  runtime::Task<Result<Joined>> join(std::vector<std::string> addresses, NodeInfo self,
                                     runtime::CancelToken token, bool bootstrap = false);
  static Bytes join_request(const NodeInfo& self);
  Joined make_first() const;
  // What `quorate init` does: a join() that waits makes this node the first.
  void tell_to_be_first() { told_to_be_first_ = true; }

  // Asked before each request to join through that node. kFailedPrecondition ends join(), and
  // after another error it asks the next node. May be empty.
  std::function<runtime::Task<Status>(runtime::PeerId)> may_join;
  // Told of each `quorate init` and its outcome. May be empty.
  std::function<void(runtime::PeerId from, const Status& outcome)> on_init_command;

  // From now on this node lets others in. Both outlive this.
  void serve(Cluster& cluster, ClusterVersion& version);

  // For a node that had an identity: whether those at `addresses` belong to the same cluster. Ok as
  // soon as one does, or when nobody has said otherwise for some rounds; an error names what
  // differs, and the node should stop: its directory is another cluster's.
  runtime::Task<Status> confirm(std::vector<std::string> addresses, std::string own_address);

  // Keeps noting in `found` which member of `cluster` answers at `address`, until it is destroyed.
  runtime::Task<void> find_member(std::string address, std::string cluster,
                                  std::map<NodeId, std::string>* found);

  // The other side of `quorate init`: asks the node at `address`. With `force`, that node does not ask the others.
  static runtime::Task<Status> init(runtime::Env& env, runtime::Rpc& rpc, std::string address,
                                    bool force);

 private:
  runtime::Task<Result<Bytes>> on_join(Bytes request);
  runtime::Task<Result<Bytes>> on_init(runtime::PeerId from, Bytes request);
  runtime::Task<Status> become_first(bool force);
  // Sets told_to_be_first_ if a majority of the nodes, or all, answer that they have no cluster.
  runtime::Task<Status> become_first_if_unclaimed(bool needs_all);
  runtime::Task<Result<Bytes>> on_cluster(runtime::PeerId from);

  runtime::Env& env_;
  runtime::Rpc& rpc_;
  const bool witness_;
  Cluster* cluster_ = nullptr;
  ClusterVersion* version_ = nullptr;
  std::vector<std::string> addresses_;  // of join()
  std::string own_address_;
  bool deciding_ = false;  // it asks the others whether it may be the first
  bool told_to_be_first_ = false;
  bool has_identity_ = false;
};

}  // namespace quorate::range
