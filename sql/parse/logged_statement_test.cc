// What could go wrong: a comment, a string or padding keeps a command or its object out of the audit
// log, or a password reaches a log or pg_stat_activity.
#include "sql/parse/logged_statement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/parse/passphrase.h"

namespace quorate::sql {
namespace {

std::string audited(std::string_view sql) {
  return logged_statement(sql, LoggedComments::kDropped);
}

TEST(LoggedStatement, keeps_the_command_and_its_objects) {
  const std::string blanks(3000, ' '), letters(3000, 'x');
  for (const std::string& before :
       {std::string("/* create subscription connection = */"),
        std::string("-- alter role password\n"), "/*" + letters + "*/", blanks}) {
    EXPECT_EQ(audited(before + " DROP /* a /* b */ */ TABLE\n t"), "DROP TABLE t");
    EXPECT_THAT(logged_statement(before + " DROP TABLE t", LoggedComments::kKept),
                testing::ContainsRegex("DROP +TABLE +t$"));
  }
  for (const char* sql : {"CREATE ROLE password SUPERUSER", "DROP TABLE subscription, connection",
                          "COMMENT ON TABLE backup IS 'restore from backup'"})
    EXPECT_EQ(audited(sql), sql);
  EXPECT_EQ(audited("ALTER ROLE a PASSWORD E'\\'' SUPERUSER"),
            "ALTER ROLE a PASSWORD ******** SUPERUSER");
  EXPECT_EQ(audited("ALTER TABLE t ADD CHECK (a <> 'alter user password'), DROP b"),
            "ALTER TABLE t ADD CHECK (a <> ********), DROP b");

  std::string names, rows;
  for (int i = 0; i < 1000; ++i) names += "other, ", rows += "(1, 'one'), ";
  EXPECT_THAT(audited("DROP TABLE IF EXISTS " + names + "s.t"), testing::EndsWith("other, s.t"));
  EXPECT_THAT(audited("DROP TABLE IF EXISTS " + letters + ", t"), testing::EndsWith("x, t"));
  const std::string into = audited("WITH v AS (VALUES " + rows + "(2, '')) SELECT * INTO t FROM v");
  EXPECT_THAT(into, testing::EndsWith(" ... SELECT * INTO t FROM v"));
  EXPECT_LT(into.size(), 2100u);
}

TEST(LoggedStatement, has_no_password) {
  const std::string padding(2000, ' ');
  for (const std::string& sql : std::vector<std::string>{
           "CREATE USER a ENCRYPTED PASSWORD /* */ 'x'\n'sesame'",
           "ALTER ROLE a PASSWORD U&'sesame' UESCAPE '!'",
           "ALTER SUBSCRIPTION s CONNECTION $$password = sesame$$",
           "BACKUP INTO 'file://b' WITH (passphrase = 'sesame')",
           "BACKUP INTO 's3://key:sesame@b'",
           "ALTER ROLE a SET app.source = 'postgres://a:sesame@b'",
           "CALL subscribe('host=a password=sesame')",
           "DROP TABLE t /* ALTER ROLE a PASSWORD 'sesame' */",
           "DO $$DECLARE p text := 'sesame'; BEGIN" + padding +
               "EXECUTE format('ALTER SUBSCRIPTION s CONNECTION %L', p); END$$",
           "DO 'DECLARE p text := ''sesame''; BEGIN EXECUTE v || '' PASSWORD '' || p; END'",
           "DO E'BEGIN\\nALTER ROLE a\\nPASSWORD $x$sesame$x$; END'",
           "CREATE FUNCTION f(p text = 'sesame') RETURNS void LANGUAGE plpgsql AS $f$BEGIN" +
               padding + "EXECUTE format('ALTER ROLE a PASSWORD %L', p); END$f$",
           "WITH p AS (SELECT 'sesame' AS p) SELECT format('CREATE ROLE a PASSWORD %L', p) FROM p",
       }) {
    constexpr size_t kShown = 1023;
    const std::string start = sql.substr(0, std::min(kShown, secret_of_long_body(sql, kShown)));
    for (const std::string& shown : {audited(sql), logged_statement(sql, LoggedComments::kKept),
                                     without_password(sql), without_password(start)})
      EXPECT_THAT(shown, testing::Not(testing::HasSubstr("sesame")));
  }
  EXPECT_EQ(without_password("ALTR ROLE a password 'sesame"), "ALTR ROLE a PASSWORD ********");
  for (const char* sql : {"SELECT data->>'password' FROM account WHERE note = 'wrong password'",
                          "DO $$BEGIN RAISE NOTICE 'hello'; END$$"}) {
    EXPECT_EQ(without_password(sql), sql);
    EXPECT_EQ(logged_statement(sql, LoggedComments::kKept), sql);
  }
}

}  // namespace
}  // namespace quorate::sql
