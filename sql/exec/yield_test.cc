// Long computations let others run: while each of these statements is at work, another session's
// point read is answered, and a cancelled one ends soon. Steps of the executor count, not time.
#include <gtest/gtest.h>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

// A statement that runs beside others, whenever the executor takes a step.
class Running {
 public:
  Running(SessionNode& node, std::string_view sql)
      : session_(node), scope_(node.client.executor()) {
    scope_.spawn(run(std::string(sql)));
  }
  bool done() const { return scope_.size() == 0; }
  const Status& status() const { return status_; }
  void cancel() {
    session_.session().cancel(
        Status(StatusCode::kCancelled, sqlstate::kQueryCanceled, "cancelled"));
  }

 private:
  runtime::Task<void> run(std::string sql) {
    runtime::Task<Answer> task = session_.run_async(std::move(sql));
    const Answer answer = co_await std::move(task);
    status_ = answer.status;
  }

  ClientSession session_;
  Status status_;
  runtime::TaskScope scope_;
};

// What each of them does on the way would take seconds, or for ever, if it was done to the end.
constexpr std::string_view kLong[] = {
    // pairs of rows, by nested loop and by one large key of a hash table
    "SELECT count(*) FROM generate_series(1, 30000) a, generate_series(1, 30000) b WHERE a + b = 0",
    "SELECT count(*) FROM generate_series(1, 30000) a JOIN generate_series(1, 30000) b"
    " ON a * 0 = b * 0",
    "SELECT count(*) FROM generate_series(1, 30000) a LEFT JOIN generate_series(1, 30000) b"
    " ON a * 0 = b * 0 AND a + b = 0",
    // semi and anti joins whose condition decides late
    "SELECT count(*) FROM generate_series(1, 30000) a(x) WHERE NOT EXISTS"
    " (SELECT 1 FROM generate_series(1, 30000) b(y) WHERE x + y = 0)",
    "SELECT count(*) FROM generate_series(1, 30000) a(x) WHERE x IN"
    " (SELECT y FROM generate_series(1, 30000) b(y) WHERE y - x = 1)",
    // a sub-query for each row
    "SELECT count(*) FROM generate_series(1, 30000) a(x) WHERE 0 ="
    " (SELECT y FROM generate_series(1, 30000) b(y) WHERE x + y = 0 LIMIT 1)",
    "SELECT sum(y) FROM generate_series(1, 30000) a(x), LATERAL generate_series(1, x) b(y)",
    // functions that give rows
    "SELECT count(*) FROM generate_series(1, 1000000000000)",
    "SELECT generate_series(1, 1000000000000)",
    "SELECT x, count(*) FROM generate_series(1, 1000000000000) a(x) WHERE x < 3 GROUP BY x",
    "SELECT DISTINCT x % 7 FROM generate_series(1, 1000000000000) a(x)",
    "SELECT x FROM generate_series(1, 1000000000000) a(x) ORDER BY -x LIMIT 3",
    "SELECT 1 FROM generate_series(1, 1000000000000) INTERSECT SELECT 2",
};

class Yield : public testing::TestWithParam<std::string_view> {
 protected:
  Yield() : session_(node_) {
    session_.set_up("CREATE TABLE t (id int PRIMARY KEY, v int)");
    session_.set_up("INSERT INTO t VALUES (1, 10)");
  }
  SessionNode node_;
  ClientSession session_;
};

TEST_P(Yield, others_are_answered_meanwhile) {
  Running statement(node_, GetParam());
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(session_.query("SELECT v FROM t WHERE id = 1"), "v:23\n10\nSELECT 1\n");
    EXPECT_FALSE(statement.done()) << statement.status().to_string();
  }
  statement.cancel();
  for (int steps = 0; steps < 10 && !statement.done(); ++steps) node_.client.executor().step();
  ASSERT_TRUE(statement.done());
  EXPECT_EQ(statement.status().sqlstate(), sqlstate::kQueryCanceled);
}

INSTANTIATE_TEST_SUITE_P(Long, Yield, testing::ValuesIn(kLong),
                         [](const auto& info) { return std::to_string(info.index); });

}  // namespace
}  // namespace quorate::sql
