#include "sim/sql_node.h"

#include "runtime/sim/sim_temporary.h"

namespace quorate::sim {
namespace {

class SqlNode : public SimNode {
 public:
  SqlNode(runtime::Env& env, node::NodeOptions options)
      : files_(env), node_(env, with_files(std::move(options))) {}
  node::KvNode& kv() override { return node_.kv(); }
  runtime::Task<Status> start() override { return node_.start({}); }

 private:
  node::NodeOptions with_files(node::NodeOptions options) {
    options.space.files = &files_;
    return options;
  }
  runtime::SimTemporarySpace files_;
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
  o.kv = std::move(options);
  return std::make_unique<SqlNode>(env, std::move(o));
}

}  // namespace quorate::sim
