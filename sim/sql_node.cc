#include "sim/sql_node.h"

#include "runtime/sim/sim_cores.h"
#include "runtime/sim/sim_temporary.h"

namespace quorate::sim {
namespace {

// Half of the nodes have one to three session reactors. A stream of its own, as below.
std::unique_ptr<runtime::SimCores> draw_cores(runtime::Env& env) {
  runtime::Random copy = *env.random;
  runtime::Random random = copy.fork("cores");
  if (random.chance(0.5)) return nullptr;
  const auto limit = static_cast<uint32_t>(1 + random.below(3));
  return std::make_unique<runtime::SimCores>(env, limit, random);
}

bool breaks_leases_on_versions(const PlantedBugs& p) {
  return p.lease_given_back_early || p.use_offline_tables || p.storage_id_reused ||
         p.locked_table_not_taken || p.used_version_given_back || p.row_locks_forgotten ||
         p.snapshot_past_lease || p.expired_version_renewed || p.doubt_gives_version_back;
}

class SqlNode : public SimNode {
 public:
  SqlNode(runtime::Env& env, node::NodeOptions options)
      : files_(env), cores_(draw_cores(env)), node_(env, with_parts(std::move(options))) {}
  node::KvNode& kv() override { return node_.kv(); }
  runtime::Task<Status> start() override { return node_.start({}); }
  // With session reactors clients are drained too, and no call to the store may get lost in that.
  runtime::Task<Status> drain(runtime::Duration patience) override {
    if (cores_ == nullptr || !node_.serving()) co_return co_await SimNode::drain(patience);
    const Status drained = co_await node_.drain(patience / 3);
    for (int steps = 0; node_.reactors()->calls_under_way() > 0; ++steps) {
      CHECK_MSG(steps < 1'000, "a call between reactors was lost at shutdown");
      co_await runtime::yield(*kv().env().executor);
    }
    co_return drained;
  }

 private:
  node::NodeOptions with_parts(node::NodeOptions options) {
    options.space.files = &files_;
    options.cores = cores_.get();
    return options;
  }
  runtime::SimTemporarySpace files_;
  std::unique_ptr<runtime::SimCores> cores_;
  node::Node node_;
};

}  // namespace

std::unique_ptr<SimNode> make_sql_node(runtime::Env& env, node::KvNodeOptions options) {
  node::NodeOptions o;
  o.sql_listen = runtime::sim_host_of(options.address) + ":" + std::string(kSqlPort);
  options.sql_address = o.sql_listen;
  // With some seeds nearly every sort and hash table goes to temporary files. A stream of its own,
  // so that other draws stay what they were.
  runtime::Random copy = *env.random;
  runtime::Random space = copy.fork("statement space");
  if (space.chance(0.3)) o.space.share_max = space.below(2'000);
  // Leases on the catalog that a pause or a partition can outlast.
  runtime::Random lease = copy.fork("catalog lease");
  if (lease.chance(0.4)) {
    o.catalog.lease = std::chrono::milliseconds(1'500 + lease.below(3'000));
    o.catalog.renew = o.catalog.lease / 3;
  }
  // Some nodes lag behind the others, as if all their notices were lost.
  o.catalog.notices = lease.chance(0.7);
  // Some clusters begin as an upgraded one does, and switch to table locks under load, or never.
  if (lease.chance(0.2))
    o.catalog.switch_after = std::chrono::milliseconds(1 + lease.below(40'000));
  if (breaks_leases_on_versions(options.planted)) o.catalog.switch_after = runtime::Duration::max();
  o.kv = std::move(options);
  return std::make_unique<SqlNode>(env, std::move(o));
}

}  // namespace quorate::sim
