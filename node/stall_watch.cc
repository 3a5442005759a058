#include "node/stall_watch.h"

#include <algorithm>

#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kStallLook = std::chrono::milliseconds(50);
// A timer that is later than this has met a stall.
constexpr runtime::Duration kStallLeast = std::chrono::milliseconds(150);
// One pause never makes a stalling node, however long it is.
constexpr runtime::Duration kStallCountedMost = std::chrono::seconds(1);
// Stalls add to a debt, and smooth running pays it off. A node is stalling from the first of these
// debts on, until it has none. So it takes leases again after at most the second.
constexpr runtime::Duration kStallingDebt = std::chrono::milliseconds(1'400);
constexpr runtime::Duration kStallDebtMost = std::chrono::seconds(5);

}  // namespace

runtime::Task<void> watch_stalls(KvNode* node, std::function<void()> on_stalling) {
  runtime::Env& env = node->env();
  bool& stalling = node->cluster().mutable_self().stalling;
  Counter& paused = env.metrics->counter(
      "quorate_pause_milliseconds_total",
      "Time by which the storage thread was late because it was stopped, starved or blocked");
  const auto& measure = node->options().upkeep.placement.processor_time;
  const auto worked = [&measure] { return measure ? measure() : runtime::Duration(0); };
  runtime::Duration debt{0};
  for (;;) {
    const runtime::Instant due = env.executor->now() + kStallLook;
    const runtime::Duration worked_before = worked();
    const Status slept = co_await runtime::sleep_until(*env.executor, due);
    if (!slept.ok()) co_return;
    // Too much work is no stall. It would follow the lease to the next node, and never be split.
    const runtime::Duration late =
        env.executor->now() - due -
        std::max(worked() - worked_before - kStallLook, runtime::Duration(0));
    if (late >= kStallLeast) paused.add(late / std::chrono::milliseconds(1));
    debt += late >= kStallLeast ? std::min(late, kStallCountedMost) : -kStallLook;
    debt = std::clamp(debt, runtime::Duration(0), kStallDebtMost);
    const bool is_remote = node->cluster().is_behind_slow_links();
    if (!stalling && (debt >= kStallingDebt || is_remote) &&
        !node->options().planted.has<"stalling_keeps_leases">()) {
      MARK("node: a node that stalls gives its leases away");
      env.log.warning("this node {}; giving its leases away",
                      is_remote ? "reaches most others only over slow links"
                                : "is stopped or starved most of the time");
      stalling = true;
      node->cluster().gossip_now();
      on_stalling();
    } else if (stalling && debt == runtime::Duration(0) && !is_remote) {
      env.log.info("this node runs without stalls again, and takes leases");
      stalling = false;
    }
  }
}

}  // namespace quorate::node
