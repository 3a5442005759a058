// While release 0.2 may still run in the cluster, nothing is stored that it can't read.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

TEST(SecondRelease, what_it_lacks_waits_for_version_4) {
  VersionGate gate;
  gate.raise(Version::kFullCatalog);
  SessionNode node;
  ClientSession s{node};
  node.client.gate = &gate;
  s.set_up("CREATE TABLE t (k text PRIMARY KEY, during int4range, one tid, many tid[])");
  s.set_up("INSERT INTO t VALUES ('a', NULL, '(0,1)', ARRAY['(0,2)'::tid, NULL])");
  s.set_up("CREATE EXTENSION pgcrypto");
  s.set_up(
      "CREATE VIEW kept AS SELECT digest(k, 'md5'), to_jsonb(k) -> 0, during && during AS b FROM "
      "t");
  s.set_up("SELECT textlen(k), to_tsvector(k) FROM t");

  const char* const later[] = {"UPDATE t SET one = ctid",
                               "UPDATE t SET many = ARRAY[ctid]",
                               "ALTER TABLE t ADD CHECK (textlen(k) > 0)",
                               "ALTER TABLE t ALTER k SET DEFAULT current_query()",
                               "CREATE VIEW v AS SELECT pg_stat_get_numscans(1)",
                               "CREATE SCHEMA inner_view CREATE VIEW v AS SELECT textlen('a')",
                               "CREATE VIEW matches AS SELECT k @@ k FROM t",
                               "ALTER TABLE t ADD words tsvector",
                               "ALTER TABLE t ADD EXCLUDE USING gist (during WITH &&)",
                               "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
                               "CREATE POLICY p ON t USING (true)",
                               "CREATE PUBLICATION p FOR TABLE t",
                               "CREATE EXTENSION citext"};
  for (const char* sql : later)
    EXPECT_THAT(s.query(sql), ::testing::HasSubstr("needs cluster version 4")) << sql;
  gate.raise(Version::kThirdRelease);
  for (const char* sql : later) s.set_up(sql);
}

}  // namespace
}  // namespace quorate::sql
