// Our statements must be found wherever PostgreSQL's would be, and be refused at the right place.
#include "sql/parse/own_statements.h"

#include <gtest/gtest.h>

#include "sql/parse/parse.h"

namespace quorate::sql {
namespace {

// The tag of each statement, with the relation of a SPLIT AT; or the error and its position.
std::string own_outline(std::string_view sql) {
  const auto list = parse(sql);
  if (!list.ok())
    return list.status().message() + " @" + std::to_string(list.status().fields().position);
  std::string out;
  for (const ParsedStatement& s : *list) {
    out += s.tag();
    if (const auto* split = s.own() ? std::get_if<SplitAtSyntax>(&s.own()->syntax) : nullptr)
      out += " " + split->relation.schema + "." + split->relation.name;
    out += ";";
  }
  return out;
}

TEST(OwnStatements, split_at_is_read_whatever_stands_around_its_words) {
  EXPECT_EQ(own_outline(" alter table \"A b\".T  split AT values (1, 'x'), ((2), 'y');"),
            "ALTER TABLE A b.t;");
  EXPECT_EQ(own_outline("/* why */ ALTER  INDEX -- which\n s . i SPLIT/**/AT VALUES(1)"),
            "ALTER INDEX s.i;");
  EXPECT_EQ(own_outline("ALTER TABLE split SPLIT AT VALUES (1); ALTER TABLE data.select SPLIT AT "
                        "VALUES (';'); ALTER TABLE U&\"\\0061\" SPLIT AT VALUES (1)"),
            "ALTER TABLE .split;ALTER TABLE data.select;ALTER TABLE .a;");
}

TEST(OwnStatements, only_unsplit_takes_all) {
  EXPECT_EQ(own_outline("ALTER TABLE t UNSPLIT ALL; ALTER INDEX unsplit UNSPLIT AT VALUES (1)"),
            "ALTER TABLE .t;ALTER INDEX .unsplit;");
  EXPECT_EQ(own_outline("ALTER TABLE t SPLIT ALL"), "syntax error at or near \"ALL\" @21");
}

TEST(OwnStatements, stand_beside_others) {
  const auto list =
      parse("BEGIN AS OF SYSTEM TIME '-1s'; ALTER TABLE t SPLIT AT VALUES (1);; VALUES (2)");
  ASSERT_TRUE(list.ok());
  ASSERT_EQ(list->size(), 3u);
  EXPECT_EQ((*list)[0].as_of(), "-1s");
  EXPECT_EQ((*list)[1].text(), "ALTER TABLE t SPLIT AT VALUES (1)");
  EXPECT_FALSE((*list)[1].is_query());
  EXPECT_TRUE((*list)[2].is_query());
}

TEST(OwnStatements, the_first_error_is_told_with_its_position) {
  const auto near = [](const char* word, int at) {
    return "syntax error at or near \"" + std::string(word) + "\" @" + std::to_string(at);
  };
  EXPECT_EQ(own_outline("ALTER TABLE t SPLIT here"), near("here", 21));
  EXPECT_EQ(own_outline("ALTER TABLE t SPLIT AT; SELECT"), near(";", 23));
  EXPECT_EQ(own_outline("ALTER TABLE t SPLIT AT VALUES (1"), "syntax error at end of input @33");
  EXPECT_EQ(own_outline("ALTER TABLE t SPLIT AT VALUES (1) LIMIT 1"), near("LIMIT", 35));
  EXPECT_EQ(own_outline("ALTER TABLE \"éé\" SPLIT AT VALUES (1,,)"), near(",", 37));
  EXPECT_EQ(own_outline("ALTER TABLE select SPLIT AT VALUES (1)"), near("select", 13));
  EXPECT_EQ(own_outline("SELEC 1; ALTER TABLE t SPLIT here"), near("SELEC", 1));
  EXPECT_EQ(own_outline("ALTER TABLE t SPLIT AT VALUES (1); SELEC"), near("SELEC", 36));
  EXPECT_EQ(own_outline("ALTER VIEW v SPLIT AT VALUES (1)"), near("SPLIT", 14));
}

TEST(OwnStatements, a_job_is_named_by_its_number) {
  EXPECT_EQ(own_outline("pause job 1; RESUME /**/ JOB 18446744073709551615;Cancel Job 3"),
            "PAUSE JOB;RESUME JOB;CANCEL JOB;");
  EXPECT_EQ(own_outline("PAUSE JOB 1.5"), "syntax error at or near \"1.5\" @11");
  EXPECT_EQ(own_outline("CANCEL JOB 18446744073709551616"),
            "syntax error at or near \"18446744073709551616\" @12");
  EXPECT_EQ(own_outline("RESUME 1"), "syntax error at or near \"1\" @8");
}

TEST(OwnStatements, backup_statements_take_every_kind_of_string) {
  const auto list = parse(
      "backup INTO $$u;$$ WITH (Full = false, detached true, passphrase E'a\\'b', rate 7, "
      "retention "
      "= U&'\\0061'); RESTORE CLUSTER FROM 'it''s' AS OF SYSTEM TIME '-1h'; SELECT AS OF SYSTEM "
      "TIME '-1s'");
  ASSERT_TRUE(list.ok()) << list.status().to_string();
  const auto& backup = std::get<BackupStatement>((*list)[0].own()->syntax);
  EXPECT_EQ(*backup.url + *backup.passphrase + *backup.rate + *backup.retention, "u;a'b7a");
  EXPECT_TRUE(backup.detached && !backup.full);
  const auto& restore = std::get<BackupStatement>((*list)[1].own()->syntax);
  EXPECT_EQ(*restore.url + *restore.as_of, "it's-1h");
  EXPECT_EQ((*list)[1].as_of(), "");
  EXPECT_EQ((*list)[2].as_of(), "-1s");
  EXPECT_EQ(own_outline("SHOW BACKUPS; SHOW BACKUPS IN 'u'; CHECK BACKUP 'u'"),
            "SHOW;SHOW;CHECK BACKUP;");
}

TEST(OwnStatements, backup_statements_read_names_as_the_grammar_does) {
  const auto list = parse(
      "RESTORE TABLE A, d.\"S\".b FROM 'u' INTO SCHEMA Schema AS OF SYSTEM TIME 't';"
      "DETACH BACKUP If; DETACH BACKUP IF EXISTS \"Old\" CASCADE");
  ASSERT_TRUE(list.ok()) << list.status().to_string();
  const auto at = [&](size_t i) { return std::get<BackupStatement>(list->at(i).own()->syntax); };
  const std::vector<QualifiedName> t = at(0).tables;
  ASSERT_EQ(t.size(), 2u);
  EXPECT_EQ(t[0].name + t[1].database + t[1].schema + t[1].name, "adSb");
  EXPECT_EQ(at(0).as_of, "t");
  EXPECT_EQ(at(0).name + at(1).name + at(2).name, "schemaifOld");
  EXPECT_TRUE(!at(1).if_exists && !at(1).cascade && at(2).if_exists && at(2).cascade);
  std::string many = "RESTORE TABLE t";
  for (int i = 1; i < 1000; ++i) many += ",t";
  EXPECT_TRUE(parse(many + " FROM 'u'").ok());
  EXPECT_EQ(parse(many + ",t FROM 'u'").status().sqlstate(), sqlstate::kProgramLimitExceeded);
}

TEST(OwnStatements, no_part_of_a_backup_statement_is_ignored) {
  const std::pair<const char*, const char*> cases[] = {
      {"BACKUP", "syntax error at end of input @7"},
      {"BACKUP INTO 'u' WITH ()", "syntax error at or near \")\" @23"},
      {"BACKUP INTO 'u' WITH (full =)", "syntax error at or near \")\" @29"},
      {"BACKUP INTO 'u' 'v'", "syntax error @17"},
      {"BACKUP INTO ''", "a URL must have 1 to 1024 bytes @13"},
      {"BACKUP INTO 'u' WITH (full, FULL)", "conflicting or redundant options @29"},
      {"CHECK BACKUP 'u' WITH (full)", "option \"full\" not recognized @24"},
      {"SHOW BACKUPS IN 'u' WITH (detached)", "option \"detached\" not recognized @27"},
      {"RESTORE AS OF SYSTEM TIME '-1s' CLUSTER FROM 'u'", "syntax error at or near \"AS\" @9"},
      {"BACKUP INTO $1", "a parameter in a backup statement is not supported yet @13"},
      {"CHECK BACKUP 'u' WITH (period '5s')", "option \"period\" not recognized @24"},
      {"BACKUP INTO 'u' AS OF SYSTEM TIME '-1s'",
       "AS OF SYSTEM TIME in BACKUP is not supported yet @0"},
      {"RESTORE CLUSTER FROM 'u' INTO d", "syntax error at or near \"INTO\" @26"},
      {"RESTORE DATABASE a.b FROM 'u'", "syntax error at or near \".\" @19"},
      {"RESTORE DATABASE a, b FROM 'u'", "syntax error at or near \",\" @19"},
      {"RESTORE DATABASE d FROM 'u' INTO SCHEMA s", "syntax error at or near \"s\" @41"},
      {"RESTORE DATABASE d FROM 'u' WITH (database 'e')", "option \"database\" not recognized @35"},
      {"RESTORE TABLE t, FROM 'u'", "syntax error at or near \"FROM\" @18"},
      {"RESTORE TABLE t FROM 'u' INTO s", "syntax error at or near \"s\" @31"},
      {"ATTACH BACKUP 'u' AS OF SYSTEM TIME '-1h'", "syntax error at end of input @42"},
      {"ATTACH BACKUP 'u' AS OF SYSTEM TIME '-1h' AS a AS OF SYSTEM TIME '-2h'",
       "syntax error at or near \"AS\" @48"},
      {"ATTACH BACKUP 'u' AS a WITH (detached)", "option \"detached\" not recognized @30"},
      {"DETACH BACKUP a RESTRICT CASCADE", "syntax error at or near \"CASCADE\" @26"}};
  for (const auto& [sql, error] : cases) EXPECT_EQ(own_outline(sql), error);
}

TEST(OwnStatements, a_stand_in_is_never_part_of_another_statement) {
  EXPECT_FALSE(parse("CREATE PROCEDURE p() BEGIN ATOMIC SELECT 1; ALTER TABLE t SPLIT AT VALUES "
                     "(1); END")
                   .ok());
}

}  // namespace
}  // namespace quorate::sql
