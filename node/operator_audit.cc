#include "node/operator_audit.h"

#include <fmt/ranges.h>

#include "base/proto.h"

namespace quorate::node {
namespace {

// As the operator has typed it. Empty if it changes nothing.
std::string audited_command(const AdminRequest& request) {
  std::vector<uint64_t> ids;
  for (const NodeId node : request.nodes) ids.push_back(node.value);
  const std::string rate =
      request.snapshot_rate == 0 ? "" : fmt::format(" --rate {}", request.snapshot_rate);
  switch (request.command) {
    case AdminCommand::kRemove:
      return fmt::format("node remove {}", request.node.value);
    case AdminCommand::kDecommission:
      return "node decommission";
    case AdminCommand::kDecommissionNodes:
      return fmt::format("node decommission {}", fmt::join(ids, " "));
    case AdminCommand::kRecommission:
      return fmt::format("node recommission {}", fmt::join(ids, " "));
    case AdminCommand::kHold:
      return "cluster version --hold";
    case AdminCommand::kFinalize:
      return "cluster version --finalize";
    case AdminCommand::kBalance:
      return rate.empty() ? "" : "cluster balance" + rate;
    case AdminCommand::kPause:
      return "cluster balance --pause" + rate;
    case AdminCommand::kResume:
      return "cluster balance --resume" + rate;
    case AdminCommand::kRecover:
      return fmt::format("cluster recover{}{} --apply{}", ids.empty() ? "" : " --lost ",
                         fmt::join(ids, ","), request.accept_empty ? " --accept-empty" : "");
    case AdminCommand::kStatus:
    case AdminCommand::kWait:
    case AdminCommand::kVersion:
    case AdminCommand::kWaitBalanced:
    case AdminCommand::kAwaitDecommission:
    case AdminCommand::kPlanRecovery:
    case AdminCommand::kVerify:
      break;
  }
  return {};
}

}  // namespace

void OperatorAudit::record(runtime::PeerId from, const std::string& command, const Status& outcome,
                           bool finished) {
  if (!enabled_) return;
  const std::string result = !outcome.ok() ? fmt::format("failed reason={:?}", outcome.message())
                             : finished    ? "done"
                                           : "pending";
  const std::string line = fmt::format("from={} command={:?} outcome={}",
                                       env_.network->source_address(from), command, result);
  if (std::exchange(last_, line) != line) env_.log.info("audit: operator {}", line);
}

void OperatorAudit::record(runtime::PeerId from, const AdminRequest& request,
                           const Result<Bytes>& reply) {
  const std::string command = audited_command(request);
  if (command.empty()) return;
  AdminReply answer;
  const bool pending = reply.ok() && proto::decode(*reply, answer).ok() && answer.pending;
  record(from, command, reply.status(), !pending);
}

}  // namespace quorate::node
