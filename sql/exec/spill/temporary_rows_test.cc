// What outgrows its share of memory goes on in temporary files and gives the same answer: the same
// rows, in the same order where the plan has one. What could go wrong: a part or a group is lost or
// comes twice, equal rows change places, files stay behind, or a statement takes what belongs to
// others.
#include "sql/exec/spill/temporary_rows.h"

#include <gtest/gtest.h>

#include "base/memory_budget.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

// Few different values, many of them null, some longer than what stands in a Datum.
constexpr const char* kTables =
    "CREATE TABLE t (id int PRIMARY KEY, a int, b text, c numeric, d float8, e bool);"
    "CREATE TABLE u (id int PRIMARY KEY, a int, b text);"
    "INSERT INTO t SELECT g, CASE WHEN g % 11 <> 0 THEN g * 7919 % 97 END,"
    " CASE WHEN g % 13 <> 0 THEN repeat(chr(97 + g * 31 % 7), g * 17 % 41) END,"
    " CASE WHEN g % 5 <> 0 THEN (g * 101 % 53)::numeric / 4 END, (g * 3 % 29)::float8 / 3,"
    " g % 3 = 0 FROM generate_series(1, 1500) g;"
    "INSERT INTO u SELECT g, CASE WHEN g % 7 <> 0 THEN g * 31 % 120 END,"
    " repeat(chr(97 + g % 9), g * 13 % 37) FROM generate_series(1, 400) g";

// Each in the order in which it comes.
constexpr const char* kOrdered[] = {
    "SELECT * FROM t ORDER BY a",
    "SELECT * FROM t ORDER BY b DESC, a NULLS FIRST",
    "SELECT id, d FROM t ORDER BY d, e DESC",
    "SELECT id, c FROM t ORDER BY c DESC NULLS LAST LIMIT 700 OFFSET 20",
    "SELECT a, b FROM t ORDER BY b LIMIT 3",
    "SELECT DISTINCT a, e FROM t",
    "SELECT DISTINCT b FROM t",
    "SELECT DISTINCT ON (a) a, id, b FROM t ORDER BY a, b DESC, id",
    "SELECT a, b FROM t UNION SELECT a, b FROM u",
    "SELECT a, b FROM t UNION ALL SELECT a, b FROM u",
    "SELECT a FROM t INTERSECT SELECT a FROM u",
    "SELECT a FROM t INTERSECT ALL SELECT a FROM u",
    "SELECT b FROM t EXCEPT SELECT b FROM u WHERE id < 30",
    "SELECT b FROM t EXCEPT ALL SELECT b FROM u",
    "SELECT a, count(*), sum(c), avg(d), min(b), max(b) FROM t GROUP BY a",
    "SELECT b, e, count(a), count(DISTINCT a), sum(DISTINCT c) FROM t GROUP BY b, e",
    "SELECT a, sum(DISTINCT d), array_agg(DISTINCT e), array_agg(id) FROM t GROUP BY a",
    "SELECT a, string_agg(b, ',' ORDER BY c DESC, b), array_agg(id ORDER BY d) FROM t GROUP BY a",
    "SELECT a, string_agg(DISTINCT b, ',' ORDER BY b DESC) FROM t GROUP BY a",
    "SELECT count(DISTINCT b), count(DISTINCT id), sum(DISTINCT c), array_agg(b) FROM t",
    "SELECT count(DISTINCT b) FILTER (WHERE e), sum(a), string_agg(b, '') FROM t WHERE id < 0",
    "SELECT id, (SELECT count(DISTINCT b) FROM u WHERE u.a = t.a) FROM t WHERE id < 60 ORDER BY id",
};

// A join on disk gives its rows part by part.
constexpr const char* kJoins[] = {
    "SELECT t.id, u.id FROM t JOIN u ON t.a = u.a",
    "SELECT t.id, u.id, u.b FROM t LEFT JOIN u ON t.a = u.a AND t.id < u.id + 200",
    "SELECT t.id, u.* FROM t FULL JOIN u ON t.a = u.a AND t.b = u.b",
    "SELECT t.b, u.id FROM u LEFT JOIN t ON t.b = u.b",
    // One key that all rows have: no spreading makes such a part smaller.
    "SELECT t.id, u.id FROM t JOIN u ON t.id % 1 = u.id % 1 WHERE t.id < 90",
    "SELECT t.id, u.id FROM t FULL JOIN u ON t.id % 1 = u.id % 1 AND t.id = u.id + 380",
    "SELECT t.id, u.id FROM t LEFT JOIN u ON t.id > u.id + 1490",
    "SELECT count(*), sum(t.id * u.id) FROM t, u WHERE t.id < 60",
};

// The tables on a node whose sorts and hash tables hold `share` bytes.
struct FilledNode : SessionNode {
  explicit FilledNode(size_t share) : SessionNode(share) { session.set_up(kTables); }
  ClientSession session{*this};
};

TEST(TemporaryRows, joins_give_the_same_rows_from_disk) {
  FilledNode roomy(SIZE_MAX);
  FilledNode nodes[] = {FilledNode(0), FilledNode(2'000), FilledNode(20'000)};
  for (const char* sql : kJoins) {
    const std::string in_memory = roomy.session.run(sql).full_text(true);
    for (FilledNode& node : nodes) {
      const size_t share = node.services.space.share_max;
      const uint64_t before = node.disk.written;
      EXPECT_EQ(node.session.run(sql).full_text(true), in_memory) << sql << " with " << share;
      if (share <= 2'000) {
        EXPECT_GT(node.disk.written, before) << sql;
      }
      EXPECT_EQ(node.disk.files, 0u) << sql;
    }
  }
  EXPECT_EQ(roomy.disk.written, 0u);
}

TEST(TemporaryRows, answers_are_the_same_from_disk) {
  FilledNode roomy(SIZE_MAX);
  FilledNode nodes[] = {FilledNode(0), FilledNode(300), FilledNode(5'000), FilledNode(60'000)};
  for (const char* sql : kOrdered) {
    const std::string in_memory = roomy.session.query(sql);
    for (FilledNode& node : nodes) {
      const size_t share = node.services.space.share_max;
      const uint64_t before = node.disk.written;
      EXPECT_EQ(node.session.query(sql), in_memory) << sql << " with " << share;
      const std::string_view text = sql;
      if (share == 0 && text.find("UNION ALL") == text.npos && text.find("id < 0") == text.npos) {
        EXPECT_GT(node.disk.written, before) << sql;
      }
      EXPECT_EQ(node.disk.files, 0u) << sql;
    }
  }
  EXPECT_EQ(roomy.disk.written, 0u);
}

TEST(TemporaryRows, a_full_disk_is_told_and_left_as_it_was) {
  FilledNode node(1'000);
  ClientSession& session = node.session;
  node.disk.capacity = 20'000;
  for (const char* sql : {"SELECT * FROM t ORDER BY b", "SELECT DISTINCT id, b FROM t",
                          "SELECT id, count(*) FROM t GROUP BY id"}) {
    const Answer full = session.run(sql);
    EXPECT_EQ(full.status.sqlstate(), sqlstate::kDiskFull) << sql << full.status.to_string();
    EXPECT_EQ(node.disk.files, 0u) << sql;
  }
  EXPECT_TRUE(session.run("SELECT id FROM u ORDER BY a LIMIT 3").status.ok());
  node.disk.capacity = UINT64_MAX;
  session.set_up("SET temp_file_limit = 20");
  const Answer limited = session.run("SELECT * FROM t ORDER BY b");
  EXPECT_EQ(limited.status.sqlstate(), sqlstate::kConfigurationLimitExceeded);
  EXPECT_EQ(limited.status.message(), "temporary file size exceeds temp_file_limit (20kB)");
  EXPECT_EQ(node.disk.used, 0u);

  // The failed statements no longer count: the session sorts as many rows as a new one.
  const auto rows_that_fit = [](ClientSession& s) {
    s.set_up("SET temp_file_limit = 4");
    int rows = 0;
    while (rows < 1500 &&
           s.run("SELECT a FROM t WHERE id <= " + std::to_string(rows) + " ORDER BY a").status.ok())
      ++rows;
    return rows;
  };
  ClientSession fresh(node);
  const uint64_t before = node.disk.written;
  const int rows = rows_that_fit(fresh);
  EXPECT_LT(rows, 1500);
  EXPECT_GT(node.disk.written, before + 4096);  // more than the one that failed has written
  EXPECT_EQ(rows_that_fit(session), rows);
}

TEST(StatementMemory, spills_what_is_worth_it_when_the_node_is_short) {
  MemoryBudget node;
  node.configure(1 << 20, size_t{1} << 40);
  const std::shared_ptr<MemoryAccount> other = MemoryAccount::open(node),
                                       own = MemoryAccount::open(node);
  const Charging charging(own.get());
  StatementMemory memory;
  HeldMemory list(memory), little(memory);
  list.add(300 << 10);
  little.add(1000);
  EXPECT_FALSE(list.exceeds(SIZE_MAX));
  const MemoryHold sort(other.get(), 2 << 20);
  EXPECT_TRUE(list.exceeds(SIZE_MAX));
  EXPECT_FALSE(little.exceeds(SIZE_MAX));
  EXPECT_TRUE(little.exceeds(999));
  // What cannot spill does not fail for another session's sake.
  EXPECT_TRUE(memory.check().ok());
}

TEST(StatementMemory, has_a_bound_of_its_own) {
  StatementMemory alone;
  HeldMemory held(alone);
  EXPECT_TRUE(held.need(limits::kStatementBytesMax).ok());
  EXPECT_EQ(held.need(1).sqlstate(), sqlstate::kOutOfMemory);
}

}  // namespace
}  // namespace quorate::sql
