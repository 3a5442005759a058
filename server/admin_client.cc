#include "server/admin_client.h"

#include <fmt/format.h>

#include "base/proto.h"
#include "range/wire/rpc_methods.h"

namespace quorate::server {
namespace {
constexpr auto kAdminPoll = std::chrono::milliseconds(100);
constexpr auto kVerifyPatience = std::chrono::hours(24);

// These wait for the node's start too.
bool outlasts_restart(node::AdminCommand command, const Status& failure) {
  using enum node::AdminCommand;
  return command == kWait ||
         ((command == kWaitBalanced || command == kAwaitDecommission || is_of_recovery(command)) &&
          failure.code() == StatusCode::kUnavailable);
}
}  // namespace

runtime::Task<Status> run_admin(runtime::Env* env, runtime::Rpc* rpc, std::string address,
                                node::AdminRequest request, runtime::Duration timeout) {
  const runtime::Instant deadline = env->executor->now() + timeout;
  std::string missing = "no answer from " + address;
  while (env->executor->now() < deadline) {
    const runtime::PeerId peer = env->network->peer(address);
    auto answer = co_await rpc->call(peer, range::Method::kAdmin, proto::encode(request), deadline);
    node::AdminReply reply{answer.status().message(), true};
    if (answer.ok()) {
      CO_RETURN_IF_ERROR(proto::decode(*answer, reply));
    } else if (env->executor->now() >= deadline) {
      break;
    } else if (!outlasts_restart(request.command, answer.status())) {
      co_return answer.status();
    }
    if (!reply.pending) {
      fmt::print("{}\n", reply.text);
      std::fflush(stdout);
      co_return Status();
    }
    if (!reply.await_at.empty()) {
      // Asking for it again would undo a recommission.
      request.command = node::AdminCommand::kAwaitDecommission;
      address = reply.await_at;
    }
    if (reply.text != missing) fmt::print(stderr, "waiting: {}\n", reply.text);
    missing = std::move(reply.text);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env->executor, kAdminPoll));
  }
  if (request.command == node::AdminCommand::kAwaitDecommission)
    missing += "; the decommission goes on";
  co_return deadline_exceeded("timed out: " + missing);
}

runtime::Task<Status> run_recovery(runtime::Env* env, runtime::Rpc* rpc, std::string address,
                                   node::AdminRequest request, runtime::Duration timeout) {
  const node::AdminCommand asked =
      std::exchange(request.command, node::AdminCommand::kPlanRecovery);
  CO_RETURN_IF_ERROR(co_await run_admin(env, rpc, address, request, timeout));
  if (asked == request.command) {
    fmt::print("Nothing was changed. --apply removes the lost nodes and cannot be undone.\n");
    co_return Status();
  }
  request.command = asked;
  const Status applied = co_await run_admin(env, rpc, address, request, timeout);
  if (applied.code() == StatusCode::kDeadlineExceeded)
    co_return Status(applied).with_hint("Run the same command again; it goes on where it stopped.");
  CO_RETURN_IF_ERROR(applied);
  request.command = node::AdminCommand::kVerify;
  co_return co_await run_admin(env, rpc, address, request, kVerifyPatience);
}

}  // namespace quorate::server
