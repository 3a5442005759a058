// Keys and descriptors are damaged behind the session's back, and quorate.verify() must name exactly
// that. tests/e2e/schema/verify.py has the damage of release 0.2, rights, and other sessions.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "range/interleaving.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/index_keys.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;

class VerifyTest : public testing::Test {
 protected:
  static constexpr size_t kSortShare = 4096;

  std::vector<std::string> rows(const std::string& sql) {
    const Answer answer = session_.run(sql);
    EXPECT_TRUE(answer.status.ok()) << sql << ": " << answer.status.to_string();
    return answer.rows;
  }
  std::vector<std::string> findings(const std::string& argument = "") {
    return rows("SELECT * FROM quorate.verify(" + argument + ")");
  }
  std::vector<std::string> counts() {
    return rows(
        "SELECT problem, object_name, count(*) FROM quorate.verify() GROUP BY 1, 2 ORDER BY 1, 2");
  }

  TableDescriptor table(const std::string& name) {
    const auto oid = static_cast<Oid>(std::stoul(rows("SELECT '" + name + "'::regclass::oid")[0]));
    return *node_.catalog.last_known()->table(oid);
  }
  // Sessions go on with the definition that they know; quorate.verify() reads this one.
  void redefine(const std::string& name, const std::function<void(TableDescriptor&)>& edit) {
    TableDescriptor t = table(name);
    edit(t);
    value_of(catalog_store::descriptor_key(t.oid)) = catalog_store::encode_descriptor(t);
  }
  Bytes& value_of(const Bytes& key) { return node_.client.rows.at(key).rbegin()->second.value; }
  std::vector<Bytes> keys(const std::string& name, size_t index) {
    const TableDescriptor t = table(name);
    const Bytes prefix = index_prefix(t, t.indexes.at(index));
    std::vector<Bytes> out;
    for (const auto& [key, versions] : node_.client.rows)
      if (range::keys::index_form(key).starts_with(prefix)) out.push_back(key);
    return out;
  }
  void lose(const std::string& name, size_t index, size_t count = SIZE_MAX) {
    const std::vector<Bytes> all = keys(name, index);
    for (size_t i = 0; i < std::min(count, all.size()); ++i) node_.client.rows.erase(all[i]);
  }

  SessionNode node_{kSortShare};
  ClientSession session_{node_};
};

constexpr std::string_view kIndexed = R"(
  CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, n numeric, tags int[], d int UNIQUE DEFERRABLE){};
  CREATE INDEX partial ON t (n DESC) WHERE id > 1;
  CREATE INDEX expression ON t (lower(u)) INCLUDE (n);
  CREATE INDEX terms ON t USING gin (tags);
  CREATE INDEX prefixed ON t (id, n);
  INSERT INTO t SELECT g, nullif('U' || g, 'U2'), g / 2.0, ARRAY[g, -g], g FROM generate_series(1, 600) g)";

TEST_F(VerifyTest, finds_missing_and_extra_entries_in_each_kind_of_index) {
  for (const char* with : {"", " WITH (interleave = 'g')"}) {
    session_.set_up(fmt::format(kIndexed, with));
    EXPECT_THAT(findings(), IsEmpty());
    lose("t", 0, 300);
    EXPECT_THAT(counts(),
                ElementsAre("extra index entry|expression|300", "extra index entry|partial|299",
                            "extra index entry|prefixed|300", "extra index entry|t_d_key|300",
                            "extra index entry|t_u_key|300", "extra index entry|terms|600"));
    for (size_t index = 1; index <= 6; ++index) lose("t", index);
    EXPECT_THAT(counts(),
                ElementsAre("missing index entry|expression|300", "missing index entry|partial|300",
                            "missing index entry|prefixed|300", "missing index entry|t_d_key|300",
                            "missing index entry|t_u_key|300", "missing index entry|terms|300"));
    session_.set_up("REINDEX TABLE t");
    EXPECT_THAT(findings(), IsEmpty());
    session_.set_up("DROP TABLE t");
  }
}

TEST_F(VerifyTest, finds_rows_that_exclude_each_other) {
  session_.set_up(
      "CREATE TABLE t (id int PRIMARY KEY, r int4range); CREATE INDEX x ON t USING gist (r);"
      "INSERT INTO t VALUES (1, '[1,90)'), (2, '[90,95)'), (3, '[7,8)'), (4, NULL), (5, 'empty')");
  redefine("t", [](TableDescriptor& t) { t.indexes[1].columns[0].excluded_by = "&&"; });
  EXPECT_THAT(counts(), ElementsAre("exclusion violation|x|2"));
}

TEST_F(VerifyTest, finds_wrong_and_undecodable_entries) {
  session_.set_up(
      "CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, n numeric); CREATE INDEX ON t (n);"
      "INSERT INTO t VALUES (1, 1, 1.0), (2, 2, 1.00)");
  value_of(keys("t", 1)[0]) = "?";
  value_of(keys("t", 2)[0]) = value_of(keys("t", 2)[1]);
  EXPECT_THAT(
      findings(),
      ElementsAre(
          "missing index entry|t|t_a_key|(id)=(1)|The entry (a)=(1) points to another row.",
          "wrong index entry|t|t_n_idx|(id)=(1)|The entry (n)=(1) holds other values than its row.",
          "extra index entry|t|t_a_key|NULL|The entry (a)=(1) cannot be decoded."));
}

TEST_F(VerifyTest, an_unfinished_index_may_lack_entries_but_not_have_others) {
  session_.set_up(
      "CREATE TABLE t (id int PRIMARY KEY, a int); CREATE UNIQUE INDEX i ON t (a);"
      "INSERT INTO t VALUES (1, 3), (2, 2), (3, 1)");
  lose("t", 0, 1);
  lose("t", 1, 1);
  redefine("t", [](TableDescriptor& t) { t.indexes[1].state = SchemaState::kWriteOnly; });
  EXPECT_THAT(findings(),
              ElementsAre("extra index entry|t|i|(id)=(1)|The entry (a)=(3) has no row."));
}

TEST_F(VerifyTest, reads_materialized_views) {
  session_.set_up(
      "CREATE SCHEMA \"S\"; CREATE MATERIALIZED VIEW \"S\".m AS SELECT 7 AS a;"
      "CREATE INDEX i ON \"S\".m (a)");
  lose("\"S\".m", 1);
  const std::vector<std::string> found = findings("'\"S\".m'");
  ASSERT_THAT(found, ElementsAre(testing::MatchesRegex(
                         R"(missing index entry\|"S"\.m\|i\|\(ctid\)=\(.*\)\|)"
                         R"(The entry \(a\)=\(7\) is not in the index\.)")));
  const size_t begin = found[0].find("=(") + 2;
  const std::string address = found[0].substr(begin, found[0].find(")|") - begin);
  EXPECT_THAT(
      rows("SELECT a FROM \"S\".m WHERE ctid BETWEEN '" + address + "' AND '" + address + "'"),
      ElementsAre("7"));
}

TEST_F(VerifyTest, finds_duplicates_that_no_index_knows) {
  session_.set_up(
      "CREATE TABLE t (id int PRIMARY KEY, a int, b int); CREATE INDEX u ON t (a);"
      "CREATE INDEX d ON t (b); INSERT INTO t SELECT g, g, g FROM generate_series(1, 2000) g;"
      "INSERT INTO t VALUES (3001, 7, NULL), (3002, NULL, 8), (3003, NULL, NULL)");
  lose("t", 1);
  redefine("t", [](TableDescriptor& t) {
    t.indexes[1].unique = true;
    t.indexes[2].deferrable = Deferrable::kInitiallyDeferred;
  });
  const std::string violations = "SELECT * FROM quorate.verify() WHERE problem ~ 'unique'";
  EXPECT_THAT(
      rows(violations),
      ElementsAre("unique violation|t|u|(id)=(3001)|Key (a)=(7) is also in the row (id)=(7).",
                  "unique violation|t|d|(id)=(3002)|Key (b)=(8) is also in the row (id)=(8)."));
  redefine("t", [](TableDescriptor& t) {
    t.indexes[1].unique = t.indexes[1].nulls_not_distinct = true;
  });
  EXPECT_THAT(rows(violations), ElementsAre(StartsWith("unique violation|t|u|(id)=(3001)"),
                                            StartsWith("unique violation|t|u|(id)=(3003)")));
}

TEST_F(VerifyTest, judges_a_foreign_key_by_rows_and_not_by_the_index) {
  session_.set_up(
      "CREATE TABLE p (id int PRIMARY KEY, code int UNIQUE);"
      "CREATE TABLE c (id int PRIMARY KEY, code int REFERENCES p (code));"
      "INSERT INTO p SELECT g, -g FROM generate_series(1, 1500) g;"
      "INSERT INTO c SELECT g, -g FROM generate_series(1, 1500) g");
  const std::string orphan =
      "foreign key violation|c|c_code_fkey|(id)=(1)|Key (code)=(-1) is not present in table p.";
  lose("p", 0, 1);
  EXPECT_THAT(findings("'c'"), ElementsAre(orphan));
  lose("p", 1);
  EXPECT_THAT(findings("'c'"), ElementsAre(orphan));
}

TEST_F(VerifyTest, checks_validated_foreign_keys_of_each_form) {
  session_.set_up(R"(
    CREATE TABLE p (a numeric, b date, PRIMARY KEY (b, a)) PARTITION BY RANGE (a);
    CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10);
    CREATE TABLE p2 (b date NOT NULL, a numeric NOT NULL);
    ALTER TABLE p ATTACH PARTITION p2 FOR VALUES FROM (10) TO (20);
    INSERT INTO p VALUES (1, '2020-01-01'), (11, '2020-01-01');
    CREATE TABLE c (id int PRIMARY KEY, x int, y timestamp);
    INSERT INTO c VALUES (1, 1, '2020-01-01'), (2, 11, '2020-01-01'), (3, NULL, NULL), (4, 1, NULL),
      (5, 1, '2020-01-01 12:00'), (6, 12, '2020-01-01'), (7, 99, '2020-01-01');
    ALTER TABLE c ADD CONSTRAINT k FOREIGN KEY (x, y) REFERENCES p (a, b) MATCH FULL NOT VALID)");
  EXPECT_THAT(findings(), IsEmpty());
  redefine("c", [](TableDescriptor& t) { t.foreign_keys[0].validated = true; });
  EXPECT_THAT(
      rows("SELECT key, detail FROM quorate.verify() WHERE problem = 'foreign key violation'"),
      ElementsAre(
          "(id)=(4)|Key (x, y)=(1, null) mixes null and other values, which MATCH FULL does not "
          "allow.",
          "(id)=(5)|Key (x, y)=(1, 2020-01-01 12:00:00) is not present in table p.",
          "(id)=(6)|Key (b, a)=(2020-01-01, 12) is not present in table p.",
          "(id)=(7)|Key (b, a)=(2020-01-01, 99) is not present in table p."));
}

TEST_F(VerifyTest, finds_the_skipped_local_time_that_an_instant_refers_to) {
  session_.set_up(R"(
    SET timezone = 'EST5EDT,M3.2.0,M11.1.0';
    CREATE TABLE p (at timestamp PRIMARY KEY);
    INSERT INTO p VALUES ('2020-03-08 02:10'), ('2020-03-08 03:20');
    CREATE TABLE c (id int PRIMARY KEY, at timestamptz);
    INSERT INTO c VALUES (1, '2020-03-08 03:10'), (2, '2020-03-08 03:20'), (3, '2020-03-08 03:30');
    ALTER TABLE c ADD CONSTRAINT k FOREIGN KEY (at) REFERENCES p NOT VALID)");
  redefine("c", [](TableDescriptor& t) { t.foreign_keys[0].validated = true; });
  EXPECT_THAT(rows("SELECT key FROM quorate.verify()"), ElementsAre("(id)=(3)"));
}

TEST_F(VerifyTest, checks_rows_against_constraints_domains_and_bounds) {
  session_.set_up(R"(
    CREATE FUNCTION f(a int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
    CREATE DOMAIN inner_d AS int CONSTRAINT small CHECK (f(VALUE) < 5);
    CREATE DOMAIN d AS inner_d;
    CREATE TABLE p (id int, v d, CONSTRAINT known CHECK (10 / f(id) > 0)) PARTITION BY LIST (f(id));
    CREATE TABLE other PARTITION OF p FOR VALUES IN (2);
    CREATE TABLE rest PARTITION OF p DEFAULT;
    INSERT INTO p VALUES (1, NULL), (2, 1), (3, 7), (0, 1);
    ALTER TABLE rest ADD CHECK (id > 100) NOT VALID;
    ALTER DOMAIN d ADD CHECK (VALUE > 100) NOT VALID)");
  EXPECT_THAT(findings("'p'"), IsEmpty());
  session_.set_up(
      "CREATE OR REPLACE FUNCTION f(a int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT a'");
  redefine("rest", [](TableDescriptor& t) { t.columns[1].not_null = true; });
  EXPECT_THAT(
      rows("SELECT problem, table_name, object_name, detail FROM quorate.verify('p')"),
      ElementsAre("not null violation|rest|v|Failing row contains (1, null).",
                  "wrong partition|rest|p|Failing row contains (2, 1).",
                  "check violation|rest|small|Failing row contains (3, 7).",
                  "check violation|rest|known|Failing row contains (0, 1). Error 22012: division "
                  "by zero"));
  EXPECT_THAT(findings("'other'"), IsEmpty());
}

TEST_F(VerifyTest, finds_shared_storage) {
  session_.set_up("CREATE DATABASE far");
  session_.set_up(
      "CREATE TABLE a (x int); CREATE TABLE b (x int); CREATE TABLE c (x int UNIQUE, y int "
      "UNIQUE)");
  const TableId storage = table("a").storage;
  const CatalogPtr catalog = node_.catalog.last_known();
  const Oid far = catalog->schema(catalog->database("far")->oid, "public")->oid;
  node_.client.rows[catalog_store::garbage_key(table("c").storage)][node_.client.now()] = {};
  redefine("c", [](TableDescriptor& t) { t.indexes[2].id = t.indexes[1].id; });
  redefine("b", [&](TableDescriptor& t) {
    t.storage = storage;
    t.schema = far;
  });
  EXPECT_THAT(
      findings(),
      ElementsAre("shared storage|a|far.public.b|NULL|A table of another database keeps its rows "
                  "in the same place.",
                  "shared storage|c|NULL|NULL|Its storage is listed for removal, as that of a "
                  "dropped or rewritten table.",
                  "shared storage|c|c_y_key|NULL|The index keeps its entries in the same place as "
                  "index \"c_x_key\"."));
}

TEST_F(VerifyTest, goes_on_after_a_broken_definition) {
  session_.set_up(
      "CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0), up int UNIQUE REFERENCES t);"
      "INSERT INTO t VALUES (1, 1)");
  lose("t", 1);
  redefine("t", [](TableDescriptor& t) {
    t.checks[0].expression_sql = "(gone > 0)";
    t.foreign_keys[0].referenced_table = 1;
  });
  EXPECT_THAT(counts(), ElementsAre("broken definition|NULL|2", "missing index entry|t_up_key|1"));
}

TEST_F(VerifyTest, names_rows_that_cannot_be_decoded) {
  session_.set_up(
      "CREATE TABLE t (id int PRIMARY KEY, a int2); CREATE TABLE wide (id int PRIMARY KEY, a int, "
      "b int);"
      "CREATE TABLE big (id int PRIMARY KEY, a int); INSERT INTO t SELECT g, g FROM "
      "generate_series(1, 4) g;"
      "INSERT INTO wide VALUES (1, 1, 1); INSERT INTO big VALUES (1, 100000)");
  const std::vector<Bytes> all = keys("t", 0);
  value_of(all[0]) = "?";
  value_of(all[1]) = value_of(keys("wide", 0)[0]);
  value_of(all[2]) = value_of(keys("big", 0)[0]);
  node_.client.rows[all[3] + "x"] = node_.client.rows[all[3]];
  EXPECT_THAT(
      findings(),
      ElementsAre(
          "unreadable row|t|NULL|(id)=(1)|The stored value is not a row.",
          "unreadable row|t|NULL|(id)=(2)|The row has more columns than the table.",
          "unreadable row|t|NULL|(id)=(3)|Column \"a\" does not hold a value of type smallint.",
          "unreadable row|t|NULL|\\x" + to_hex(all[3] + "x") +
              "|The row is not stored under its primary key."));
}

// As in shared storage. What passes is printed for a failed check, and must not trip anything.
TEST_F(VerifyTest, survives_the_values_of_any_other_type) {
  session_.set_up("CREATE TYPE mood AS ENUM ('ok'); CREATE TYPE pair AS (a mood, b numeric[])");
  const std::vector<std::pair<std::string, std::string>> values = {
      {"bool", "t"},          {"int8", "-9223372036854775807"},
      {"float8", "1e300"},    {"text", ""},
      {"bytea", "\\x01ff02"}, {"numeric", "-1.50"},
      {"date", "2020-01-01"}, {"timestamptz", "infinity"},
      {"time", "24:00"},      {"timetz", "01:00+02"},
      {"interval", "1 day"},  {"uuid", "ffffffff-ffff-ffff-ffff-ffffffffffff"},
      {"jsonb", "[{}, 1]"},   {"int4[]", "{{1,NULL},{3,4}}"},
      {"mood", "ok"},         {"pair", "(ok,{1})"},
      {"mood[]", "{ok}"},     {"nummultirange", "{[1,2),[3,)}"},
      {"inet", "::1/64"},     {"macaddr", "01:02:03:04:05:06"},
      {"varbit", "101"},      {"polygon", "((0,0),(1,1))"},
      {"money", "1"},         {"text[]", "{}"}};
  std::vector<Bytes> stored;
  for (size_t i = 0; i < values.size(); ++i) {
    session_.set_up(fmt::format(
        "CREATE TABLE t{0} (id int PRIMARY KEY, v {1}); INSERT INTO t{0} SELECT g, '{2}' FROM "
        "generate_series(1, {3}) g; ALTER TABLE t{0} ADD CHECK (id < 0) NOT VALID",
        i, values[i].first, values[i].second, values.size()));
    stored.push_back(value_of(keys(fmt::format("t{}", i), 0)[0]));
  }
  EXPECT_THAT(findings(), IsEmpty());
  for (size_t i = 0; i < values.size(); ++i) {
    const std::string name = fmt::format("t{}", i);
    const std::vector<Bytes> all = keys(name, 0);
    for (size_t k = 0; k < all.size(); ++k) value_of(all[k]) = stored[k];
    redefine(name, [](TableDescriptor& t) { t.checks[0].validated = true; });
  }
  EXPECT_THAT(rows("SELECT count(*), count(DISTINCT table_name) FILTER (WHERE problem = "
                   "'unreadable row') FROM quorate.verify()"),
              ElementsAre("576|23"));  // anything is a bytea
}

}  // namespace
}  // namespace quorate::sql
