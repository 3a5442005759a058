#include "sql/parse/own_statements.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/work_meter.h"
#include "sql/parse/backup_statements.h"
#include "sql/parse/token_reader.h"

namespace quorate::sql {
namespace {

// --- parts of statements ---

// What stands between the parentheses is left to the grammar.
Status skip_parenthesized(TokenReader& in) {
  if (!in.take(PG_QUERY__TOKEN__ASCII_40)) return in.unexpected();
  for (size_t depth = 1; depth > 0; in.skip()) {
    if (in.at_end()) return in.unexpected();
    depth += in.is(PG_QUERY__TOKEN__ASCII_40);
    depth -= in.is(PG_QUERY__TOKEN__ASCII_41);
  }
  return Status();
}

// --- statements ---

struct OwnReading {
  OwnStatement::Syntax syntax;
  std::string_view tag;
  // From here on the statement is a query, and its own stand-in. Empty: that is a bare SELECT.
  std::optional<size_t> query;
};

bool begins_split_at(TokenReader in) {
  return in.take_word("alter") && (in.take_word("table") || in.take_word("index")) &&
         skip_qualified_name(in) && (in.take_word("split") || in.take_word("unsplit"));
}

Result<OwnReading> read_split_at(TokenReader& in) {
  SplitAtSyntax out;
  in.skip();
  out.of_index = in.is(PG_QUERY__TOKEN__INDEX);
  in.skip();
  ASSIGN_OR_RETURN(out.relation, read_qualified_name(in));
  const std::string_view tag = out.of_index ? "ALTER INDEX" : "ALTER TABLE";
  out.unsplit = in.take_word("unsplit");
  if (out.unsplit && in.take_word("all")) return OwnReading{std::move(out), tag, std::nullopt};
  if ((!out.unsplit && !in.take_word("split")) || !in.take_word("at")) return in.unexpected();
  const size_t values = in.position();
  if (!in.take_word("values")) return in.unexpected();
  do {
    RETURN_IF_ERROR(skip_parenthesized(in));
  } while (in.take(PG_QUERY__TOKEN__ASCII_44));
  return OwnReading{std::move(out), tag, values};
}

bool begins_job_statement(TokenReader in) {
  return in.take_word("pause") || in.take_word("resume") || in.take_word("cancel");
}

Result<OwnReading> read_job_statement(TokenReader& in) {
  using enum JobStatement::Verb;
  constexpr std::string_view kTags[] = {"PAUSE JOB", "RESUME JOB", "CANCEL JOB"};
  JobStatement out;
  out.verb = in.take_word("pause") ? kPause : in.take_word("resume") ? kResume : kCancel;
  if (out.verb == kCancel) in.skip();
  if (!in.take_word("job") || !in.take_number(&out.id)) return in.unexpected();
  return OwnReading{out, kTags[static_cast<size_t>(out.verb)], std::nullopt};
}

Result<OwnReading> read_backup(TokenReader& in) {
  ASSIGN_OR_RETURN(const BackupStatement out, read_backup_statement(in));
  return OwnReading{out, out.tag(), std::nullopt};
}

bool begins_refresh_sequences(TokenReader in) {
  return in.take_words({"alter", "subscription"}) && in.take_identifier() &&
         in.take_words({"refresh", "sequences"});
}

Result<OwnReading> read_refresh_sequences(TokenReader& in) {
  in.take_words({"alter", "subscription"});
  ASSIGN_OR_RETURN(const QualifiedName subscription, read_qualified_name(in));
  in.take_words({"refresh", "sequences"});
  return OwnReading{RefreshSequencesSyntax{subscription.name}, "ALTER SUBSCRIPTION", std::nullopt};
}

struct OwnRule {
  // True only of what can't be a statement of PostgreSQL.
  bool (*begins)(TokenReader);
  Result<OwnReading> (*read)(TokenReader&);
};

constexpr OwnRule kOwnRules[] = {
    {begins_split_at, read_split_at},
    {begins_job_statement, read_job_statement},
    {begins_backup_statement, read_backup},
    {begins_refresh_sequences, read_refresh_sequences},
};

// Adds the statement if it is ours.
Status read_own_statement(TokenReader in, OwnStatements* out) {
  const auto* rule =
      std::ranges::find_if(kOwnRules, [&](const OwnRule& r) { return r.begins(in); });
  if (rule == std::end(kOwnRules)) return Status();
  const size_t begin = in.position();
  ASSIGN_OR_RETURN(OwnReading read, rule->read(in));
  if (!in.at_end()) return in.unexpected();
  const size_t end = in.last_end();
  std::string stand_in = read.query ? "" : "SELECT";
  const size_t size = read.query.value_or(end) - begin;
  CHECK(stand_in.size() <= size);
  stand_in.resize(size, ' ');
  out->stand_ins.replace(begin, size, stand_in);
  out->list.push_back({std::move(read.syntax), read.tag, begin, end});
  return Status();
}

}  // namespace

OwnStatements parse_own_statements(std::string_view sql) {
  OwnStatements out;
  out.stand_ins = sql;
  const std::vector<ScannedToken> tokens = scan_tokens(sql);
  for (std::span<const ScannedToken> rest = tokens; !rest.empty() && out.error.ok();) {
    const auto semicolon =
        std::ranges::find(rest, static_cast<int>(PG_QUERY__TOKEN__ASCII_59), &ScannedToken::kind);
    const size_t size = std::min(rest.size(), static_cast<size_t>(semicolon - rest.begin()) + 1);
    count_work(kItemWork * size);
    out.error = read_own_statement(TokenReader(sql, rest.first(size)), &out);
    if (!out.error.ok()) out.stand_ins.resize(rest.front().start);
    rest = rest.subspan(size);
  }
  return out;
}

}  // namespace quorate::sql
