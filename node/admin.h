// The server's side of `quorate node ...` and `quorate cluster version` (node/node.proto).
#pragma once

#include "node/cluster_view.h"

namespace quorate::node {

enum class AdminCommand : uint8_t {
  kStatus = 0,
  kWait = 1,
  kRemove = 2,
  kDecommission = 3,
  kVersion = 4,
  kHold = 5,
  kFinalize = 6
};
constexpr AdminCommand last_value(AdminCommand) { return AdminCommand::kFinalize; }

struct AdminRequest {
  AdminCommand command = AdminCommand::kStatus;
  NodeId node;  // of kRemove
  template <class A>
  void serialize(A& a) {
    a(command, node);
  }
};

struct AdminReply {
  std::string text;      // for the operator
  bool pending = false;  // `text` says what is missing: ask again
  template <class A>
  void serialize(A& a) {
    a(text, pending);
  }
};

class Admin {
 public:
  Admin(KvNode& node, ClusterView& view) : node_(node), view_(view) {}

  runtime::Task<Result<Bytes>> serve(Bytes request);
  // No range names this node any more: it ends its sessions and leaves the cluster.
  std::function<runtime::Task<Status>()> leave;

 private:
  runtime::Task<Result<AdminReply>> run(AdminRequest request);
  runtime::Task<Result<AdminReply>> status();
  runtime::Task<Result<AdminReply>> version(AdminCommand command);
  runtime::Task<Result<AdminReply>> wait();
  runtime::Task<Result<AdminReply>> remove(NodeId id);
  runtime::Task<Result<AdminReply>> decommission();
  size_t staying_nodes() const;

  KvNode& node_;
  ClusterView& view_;
};

}  // namespace quorate::node
