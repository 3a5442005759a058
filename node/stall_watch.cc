#include "node/stall_watch.h"

#include <algorithm>

#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kStallLook = std::chrono::milliseconds(50);
// A timer that is later than this has met a stall, and not just other work.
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
  runtime::Duration debt{0};
  for (;;) {
    const runtime::Instant due = env.executor->now() + kStallLook;
    const Status slept = co_await runtime::sleep_until(*env.executor, due);
    if (!slept.ok()) co_return;
    const runtime::Duration late = env.executor->now() - due;
    debt += late >= kStallLeast ? std::min(late, kStallCountedMost) : -kStallLook;
    debt = std::clamp(debt, runtime::Duration(0), kStallDebtMost);
    if (!stalling && debt >= kStallingDebt) {
      MARK("node: a node that stalls gives its leases away");
      env.log.warning("this node is stopped or starved most of the time; giving its leases away");
      stalling = true;
      node->cluster().gossip_now();
      on_stalling();
    } else if (stalling && debt == runtime::Duration(0)) {
      env.log.info("this node runs without stalls again, and takes leases");
      stalling = false;
    }
  }
}

}  // namespace quorate::node
