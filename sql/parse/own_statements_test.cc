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

TEST(OwnStatements, a_stand_in_is_never_part_of_another_statement) {
  EXPECT_FALSE(parse("CREATE PROCEDURE p() BEGIN ATOMIC SELECT 1; ALTER TABLE t SPLIT AT VALUES "
                     "(1); END")
                   .ok());
}

}  // namespace
}  // namespace quorate::sql
