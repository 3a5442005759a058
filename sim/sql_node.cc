#include "sim/sql_node.h"

#include "objects/sim/s3_server.h"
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

class SqlNode : public SimNode {
 public:
  SqlNode(runtime::Env& env, node::NodeOptions options, bool may_have_cores = true)
      : files_(env),
        cores_(may_have_cores ? draw_cores(env) : nullptr),
        stores_(objects::make_stores(env, objects::S3Server::client_options())),
        node_(env, with_parts(std::move(options))) {}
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
    if (options.stores == nullptr) options.stores = stores_.get();
    return options;
  }
  runtime::SimTemporarySpace files_;
  std::unique_ptr<runtime::SimCores> cores_;
  std::unique_ptr<objects::Stores> stores_;
  node::Node node_;
};

// So that a few hundred rows make many blocks, objects and pieces.
void draw_backup_sizes(runtime::Random random, backup::Options& o) {
  o.scrypt_cost = 1;
  o.writer.block_bytes = size_t{128} << random.below(6);
  o.writer.object_bytes = size_t{1'024} << random.below(5);
  o.writer.list_bytes = size_t{512} << random.below(5);
  o.piece_bytes = size_t{2'048} << random.below(5);
  o.restore_piece_bytes = size_t{512} << random.below(5);
  o.incrementals_max = static_cast<uint32_t>(2 + random.below(5));
  o.grace = std::chrono::milliseconds(random.below(8'000));
  for (size_t& width : o.merge_widths) width = 2 + random.below(3);
  o.idle_period = std::chrono::milliseconds(random.between(500, 5'000));
  o.image_interval = std::chrono::seconds(3 << random.below(5));
  o.manifests_per_sweep = static_cast<uint32_t>(1 + random.below(8));
}

node::NodeOptions draw_node_options(runtime::Env& env, node::KvNodeOptions options) {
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
    o.catalog.grace = {};
  }
  // Some nodes lag behind the others, as if all their notices were lost.
  o.catalog.notices = lease.chance(0.7);
  o.subscriber.stream_patience = o.subscriber.command_patience = std::chrono::seconds(15);
  o.subscriber.batch_bytes = size_t{256} << copy.fork("subscriber").below(12);
  draw_backup_sizes(copy.fork("backups"), o.backup);
  o.kv = std::move(options);
  return o;
}

}  // namespace

std::unique_ptr<SimNode> make_sql_node(runtime::Env& env, node::KvNodeOptions options) {
  return std::make_unique<SqlNode>(env, draw_node_options(env, std::move(options)));
}

std::unique_ptr<SimNode> make_one_reactor_sql_node(runtime::Env& env, node::KvNodeOptions options) {
  return std::make_unique<SqlNode>(env, draw_node_options(env, std::move(options)), false);
}

SimCluster::MakeNode adjusted_sql_nodes(std::function<void(node::NodeOptions&)> adjust) {
  return [adjust = std::move(adjust)](runtime::Env& env, node::KvNodeOptions options) {
    node::NodeOptions o = draw_node_options(env, std::move(options));
    adjust(o);
    return std::make_unique<SqlNode>(env, std::move(o));
  };
}

SimCluster::MakeNode restoring_sql_nodes(sql::RestoreRequest request) {
  return adjusted_sql_nodes([request](node::NodeOptions& o) { o.restore_from = request; });
}

std::vector<std::string> sql_addresses(const SimCluster& cluster) {
  std::vector<std::string> out = cluster.hosts();
  for (std::string& host : out) host += ":" + std::string(kSqlPort);
  return out;
}

}  // namespace quorate::sim
