// A schema change must not cost more in a larger catalog. These tests count the entries of the
// catalog's maps that are passed or copied, which any walk of the catalog raises, and replicated writes.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/locks/claims.h"
#include "sql/schema/schema_change.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

// Each runs alone, and leaves what the next ones need. The last ones drop all.
constexpr std::string_view kUsualChanges[] = {
    "CREATE TYPE mood AS ENUM ('a')",
    "CREATE DOMAIN positive AS int CHECK (VALUE > 0)",
    "CREATE TABLE parent (id serial PRIMARY KEY, m mood, p positive)",
    "CREATE TABLE child (id int PRIMARY KEY, parent int, a int, b text, c int)",
    "ALTER TABLE child ADD d int DEFAULT 1",
    "ALTER TABLE child DROP c",
    "ALTER TABLE child RENAME b TO e",
    "ALTER TABLE child ALTER a TYPE bigint",
    "ALTER TABLE child ALTER a SET NOT NULL",
    "ALTER TABLE child SET UNLOGGED",
    "ALTER TABLE child ADD CONSTRAINT up FOREIGN KEY (parent) REFERENCES parent",
    "CREATE INDEX by_a ON child (a)",
    "CREATE INDEX CONCURRENTLY by_e ON child (lower(e))",
    "CREATE VIEW v AS SELECT id, a FROM child",
    "CREATE OR REPLACE VIEW v AS SELECT id, a, d FROM child",
    "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'",
    "CREATE TRIGGER t BEFORE INSERT ON child FOR EACH ROW EXECUTE FUNCTION f()",
    "ALTER TABLE child DISABLE TRIGGER ALL; ALTER TABLE parent DISABLE TRIGGER ALL",
    "CREATE ROLE reader",
    "GRANT SELECT ON child TO reader",
    "COMMENT ON TABLE child IS 'c'",
    "INSERT INTO parent (p) VALUES (1)",
    "SELECT * FROM v",
    "ALTER DOMAIN positive SET NOT NULL",
    "ALTER TYPE mood ADD VALUE 'b'",
    "TRUNCATE parent CASCADE",
    "CREATE TEMP TABLE gone (a int) ON COMMIT DROP; INSERT INTO gone VALUES (1)",
    "CREATE TEMP TABLE kept (a int) ON COMMIT DELETE ROWS",
    "INSERT INTO kept VALUES (1)",
    "DISCARD TEMP",
    "CREATE TABLE whole (a int PRIMARY KEY) PARTITION BY RANGE (a)",
    "CREATE TABLE part PARTITION OF whole DEFAULT",
    "DROP TABLE whole",
    "CREATE SCHEMA s",
    "ALTER TABLE parent SET SCHEMA s",
    "DROP INDEX by_a",
    "ALTER TABLE child DROP CONSTRAINT up",
    "ALTER TABLE child DROP CONSTRAINT child_pkey",
    "DROP FUNCTION f CASCADE",
    "DROP VIEW v",
    "DROP TABLE child",
    "DROP SCHEMA s CASCADE",
    "DROP TYPE mood, positive",
    "CREATE DATABASE d",
    "DROP DATABASE d",
};

class CatalogGrowthTest : public testing::Test {
 protected:
  // `sql` has the number as {0}.
  static std::string repeated(int times, std::string_view sql) {
    std::string out;
    for (int i = 0; i < times; ++i) out += fmt::format(fmt::runtime(sql), i) + ";";
    return out;
  }
  // For each version that it publishes. They include this node's install of the version, which all
  // other nodes make alike.
  uint64_t steps_of(std::string_view sql) {
    const uint64_t before = shared_map_steps, version = node_.catalog.newest()->version();
    const Status done = session_.run(sql).status;
    EXPECT_TRUE(done.ok()) << sql << ": " << done.to_string();
    return (shared_map_steps - before) /
           std::max<uint64_t>(1, node_.catalog.newest()->version() - version);
  }
  size_t writes_of_claims() const {
    const auto row = node_.client.rows.find(locks::claims_key());
    return row != node_.client.rows.end() ? row->second.size() : 0;
  }

  SessionNode node_;
  ClientSession session_{node_};
};

// A walk of the tables, sequences, schemas or functions would take a step for each of them.
TEST_F(CatalogGrowthTest, no_usual_change_walks_the_catalog) {
  constexpr int kEach = 2500;
  session_.set_up(repeated(kEach,
                           "CREATE TABLE many{0} (id serial PRIMARY KEY); CREATE SCHEMA s{0}; "
                           "CREATE FUNCTION f{0}() RETURNS int LANGUAGE sql RETURN 1"));
  for (const std::string_view sql : kUsualChanges) EXPECT_LT(steps_of(sql), kEach) << sql;
}

TEST_F(CatalogGrowthTest, the_look_for_abandoned_index_builds_does_not_walk_the_catalog) {
  session_.set_up(repeated(300, "CREATE TABLE many{0} (a int)"));
  const uint64_t before = shared_map_steps;
  EXPECT_TRUE(run_task(node_.client.executor(), index_build_jobs().list(&node_.catalog)).ok());
  EXPECT_LT(shared_map_steps - before, 300);
}

TEST_F(CatalogGrowthTest, the_catalog_knows_whether_an_index_is_unfinished) {
  const auto unfinished_after = [this](std::string_view sql) {
    session_.set_up(sql);
    return node_.catalog.newest()->has_unfinished_index();
  };
  for (const std::string_view sql : kUsualChanges) EXPECT_FALSE(unfinished_after(sql)) << sql;
  session_.set_up(
      "CREATE TABLE p (a int) PARTITION BY LIST (a); CREATE TABLE q PARTITION OF p DEFAULT");
  EXPECT_TRUE(unfinished_after("CREATE INDEX i ON ONLY p (a)"));
  EXPECT_TRUE(unfinished_after("CREATE INDEX j ON q (a); COMMENT ON TABLE p IS 'c'"));
  EXPECT_FALSE(unfinished_after("ALTER INDEX i ATTACH PARTITION j"));
  EXPECT_TRUE(unfinished_after("CREATE INDEX ON ONLY p (a)"));
  EXPECT_FALSE(unfinished_after("DROP TABLE p"));
}

TEST_F(CatalogGrowthTest, a_node_follows_a_large_change_without_reading_other_descriptors) {
  session_.set_up("CREATE TABLE other (a int)");
  const TablePtr before = node_.catalog.newest()->table(kPublicSchema, "other");
  session_.set_up(repeated(600, "CREATE TABLE t{0} (a int)"));
  EXPECT_EQ(node_.catalog.newest()->tables(kPostgresDatabase).size(), 601);
  EXPECT_EQ(node_.catalog.newest()->table(before->oid), before);
}

TEST_F(CatalogGrowthTest, one_query_string_switches_all_triggers_under_one_claim) {
  session_.set_up(repeated(20, "CREATE TABLE t{0} (id int PRIMARY KEY, up int REFERENCES t0)"));
  const size_t before = writes_of_claims();
  session_.set_up("BEGIN;" + repeated(20, "ALTER TABLE t{0} DISABLE TRIGGER ALL") + "COMMIT");
  EXPECT_EQ(writes_of_claims() - before, 2) << "the claim and its withdrawal";
  EXPECT_TRUE(session_.run("INSERT INTO t19 VALUES (1, 7)").status.ok());
  session_.set_up(repeated(20, "ALTER TABLE t{0} ENABLE TRIGGER ALL"));
  EXPECT_EQ(session_.run("INSERT INTO t19 VALUES (2, 7)").status.sqlstate().view(), "23503");
}

TEST_F(CatalogGrowthTest, a_table_in_use_fails_only_the_statement_that_names_it) {
  session_.set_up(repeated(3, "CREATE TABLE t{0} (id int PRIMARY KEY)"));
  ClientSession writer(node_);
  writer.set_up("BEGIN; INSERT INTO t2 VALUES (1)");
  session_.set_up("SET lock_timeout = 50");
  const std::string answers = session_.query(repeated(3, "ALTER TABLE t{0} DISABLE TRIGGER ALL"));
  EXPECT_TRUE(answers.starts_with("ALTER TABLE\nALTER TABLE\nERROR 55P03")) << answers;
}

TEST_F(CatalogGrowthTest, a_role_locks_ahead_only_tables_that_it_may_change) {
  session_.set_up(
      "CREATE ROLE r; CREATE TABLE own (a int); CREATE TABLE other (a int);"
      "ALTER TABLE own OWNER TO r; SET ROLE r");
  const Answer answer =
      session_.run("ALTER TABLE own DISABLE TRIGGER ALL; ALTER TABLE other DISABLE TRIGGER ALL");
  EXPECT_EQ(answer.status.sqlstate().view(), "42501");
  const Oid other = node_.catalog.newest()->table(kPublicSchema, "other")->oid;
  for (const auto& [time, version] : node_.client.rows.at(locks::claims_key())) {
    locks::Claims claims;
    ASSERT_TRUE(decode(version.value, claims).ok());
    for (const locks::Claim& claim : claims.list)
      EXPECT_EQ(std::ranges::count(claim.tables, other, &TableUse::table), 0);
  }
}

// The reference reads every descriptor, and knows nothing of the index of referrers.
TEST_F(CatalogGrowthTest, the_referrers_follow_every_change) {
  for (const std::string_view sql : kUsualChanges) {
    session_.set_up(sql);
    const CatalogData& catalog = *node_.catalog.newest();
    std::map<Oid, std::set<Oid>> expected;
    const auto add = [&](const auto& descriptor, Oid oid) {
      for (const Oid named : objects_named_by(descriptor)) expected[named].insert(oid);
    };
    for (const DatabaseDescriptor* database : catalog.databases()) {
      for (const TablePtr& t : catalog.tables(database->oid)) add(*t, t->oid);
      for (const SequencePtr& s : catalog.sequences(database->oid)) add(*s, s->oid);
    }
    for (const auto& [oid, object] : catalog.objects()) add(object, oid);
    for (Oid oid = kFirstUserOid; oid < kFirstUserOid + 200; ++oid) expected.try_emplace(oid);
    for (const auto& [named, referrers] : expected)
      EXPECT_TRUE(std::ranges::equal(catalog.referrers(named), referrers)) << named << ": " << sql;
  }
}

}  // namespace
}  // namespace quorate::sql
