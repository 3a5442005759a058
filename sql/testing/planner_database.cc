#include "sql/testing/planner_database.h"

namespace quorate::sql {

std::unique_ptr<SessionNode> PlannerDatabase::node_;

void PlannerDatabase::SetUpTestSuite() {
  node_ = std::make_unique<SessionNode>();
  ClientSession session(*node_);
  session.set_up(R"(
    CREATE TABLE orders (id int PRIMARY KEY, customer int NOT NULL, state varchar(9) NOT NULL,
      paid bool NOT NULL, created timestamptz NOT NULL, day date, local timestamp,
      shipped timestamptz, cents int);
    CREATE INDEX ON orders (customer, cents);
    CREATE INDEX ON orders (state);
    CREATE INDEX ON orders (paid);
    CREATE INDEX ON orders (created);
    CREATE INDEX ON orders (day);
    CREATE INDEX ON orders (local);
    CREATE INDEX ON orders (shipped);
    CREATE INDEX ON orders ((cents / 2));
    CREATE INDEX dear ON orders (id) WHERE cents > 2980;
    CREATE TABLE lines (order_id int, number int, product int NOT NULL, PRIMARY KEY (order_id, number));
    CREATE INDEX ON lines (product);
    INSERT INTO orders
      SELECT i, i % 300, CASE WHEN i % 100 = 0 THEN 'open' ELSE 'done' END, i <= 2990, at, at, at,
             CASE WHEN i % 100 = 0 THEN at END, i * 7 % 3000
        FROM (SELECT i, timestamp '2020-01-01' + i / 4 * interval '1 hour' AS at
                FROM generate_series(1, 3000) i) rows;
    INSERT INTO lines SELECT i / 2, i % 2, i % 30 FROM generate_series(2, 3001) i)");
  session.set_up("ANALYZE");
}

int64_t PlannerDatabase::rows_read_so_far() {
  int64_t rows = 0;
  for (const UsageRow& database : node_->services.usage.rows(0))
    rows += database.get(Use::kRowsScanned) + database.get(Use::kRowsFetched);
  return rows;
}

int64_t PlannerDatabase::rows_read(std::string_view sql) {
  const int64_t before = rows_read_so_far();
  session_.set_up("BEGIN");
  session_.set_up(sql);
  session_.set_up("ROLLBACK");
  return rows_read_so_far() - before;
}

void PlannerDatabase::disable(std::string_view rules) {
  session_.set_up("SET quorate.disabled_rules = '" + std::string(rules) + "'");
}

void PlannerDatabase::expect_gain(std::string_view rule, std::string_view sql, int64_t rows_max) {
  const bool sorted = sql.find("ORDER BY") == std::string_view::npos;
  const std::string result = session_.run(sql).full_text(sorted);
  EXPECT_LE(rows_read(sql), rows_max) << sql << "\n" << session_.explain(sql);
  disable(rule);
  EXPECT_EQ(session_.run(sql).full_text(sorted), result) << sql;
  EXPECT_GT(rows_read(sql), rows_max) << "without " << rule << ": " << sql << "\n"
                                      << session_.explain(sql);
  disable("");
}

void PlannerDatabase::expect_no_effect(std::string_view rule, std::string_view sql) {
  const std::string plan = session_.explain(sql);
  EXPECT_FALSE(plan.starts_with("ERROR")) << sql << "\n" << plan;
  disable(rule);
  EXPECT_EQ(session_.explain(sql), plan) << rule << ": " << sql;
  disable("");
}

}  // namespace quorate::sql
