// How a node starts on a cluster whose version is below the oldest that its binary serves
// (docs/dev/versions.md#migration).
//
// Until that version is active, a node runs only its Raft groups, gossip and the system rows. It has
// no transactions, no upkeep and no SQL, so it stores nothing that the earlier release could not
// read. All nodes that it talks to run the same way, so no message needs a gate
// (safety: version-migrate).
#include <set>

#include "base/mark.h"
#include "node/kv_node.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr auto kPeerGreetingTimeout = std::chrono::seconds(2);
constexpr auto kMigrationPoll = std::chrono::milliseconds(50);
// Nodes that start together need about this long to find each other and to elect leaders.
constexpr auto kMigrationQuietTime = std::chrono::seconds(2);

}  // namespace

// Runs before the store is opened, so that a refusal leaves the directory as it was. Any call makes
// a running node send its greeting; the answer does not matter.
runtime::Task<Status> KvNode::check_no_earlier_release(const range::Identity* known,
                                                       runtime::CancelToken token) {
  if (!version_.must_migrate()) co_return Status();
  std::set<std::string> addresses(known->peers.begin(), known->peers.end());
  addresses.insert(options_.join.begin(), options_.join.end());
  addresses.erase(options_.address);
  const runtime::Instant deadline = env_.executor->now() + kPeerGreetingTimeout;
  std::vector<runtime::Task<Result<Bytes>>> calls;
  for (const std::string& address : addresses) {
    const runtime::PeerId peer = env_.network->peer(address);
    calls.push_back(rpc_.call(peer, range::Method::kCluster, Bytes(), deadline, token));
  }
  (void)co_await runtime::when_all(*env_.executor, std::move(calls));
  CO_RETURN_IF_ERROR(token.status());
  co_return version_.earlier_release();
}

// range::ClusterVersion does the work; this waits for it and tells the operator.
runtime::Task<Status> KvNode::migrate(runtime::CancelToken token) {
  if (!version_.must_migrate() || options_.planted.has<"works_before_migration">())
    co_return Status();
  MARK("node: a node waits for a migration");
  env_.log.info("migrating from cluster version {} to {} before serving SQL",
                version_number(version_.gate().version()), version_number(options_.oldest));
  migrating_ = true;
  if (on_migration) CO_RETURN_IF_ERROR(on_migration());
  const runtime::Instant quiet_until = env_.executor->now() + kMigrationQuietTime;
  for (std::string logged; version_.must_migrate();) {
    const std::string& obstacle = cluster_version_->obstacle();
    if (env_.executor->now() >= quiet_until && std::exchange(logged, obstacle) != obstacle)
      env_.log.warning("{}", migration().message());
    if (Status health = store_->health(); !health.ok()) {
      co_await store_->give_up_damaged();
      co_return health;
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kMigrationPoll, token));
  }
  CO_RETURN_IF_ERROR(co_await version_.save());
  migrating_ = false;
  co_return Status();
}

Status KvNode::migration() const {
  if (!migrating_) return Status();
  return unavailable(fmt::format("the migration to cluster version {} is waiting: {}",
                                 version_number(options_.oldest), cluster_version_->obstacle()));
}

}  // namespace quorate::node
