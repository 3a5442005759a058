#include "sql/parse/backup_statements.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <set>

#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

constexpr size_t kBackupStringBytesMax = 1024;
constexpr size_t kRestoredTablesMax = 1000;

// By BackupStatement::Verb.
constexpr std::string_view kBackupForms[] = {
    "BACKUP INTO 'url' [WITH (full, continuous, period = '5s', detached, retention = '14 days', "
    "rate = '50MB', new_folder, passphrase = '...')]",
    "SHOW BACKUPS [IN 'url' [WITH (passphrase = '...')]]",
    "CHECK BACKUP 'url' [WITH (detached, passphrase = '...')]",
    "RESTORE {CLUSTER | DATABASE name | TABLE name, ...} FROM 'url' [AS OF SYSTEM TIME 'time'] "
    "[INTO database | INTO SCHEMA schema] [WITH (detached, passphrase = '...')]",
    "ATTACH BACKUP 'url' [AS OF SYSTEM TIME 'time'] AS name [WITH (database = 'name', passphrase = "
    "'...')]",
    "DETACH BACKUP [IF EXISTS] name [CASCADE | RESTRICT]",
    "RESTORE ROWS OF [ONLY] table, ... {AS OF SYSTEM TIME 'time' | FROM SCHEMA schema | FROM 'url' "
    "[AS OF SYSTEM TIME 'time'] [WITH (database = 'name', passphrase = '...')]}"};

// The grammar knows the quotes and escapes.
Status read_backup_string(TokenReader& in, std::string_view what, std::optional<std::string>* out) {
  constexpr std::string_view kPrefix = "SELECT ";
  const size_t begin = in.position();
  if (in.is(PG_QUERY__TOKEN__PARAM))
    return in.placed(unimplemented("a parameter in a backup statement"), begin, 0);
  if (!in.take(PG_QUERY__TOKEN__SCONST) && !in.take(PG_QUERY__TOKEN__USCONST))
    return in.unexpected();
  const Result<ParsedStatement> parsed =
      parse_one(std::string(kPrefix).append(in.text_since(begin)), nullptr);
  if (!parsed.ok()) return in.placed(parsed.status(), begin, kPrefix.size());
  const PgQuery__Node& constant = *parsed->node()->select_stmt->target_list[0]->res_target->val;
  const char* value = constant.a_const->sval->sval;
  const size_t size = out->emplace(value != nullptr ? value : "").size();
  if (size > 0 && size <= kBackupStringBytesMax) return Status();
  return in.placed(invalid_argument(std::string(what) + " must have 1 to " +
                                    std::to_string(kBackupStringBytesMax) + " bytes"),
                   begin, 0);
}

Status read_backup_flag(TokenReader& in, bool needs_value, bool* out) {
  *out = !in.take_word("false");
  return !*out || in.take_word("true") || !needs_value ? Status() : in.unexpected();
}

Status read_plain_name(TokenReader& in, std::string* out) {
  if (TokenReader ahead = in; ahead.take_identifier() && ahead.is(PG_QUERY__TOKEN__ASCII_46))
    return ahead.unexpected();
  ASSIGN_OR_RETURN(QualifiedName name, read_qualified_name(in));
  *out = std::move(name.name);
  return Status();
}

// name [[=] value]
Status read_backup_option(TokenReader& in, std::set<std::string>* seen, BackupStatement* out) {
  using enum BackupStatement::Verb;
  const size_t begin = in.position();
  if (!in.take_identifier()) return in.unexpected();
  const std::string name = ascii_lower(in.text_since(begin));
  if (!seen->insert(name).second)
    return in.placed(parse_error("conflicting or redundant options", 0), begin, 0);
  const bool equals = in.take(PG_QUERY__TOKEN__ASCII_61);
  if (name == "passphrase") return read_backup_string(in, name, &out->passphrase);
  const bool reads_in_place = out->verb == kAttach || out->verb == kRestoreRows;
  if (name == "database" && reads_in_place) return read_backup_string(in, name, &out->database);
  if (name == "detached" && out->verb != kShow && !reads_in_place)
    return read_backup_flag(in, equals, &out->detached);
  if (out->verb == kBackup) {
    if (name == "full") return read_backup_flag(in, equals, &out->full);
    if (name == "retention") return read_backup_string(in, name, &out->retention);
    if (uint64_t bytes = 0; name == "rate" && in.take_number(&bytes)) {
      out->rate = std::to_string(bytes);
      return Status();
    }
    if (name == "rate") return read_backup_string(in, name, &out->rate);
    if (name == "continuous") return read_backup_flag(in, equals, &out->continuous);
    if (name == "new_folder") return read_backup_flag(in, equals, &out->new_folder);
    if (name == "period") return read_backup_string(in, name, &out->period);
  }
  return in.placed(parse_error("option \"" + name + "\" not recognized", 0), begin, 0);
}

Status read_restored_tables(TokenReader& in, BackupStatement* out) {
  const bool of_rows = out->verb == BackupStatement::Verb::kRestoreRows;
  do {
    if (out->tables.size() == kRestoredTablesMax)
      return invalid_argument(std::string(of_rows ? "RESTORE ROWS" : "RESTORE TABLE") +
                                  " can name at most " + std::to_string(kRestoredTablesMax) +
                                  " tables",
                              sqlstate::kProgramLimitExceeded);
    const bool only = of_rows && in.take_word("only");
    ASSIGN_OR_RETURN(out->tables.emplace_back(), read_qualified_name(in));
    out->tables.back().only = only;
  } while (in.take(PG_QUERY__TOKEN__ASCII_44));
  return Status();
}

Status read_restored_objects(TokenReader& in, BackupStatement* out) {
  if (in.take_word("cluster")) return Status();
  if (in.take_word("database")) return read_plain_name(in, &out->database.emplace());
  return in.take_word("table") ? read_restored_tables(in, out) : in.unexpected();
}

// Up to the URL.
Status read_backup_verb(TokenReader& in, BackupStatement* out) {
  using enum BackupStatement::Verb;
  if (in.take_words({"show", "backups", "in"})) {
    out->verb = kShow;
  } else if (in.take_words({"check", "backup"})) {
    out->verb = kCheck;
  } else if (in.take_words({"attach", "backup"})) {
    out->verb = kAttach;
  } else if (in.take_word("restore")) {
    out->verb = kRestore;
    RETURN_IF_ERROR(read_restored_objects(in, out));
    if (!in.take_word("from")) return in.unexpected();
  } else if (!in.take_words({"backup", "into"})) {
    return in.unexpected();
  }
  return Status();
}

Status read_backup_time(TokenReader& in, BackupStatement* out) {
  using enum BackupStatement::Verb;
  if (out->as_of || !TokenReader(in).take_words({"as", "of"})) return Status();
  if (!in.take_words({"as", "of", "system", "time"})) return in.unexpected();
  if (out->verb != kRestore && out->verb != kAttach && out->verb != kRestoreRows)
    return unimplemented("AS OF SYSTEM TIME in " + std::string(out->tag()));
  return read_backup_string(in, "a time", &out->as_of);
}

// AS name, INTO name or INTO SCHEMA name, for the statements that have one.
Status read_backup_target(TokenReader& in, BackupStatement* out) {
  if (out->verb == BackupStatement::Verb::kAttach)
    return in.take_word("as") ? read_plain_name(in, &out->name) : in.unexpected();
  if ((!out->database && out->tables.empty()) || !in.take_word("into")) return Status();
  if (!out->tables.empty() && !in.take_word("schema")) return in.unexpected();
  return read_plain_name(in, &out->name);
}

Status read_detach_clauses(TokenReader& in, BackupStatement* out) {
  out->verb = BackupStatement::Verb::kDetach;
  // IF alone is a name.
  out->if_exists = TokenReader(in).take_words({"if", "exists"}) && in.take_words({"if", "exists"});
  RETURN_IF_ERROR(read_plain_name(in, &out->name));
  out->cascade = !in.take_word("restrict") && in.take_word("cascade");
  return in.at_end() ? Status() : in.unexpected();
}

// To the end of the statement.
Status read_backup_options(TokenReader& in, BackupStatement* out) {
  if (in.take_word("with")) {
    if (!in.take(PG_QUERY__TOKEN__ASCII_40)) return in.unexpected();
    std::set<std::string> seen;
    do {
      RETURN_IF_ERROR(read_backup_option(in, &seen, out));
    } while (in.take(PG_QUERY__TOKEN__ASCII_44));
    if (!in.take(PG_QUERY__TOKEN__ASCII_41)) return in.unexpected();
  }
  return in.at_end() ? Status() : in.unexpected();
}

// Behind RESTORE ROWS.
Status read_rows_clauses(TokenReader& in, BackupStatement* out) {
  out->verb = BackupStatement::Verb::kRestoreRows;
  if (!in.take_word("of")) return in.unexpected();
  RETURN_IF_ERROR(read_restored_tables(in, out));
  if (!in.take_word("from")) {
    RETURN_IF_ERROR(read_backup_time(in, out));
    return out->as_of && in.at_end() ? Status() : in.unexpected();
  }
  if (in.take_word("schema")) {
    RETURN_IF_ERROR(read_plain_name(in, &out->name));
    return in.at_end() ? Status() : in.unexpected();
  }
  RETURN_IF_ERROR(read_backup_string(in, "a URL", &out->url));
  RETURN_IF_ERROR(read_backup_time(in, out));
  return read_backup_options(in, out);
}

Status read_backup_clauses(TokenReader& in, BackupStatement* out) {
  if (in.take_words({"detach", "backup"})) return read_detach_clauses(in, out);
  if (TokenReader(in).take_words({"restore", "rows"}) && in.take_words({"restore", "rows"}))
    return read_rows_clauses(in, out);
  RETURN_IF_ERROR(read_backup_verb(in, out));
  RETURN_IF_ERROR(read_backup_string(in, "a URL", &out->url));
  // The time may stand on either side of the target.
  RETURN_IF_ERROR(read_backup_time(in, out));
  RETURN_IF_ERROR(read_backup_target(in, out));
  RETURN_IF_ERROR(read_backup_time(in, out));
  return read_backup_options(in, out);
}

}  // namespace

std::string_view BackupStatement::tag() const {
  constexpr std::string_view kTags[] = {"BACKUP",        "SHOW",          "CHECK BACKUP", "RESTORE",
                                        "ATTACH BACKUP", "DETACH BACKUP", "RESTORE ROWS"};
  return kTags[static_cast<size_t>(verb)];
}

bool begins_backup_statement(TokenReader in) {
  if (in.take_word("show")) return in.take_words({"backups", "in"});
  if (in.take_word("check") || in.take_word("attach") || in.take_word("detach"))
    return in.take_word("backup");
  return in.take_word("backup") || in.take_word("restore");
}

Result<BackupStatement> read_backup_statement(TokenReader& in) {
  BackupStatement out;
  Status read = read_backup_clauses(in, &out);
  if (read.ok()) return out;
  if (read.sqlstate() != sqlstate::kSyntaxError) return read;
  return std::move(read).with_hint("Write " +
                                   std::string(kBackupForms[static_cast<size_t>(out.verb)]) + ".");
}

}  // namespace quorate::sql
