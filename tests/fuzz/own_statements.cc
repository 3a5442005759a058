// Texts through the parser of the statements that PostgreSQL does not have. What could go wrong: a
// stand-in moves or changes what stands around it, hides a statement that PostgreSQL's grammar
// takes, or reaches the analyzer as a query; an error lies outside of the text; a passphrase is shown.
#include "sql/parse/own_statements.h"

#include "sql/parse/grammar.h"
#include "sql/parse/parse.h"
#include "sql/parse/passphrase.h"
#include "tests/fuzz/fuzz_target.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

void check_stand_ins(std::string_view text, const OwnStatements& own) {
  CHECK(own.error.ok() ? own.stand_ins.size() == text.size() : own.stand_ins.size() < text.size());
  std::string restored = own.stand_ins;
  size_t end = 0;
  for (const OwnStatement& s : own.list) {
    CHECK(end <= s.begin && s.begin < s.end && s.end <= restored.size() && !s.tag.empty());
    restored.replace(s.begin, s.end - s.begin, text.substr(s.begin, s.end - s.begin));
    end = s.end;
  }
  CHECK(text.starts_with(restored));
}

}  // namespace

FUZZ_TARGET(own_statements) {
  // The session refuses other texts before they get here.
  if (!check_utf8(input).ok()) return;
  const OwnStatements own = parse_own_statements(input);
  check_stand_ins(input, own);
  const std::string shown = without_passphrase(std::string(input));
  CHECK(check_utf8(shown).ok());
  for (const OwnStatement& s : parse_own_statements(shown).list) {
    const auto* backup = std::get_if<BackupStatement>(&s.syntax);
    CHECK(backup == nullptr || !backup->passphrase);
  }
  if (own.list.empty() && own.error.ok()) return;
  std::pmr::monotonic_buffer_resource memory;
  CHECK(!run_grammar(std::string(input), &memory).ok());
  const auto statements = parse(input);
  if (!statements.ok()) {
    const Status& error = statements.status();
    CHECK_MSG(error.sqlstate() != sqlstate::kInternalError, error.to_string());
    CHECK(error.fields().position <= error_position(input, static_cast<int32_t>(input.size())));
    CHECK(check_utf8(error.message()).ok());
    return;
  }
  size_t ours = 0;
  for (const ParsedStatement& s : *statements) {
    if (s.own() == nullptr) continue;
    ++ours;
    CHECK(!s.is_query() && s.begin() <= s.own()->begin);
    CHECK(s.own()->end <= s.begin() + s.text().size());
  }
  CHECK(ours >= own.list.size());
}

FUZZ_SEEDS(own_statements) {
  return {
      "ALTER TABLE t SPLIT AT VALUES (1, 'x'), ((2), ';')",
      "/* c */ alter  index \"é\".U&\"\\0061\" split at values(1); SELECT 1 AS OF SYSTEM TIME "
      "'-1s'",
      "BACKUP INTO 's3://b/é' WITH (full, detached = false, retention '1 day', rate = 5)",
      "RESTORE CLUSTER FROM $$u$$ AS OF SYSTEM TIME E'-1h' WITH (passphrase = U&'\\0061')",
      "SHOW BACKUPS; SHOW BACKUPS IN 'u'; CHECK BACKUP 'u' WITH (passphrase 'p'); DETACH BACKUP b",
      "BACKUP INTO 'u' WITH (continuous, period = '1s'); BAKUP INTO 's3://b' WITH (pasphrase 'p')",
      "RESTORE DATABASE \"é\" FROM 'u' AS OF SYSTEM TIME '-1h' INTO d WITH (passphrase 'p')",
      "RESTORE TABLE a, b.c, d.e.U&\"f\" FROM 'u' INTO SCHEMA s AS OF SYSTEM TIME '-1h'",
      "RESTORE ROWS OF ONLY a, b.c FROM 'u' AS OF SYSTEM TIME '-1h' WITH (passphrase 'p')",
      "ATTACH BACKUP 'u' AS OF SYSTEM TIME '-1h' AS old WITH (database 'd', passphrase 'p')",
      "DETACH BACKUP IF EXISTS old CASCADE; COPY (TABLE t AS OF SYSTEM TIME '-1s') TO STDOUT",
      "PAUSE JOB 1; resume job 4294967296;CANCEL JOB -1",
      "ALTER TABLE t UNSPLIT ALL; ALTER INDEX i UNSPLIT AT VALUES (1), (2)",
      "BEGIN; ALTER TABLE a.b.c SPLIT AT VALUES (1);; ALTER TABLE t SPLIT AT VALUES (",
      "CREATE PROCEDURE p() BEGIN ATOMIC SELECT; ALTER TABLE t SPLIT AT VALUES (1); END",
  };
}

}  // namespace quorate::sql
