// What PostgreSQL can't answer. The rest is in tests/sqllogic/tablespaces.slt.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "range/interleaving.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/placed_spans.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class TablespaceTest : public ::testing::Test {
 protected:
  void create(const std::string& name, const std::string& options) {
    s.set_up("CREATE TABLESPACE " + name + " LOCATION '' WITH (" + options + ")");
  }
  void expect(const std::string& sql, const std::string& part) {
    EXPECT_THAT(s.query(sql), ::testing::HasSubstr(part)) << sql;
  }
  TablePtr table(std::string_view name) {
    return node.catalog.last_known()->table(kPublicSchema, name);
  }
  size_t replicas_at(BytesView key) {
    const range::PolicyMapPtr policies = policies_of(*node.catalog.last_known());
    return policies->at(key) != nullptr ? policies->at(key)->replicas : 3;
  }
  size_t replicas(std::string_view name, size_t index = 0) {
    const Bytes prefix = index_prefix(*table(name), table(name)->indexes[index]);
    return replicas_at(range::keys::stored_hull(KeySpan::prefix(prefix)).start);
  }

  SessionNode node;
  ClientSession s{node};
};

TEST_F(TablespaceTest, bad_options_are_refused_by_name) {
  create("x", "survive = zone");
  for (const char* bad :
       {"replicas = 2", "replicas", "survive = 'none'", "nodes = ''", "nodes = 'eu'",
        "read_replicas = 'us'", "leases = 'a=b,'", "leases = 'a=b''c'"})
    expect(std::string("ALTER TABLESPACE x SET (") + bad + ")", "22023: invalid value for option");
  expect("ALTER TABLESPACE x SET (replicas = 1)", "22023: one replica cannot survive");
  expect("ALTER TABLESPACE x SET (seq_page_cost = 1)",
         "0A000: the tablespace option seq_page_cost");
  expect("CREATE TABLESPACE y LOCATION '/y'", "0A000");
  expect("ALTER TABLE ALL IN TABLESPACE x SET TABLESPACE pg_default", "0A000");
  expect("CREATE TABLE t (a int PRIMARY KEY USING INDEX TABLESPACE x)", "0A000: a primary key");
}

TEST_F(TablespaceTest, keys_follow_their_table_index_and_database) {
  create("one", "replicas = 1");
  create("five", "replicas = 5");
  EXPECT_EQ(replicas_at(""), 3u) << "none is in use";
  s.set_up(
      "CREATE TABLE t (a int PRIMARY KEY, b int UNIQUE USING INDEX TABLESPACE five, c int UNIQUE) "
      "TABLESPACE one; CREATE TABLE u (a int)");
  for (const char* sql : {"TRUNCATE t", "ALTER TABLE t ALTER c TYPE text"}) {
    s.set_up(sql);
    EXPECT_EQ(std::tuple(replicas("t"), replicas("t", 1), replicas("t", 2), replicas("u")),
              std::tuple(1u, 5u, 1u, 3u));
  }
  EXPECT_EQ(replicas_at(""), 5u);
  s.set_up("ALTER TABLESPACE pg_default SET (replicas = 1)");
  EXPECT_EQ(replicas("u"), 1u);
  EXPECT_EQ(replicas_at(range::keys::table_prefix(table("u")->storage.next())), 3u)
      << "of no table";
  expect("ALTER DATABASE postgres SET TABLESPACE five", "55000: some relations");
  s.set_up("DROP TABLE t");
  s.set_up("ALTER DATABASE postgres SET TABLESPACE five");
  EXPECT_EQ(replicas("u"), 5u);
}

TEST_F(TablespaceTest, an_interleaved_group_moves_as_one) {
  create("five", "replicas = 5");
  s.set_up(
      "CREATE TABLE a (k int PRIMARY KEY, v int) WITH (interleave = 'g'); CREATE TABLE b (k int "
      "PRIMARY KEY) WITH (interleave = 'g')");
  expect("CREATE INDEX ON a (k, v) TABLESPACE five", "0A000: an interleaved index");
  expect("ALTER TABLE a SET TABLESPACE five", "42P16");
  EXPECT_EQ(replicas("a"), 3u);
  s.set_up("BEGIN; ALTER TABLE a SET TABLESPACE five; ALTER TABLE b SET TABLESPACE five; COMMIT");
  EXPECT_EQ(replicas("a"), 5u);
  expect("CREATE TABLE c (k int PRIMARY KEY) WITH (interleave = 'g')", "42P16");
}

TEST_F(TablespaceTest, the_default_tablespace_stores_nothing_new) {
  s.set_up("CREATE TABLE t TABLESPACE pg_default AS SELECT 1 AS a");
  s.set_up("ALTER TABLE t ADD UNIQUE (a) USING INDEX TABLESPACE pg_default");
  s.set_up(
      "SET default_tablespace = pg_default; CREATE INDEX ON t (a); ALTER TABLE t SET TABLESPACE "
      "pg_default; ALTER INDEX t_a_key SET TABLESPACE pg_default");
  EXPECT_EQ(table("t")->format, 5);
}

}  // namespace
}  // namespace quorate::sql
