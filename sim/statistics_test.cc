// A client that has analyzed or loaded a table may go on at any node. That node must have the new
// statistics at once, or it plans as if it knew nothing about the table.
#include <gtest/gtest.h>

#include "check/sql_client.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class StatisticsOfACluster : public ClusterFixture {
 protected:
  static constexpr size_t kNodes = 3;
  static constexpr std::chrono::seconds kPatience{30};

  void SetUp() override {
    SimCluster::Options options;
    options.make_node = make_sql_node;
    form(1, options);
    world->run_for(std::chrono::seconds(2));
    for (size_t host = 0; host < kNodes; ++host) {
      clients[host].emplace(cluster->node(host)->env());
      const std::string address = cluster->host(host) + ":" + std::string(kSqlPort);
      ASSERT_TRUE(cluster->run(host, clients[host]->connect(address, kPatience)).ok());
    }
    run(0, "CREATE TABLE t (id int PRIMARY KEY, v int) WITH (autovacuum_enabled = off)");
  }

  // Returns the first value.
  std::string run(size_t host, const std::string& sql) {
    const auto answer = cluster->run(host, clients[host]->query(sql, kPatience));
    EXPECT_TRUE(answer.ok()) << sql << ": " << answer.status().to_string();
    return answer.ok() && !answer->rows.empty() ? answer->rows[0][0].value_or("") : "";
  }

  void insert(int first, int last) {
    run(0,
        fmt::format("INSERT INTO t SELECT i, i % 7 FROM generate_series({}, {}) i", first, last));
  }

  void expect_on_all_nodes(const std::string& sql, const std::string& answer) {
    for (size_t host = 0; host < kNodes; ++host) EXPECT_EQ(run(host, sql), answer) << host;
  }

  static constexpr char kRows[] = "SELECT reltuples FROM pg_class WHERE relname = 't'";
  static constexpr char kColumns[] = "SELECT count(*) FROM pg_stats WHERE tablename = 't'";
  std::optional<check::SqlClient> clients[kNodes];
};

TEST_F(StatisticsOfACluster, are_on_all_nodes_when_analyze_returns) {
  insert(1, 300);
  run(0, "ANALYZE t");
  expect_on_all_nodes(kRows, "300");

  run(0, "BEGIN");
  insert(301, 400);
  run(0, "ANALYZE t");
  run(0, "COMMIT");
  expect_on_all_nodes(kRows, "400");
}

TEST_F(StatisticsOfACluster, are_on_all_nodes_when_a_load_has_committed) {
  insert(1, 5100);
  expect_on_all_nodes(kColumns, "2");
}

TEST_F(StatisticsOfACluster, are_on_all_nodes_when_an_index_is_built) {
  insert(1, 3000);
  insert(3001, 6000);
  expect_on_all_nodes(kColumns, "0");
  run(0, "CREATE INDEX ON t (v)");
  expect_on_all_nodes(kColumns, "2");
}

}  // namespace
}  // namespace quorate::sim
