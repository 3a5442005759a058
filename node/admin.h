// The server's side of `quorate node ...` and `quorate cluster ...` (node/node.proto).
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
  kFinalize = 6,
  kWaitBalanced = 7,
  kBalance = 8,
  kPause = 9,
  kResume = 10,
  kDecommissionNodes = 11,
  kAwaitDecommission = 12,
  kRecommission = 13,
  // node/recovery_command.h
  kPlanRecovery = 14,
  kRecover = 15,
  kVerify = 16
};
constexpr AdminCommand last_value(AdminCommand) { return AdminCommand::kVerify; }
constexpr bool is_of_recovery(AdminCommand command) {
  return command >= AdminCommand::kPlanRecovery && command <= AdminCommand::kVerify;
}
constexpr bool works_in_migration(AdminCommand command) {
  using enum AdminCommand;
  return command == kStatus || command == kRemove || command == kVersion || command == kHold ||
         command == kFinalize;
}

struct AdminRequest {
  AdminCommand command = AdminCommand::kStatus;
  NodeId node;                 // of kRemove
  std::vector<NodeId> nodes;   // to decommission or recommission, or that are lost
  bool accept_empty = false;   // of kRecover
  uint64_t snapshot_rate = 0;  // of kBalance, kPause and kResume; zero: it stays
  template <class A>
  void serialize(A& a) {
    a(command, node, nodes, accept_empty, snapshot_rate);
  }
};

struct AdminReply {
  std::string text;      // for the operator
  bool pending = false;  // `text` says what is missing: ask again
  // Of a decommission that is stored: the address at which to await its end. That node stays.
  std::string await_at;
  template <class A>
  void serialize(A& a) {
    a(text, pending, await_at);
  }
};

using TextTable = std::vector<std::vector<std::string>>;
std::string aligned(const TextTable& rows);

class Admin {
 public:
  Admin(KvNode& node, ClusterView& view) : node_(node), view_(view) {}

  runtime::Task<Result<Bytes>> serve(AdminRequest asked);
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

  // admin_placement.cc: through the allocator
  runtime::Task<Result<AdminReply>> place(AdminRequest request);
  runtime::Task<Result<AdminReply>> wait_balanced();
  runtime::Task<Result<AdminReply>> balance(AdminCommand command, uint64_t snapshot_rate);
  runtime::Task<Result<AdminReply>> begin_decommission(std::vector<NodeId> nodes);
  runtime::Task<Result<AdminReply>> await_decommission(std::vector<NodeId> nodes);
  runtime::Task<Result<AdminReply>> recommission(std::vector<NodeId> nodes);

  KvNode& node_;
  ClusterView& view_;
};

}  // namespace quorate::node
