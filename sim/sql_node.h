// A whole node, with SQL and clients' streams, in a simulated cluster.
#pragma once

#include "node/node.h"
#include "sim/sim_cluster.h"

namespace quorate::sim {

inline constexpr std::string_view kSqlPort = "5432";

// For SimCluster::Options::make_node.
std::unique_ptr<SimNode> make_sql_node(runtime::Env& env, node::KvNodeOptions options);
// The same without session reactors, which are refused the store lock at random.
std::unique_ptr<SimNode> make_one_reactor_sql_node(runtime::Env& env, node::KvNodeOptions options);
// The same, with changes to the options that were drawn.
SimCluster::MakeNode adjusted_sql_nodes(std::function<void(node::NodeOptions&)> adjust);
// The same with --restore-from.
SimCluster::MakeNode restoring_sql_nodes(sql::RestoreRequest request);

// Where its clients connect.
std::vector<std::string> sql_addresses(const SimCluster& cluster);

}  // namespace quorate::sim
