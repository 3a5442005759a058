// The commands of operators that the allocator carries out.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/proto.h"
#include "node/admin.h"
#include "range/allocator/calls.h"
#include "range/store/call_node.h"
#include "range/wire/rpc_methods.h"

namespace quorate::node {
namespace {

using range::AllocatorAnswer;
using range::AllocatorCommand;
using range::AllocatorRequest;

constexpr runtime::Duration kUndrainTimeout = std::chrono::seconds(5);

// "node 4", "nodes 4, 5"
std::string named_nodes(const std::vector<NodeId>& nodes) {
  std::vector<uint64_t> ids;
  for (const NodeId node : nodes) ids.push_back(node.value);
  return fmt::format("node{} {}", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
}

runtime::Task<Result<AllocatorAnswer>> command_allocator(KvNode& node, AllocatorCommand command,
                                                         std::vector<NodeId> nodes) {
  return range::ask_allocator(&node.store(), AllocatorRequest{command, std::move(nodes)});
}

}  // namespace

// The client asks again while there is no allocator.
runtime::Task<Result<AdminReply>> Admin::place(AdminRequest request) {
  const auto begin = [&] {
    switch (request.command) {
      case AdminCommand::kWaitBalanced:
        return wait_balanced();
      case AdminCommand::kDecommissionNodes:
        return begin_decommission(request.nodes);
      case AdminCommand::kAwaitDecommission:
        return await_decommission(request.nodes);
      case AdminCommand::kRecommission:
        return recommission(request.nodes);
      default:
        return balance(request.command, request.snapshot_rate);
    }
  };
  runtime::Task<Result<AdminReply>> work = begin();
  Result<AdminReply> reply = co_await work;
  if (reply.status().code() != StatusCode::kUnavailable) co_return reply;
  co_return AdminReply{reply.status().message(), true};
}

runtime::Task<Result<AdminReply>> Admin::wait_balanced() {
  std::vector<NodeId> live;
  for (const auto& [id, info] : node_.cluster().nodes())
    if (node_.cluster().alive(id)) live.push_back(id);
  CO_ASSIGN_OR_RETURN(const AllocatorAnswer answer,
                      co_await command_allocator(node_, AllocatorCommand::kLook, live));
  if (!answer.pending.empty()) co_return AdminReply{answer.pending, true};
  CO_ASSIGN_OR_RETURN(AdminReply reply, co_await wait());
  if (!reply.pending) reply.text += answer.paused ? "; balance is paused" : ", and balanced";
  co_return reply;
}

runtime::Task<Result<AdminReply>> Admin::balance(AdminCommand command, uint64_t snapshot_rate) {
  if (snapshot_rate != 0) {
    const AllocatorRequest set{.command = AllocatorCommand::kSetRate,
                               .snapshot_rate = snapshot_rate};
    const Result<AllocatorAnswer> done = co_await range::ask_allocator(&node_.store(), set);
    CO_RETURN_IF_ERROR(done.status());
  }
  const AllocatorCommand asked = command == AdminCommand::kPause    ? AllocatorCommand::kPause
                                 : command == AdminCommand::kResume ? AllocatorCommand::kResume
                                                                    : AllocatorCommand::kLook;
  const std::vector<NodeId> none;
  CO_ASSIGN_OR_RETURN(const AllocatorAnswer answer, co_await command_allocator(node_, asked, none));
  std::string text = answer.paused ? "balance is paused" : "balance is on";
  if (asked == AllocatorCommand::kLook)
    text += ": " + (answer.pending.empty() ? "nothing to do" : answer.pending);
  if (answer.snapshot_rate != 0)
    text += fmt::format("\neach node copies up to {} MiB a second", answer.snapshot_rate >> 20);
  co_return AdminReply{std::move(text)};
}

runtime::Task<Result<AdminReply>> Admin::begin_decommission(std::vector<NodeId> nodes) {
  CO_ASSIGN_OR_RETURN(const AllocatorAnswer answer,
                      co_await command_allocator(node_, AllocatorCommand::kDecommission, nodes));
  AdminReply reply{"the decommission has begun", true};
  const range::Cluster& cluster = node_.cluster();
  for (const auto& [id, info] : cluster.nodes()) {
    const bool stays =
        cluster.is_up(id) && !info.leaving && std::ranges::count(answer.leaving, id) == 0;
    if (stays && (reply.await_at.empty() || id == node_.id())) reply.await_at = info.address;
  }
  co_return reply;
}

runtime::Task<Result<AdminReply>> Admin::await_decommission(std::vector<NodeId> nodes) {
  CO_ASSIGN_OR_RETURN(const AllocatorAnswer answer,
                      co_await command_allocator(node_, AllocatorCommand::kAwait, nodes));
  if (!answer.pending.empty()) co_return AdminReply{answer.pending, true};
  // So that this node lists them no more.
  for (const NodeId id : nodes) {
    if (!node_.cluster().version().removed(id)) co_return AdminReply{"the nodes have left", true};
  }
  co_return AdminReply{named_nodes(nodes) + " decommissioned"};
}

runtime::Task<Result<AdminReply>> Admin::recommission(std::vector<NodeId> nodes) {
  const Result<AllocatorAnswer> answer =
      co_await command_allocator(node_, AllocatorCommand::kRecommission, nodes);
  CO_RETURN_IF_ERROR(answer.status());
  // A drain, and a decommission that was begun without an id, are known only to the node itself.
  for (const NodeId id : nodes) {
    if (!node_.cluster().alive(id)) continue;
    const Bytes request = proto::encode(id.value);
    runtime::Task<Result<Bytes>> call =
        range::call_node(&node_.store(), id, range::Method::kUndrain, request, kUndrainTimeout);
    const Result<Bytes> ended = co_await call;
    const range::NodeInfo* info = node_.cluster().newest(id);
    if (ended.ok() || info == nullptr || !info->draining) continue;
    co_return failed_precondition(
        fmt::format("node {} is still draining: {}", id.value, ended.status().message()))
        .with_hint("Restart the node.");
  }
  co_return AdminReply{named_nodes(nodes) + " recommissioned"};
}

}  // namespace quorate::node
