#include "server/assess/schema_trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstring>

#include "server/assess/report_text.h"
#include "sql/catalog/name_list.h"
#include "sql/parse/parse.h"
#include "sql/parse/tokens.h"
#include "values/functions/text/quote.h"

namespace quorate::server {
namespace {

constexpr size_t kTitleMax = 120;
constexpr size_t kShapesMax = 10'000, kShapeBytesMax = 4096;

constexpr std::string_view kOnlyPrepared =
    "These were prepared and not run, so what their values and calls do is not known.";
constexpr std::string_view kOnlyCalls =
    "These were not run. Only the calls in a body between dollar signs were checked.";
constexpr std::string_view kRowsNotRead = "The rows of these were not read.";
constexpr std::string_view kOnRefusedObject = "These concern objects that are refused or blocked.";
constexpr std::string_view kNotConclusive =
    "These cannot be judged alone: they need a block, a value or an object that is not here.";

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// Rows, large objects, blocks and the source's logins are no part of the schema, and leave no trace on
// the scratch node. Whatever else a statement begins with, it is run.
bool belongs_to_schema(const DumpStatement& s) {
  if (s.words.empty()) return false;
  const std::string& verb = s.words[0];
  if (is_among(verb, {"insert",     "update",  "delete",    "merge",    "copy",     "truncate",
                      "with",       "values",  "table",     "call",     "explain",  "show",
                      "refresh",    "analyze", "analyse",   "vacuum",   "reindex",  "cluster",
                      "checkpoint", "lock",    "listen",    "unlisten", "notify",   "discard",
                      "begin",      "start",   "commit",    "end",      "rollback", "abort",
                      "savepoint",  "release", "declare",   "fetch",    "move",     "close",
                      "prepare",    "execute", "deallocate"}))
    return false;
  if (verb == "select")
    return s.text.find("set_config(") != std::string::npos ||
           ::strcasestr(s.text.c_str(), "into") != nullptr;
  if (s.words.size() < 2) return true;
  if (is_among(verb, {"alter", "comment", "grant", "revoke", "security"}) &&
      s.text.substr(0, s.text.find_first_of("('$\"")).find(" LARGE OBJECT ") != std::string::npos)
    return false;
  if (verb == "set") return !s.words[1].ends_with("_timeout");
  if (is_among(verb, {"create", "alter", "drop"}) &&
      is_among(s.words[1], {"role", "user", "group", "system"}))
    return s.words.size() > 2 && s.words[2] == "mapping";
  return true;
}

bool is_query(const DumpStatement& s) {
  return is_among(s.words[0], {"select", "insert", "update", "delete", "merge", "with", "values",
                               "table", "call"});
}

bool alters_system(const DumpStatement& s) {
  return s.words[0] == "alter" && s.words.size() > 1 && s.words[1] == "system";
}

// The statement without its strings and numbers, so that a dump's million INSERTs need one trial.
std::string shape_of(std::string_view text) {
  std::string shape;
  for (const sql::ScannedToken& token : sql::scan_tokens(text)) {
    const std::string_view word = text.substr(token.start, token.end - token.start);
    const bool is_number = std::isdigit(static_cast<unsigned char>(word[0])) != 0;
    shape.append(is_number ? "0" : word.ends_with('\'') ? "''" : word).append(" ");
  }
  return shape;
}

// A statement that is not run must still be read: after a missing semicolon it holds the next one.
Status check_syntax(const std::string& text) {
  const Status error = sql::parse(text).status();
  return error.sqlstate() == sqlstate::kSyntaxError ? error : Status();
}

// One entry of the report. Its text may come from the source.
void print_entry(std::string_view verdict, std::string_view object, std::string_view what) {
  fmt::print("{:<9}{}\n         {}\n", verdict, printable(object), printable(what));
}

// The value as SET takes it.
std::string setting_in_sql(const std::string& name, const std::string& value) {
  const auto names = sql::is_name_list_setting(name) ? sql::split_identifiers(value) : std::nullopt;
  if (!names || names->empty()) return printable_sql(value, '\'');
  std::string out;
  for (const std::string& one : *names) out += (out.empty() ? "" : ", ") + printable_sql(one, '\'');
  return out;
}

// The words that name the object. It ends before a string, which may be a password.
std::string title_of(std::string_view text) {
  std::string title;
  for (const char c : text.substr(0, text.find_first_of("(;'$"))) {
    const bool blank = std::isspace(static_cast<unsigned char>(c)) != 0;
    if (blank && title.size() > kTitleMax) break;
    if (!blank || !title.ends_with(' ')) title += blank ? ' ' : c;
  }
  title.resize(
      std::min({title.find(" AS "), title.find(" as "), title.find(" WITH "), title.size()}));
  if (title.ends_with(' ')) title.pop_back();
  return title;
}

// The start of a query, on one line.
std::string excerpt_of(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool blank = std::isspace(static_cast<unsigned char>(c)) != 0;
    if (blank && out.size() > kTitleMax) return out + " ...";
    if (!blank || !out.ends_with(' ')) out += blank ? ' ' : c;
  }
  return out.substr(0, out.find_last_not_of(" ;") + 1);
}

// `t` for `relation "s.t" does not exist` and for `function s.t(integer) does not exist`.
std::string missing_name(std::string_view message) {
  if (message.find(" does not exist") == std::string_view::npos) return "";
  message =
      message.substr(0, std::min(message.find(" does not exist"), message.find_first_of("([")));
  const bool quoted = message.ends_with('"');
  message.remove_suffix(quoted);
  return std::string(message.substr(message.find_last_of(quoted ? "\"." : " .") + 1));
}

std::string name_of_token(std::string_view sql, const sql::ScannedToken& token) {
  std::string name(sql.substr(token.start, token.end - token.start));
  if (std::erase(name, '"') == 0)
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return name;
}

// Whether CREATE DATABASE asks for the order of a language, and not from ICU.
bool names_a_language(std::string_view text) {
  std::string option;
  bool found = false;
  for (const sql::ScannedToken& token : sql::scan_tokens(text)) {
    if (token.kind == '=') continue;
    const std::string word = name_of_token(text, token);
    if (option == "locale_provider" && is_among(word, {"icu", "'icu'"})) return false;
    found |= is_among(option, {"locale", "lc_collate"}) && !is_among(word, {"'c'", "'posix'"}) &&
             !word.starts_with("'c.");
    option = word;
  }
  return found;
}

Status status_of(const PqResult& result) {
  const auto field = [&result](int code) {
    const char* text = PQresultErrorField(result.get(), code);
    return std::string(text != nullptr ? text : "");
  };
  if (PQresultStatus(result.get()) != PGRES_FATAL_ERROR) return {};
  const bool refused = field(PG_DIAG_SQLSTATE) == "0A000";
  return invalid_argument(field(PG_DIAG_MESSAGE_PRIMARY),
                          refused ? sqlstate::kFeatureNotSupported : sqlstate::kSyntaxError)
      .with_hint(field(PG_DIAG_MESSAGE_HINT));
}

}  // namespace

PqResult SchemaTrial::ask(const std::string& sql) {
  // The extended protocol takes one statement only, whatever the splitter has seen.
  return {PQexecParams(connection_.get(), sql.c_str(), 0, nullptr, nullptr, nullptr, nullptr, 0),
          PQclear};
}

Status SchemaTrial::connect(const std::string& database) {
  const std::pair<const char*, std::string> parameters[] = {
      {"host", "127.0.0.1"},
      {"hostaddr", "127.0.0.1"},
      {"port", port_},
      {"user", "postgres"},
      {"dbname", database},
      {"sslmode", "verify-ca"},
      {"sslrootcert", certificates_ + "/ca.crt"},
      {"sslcrl", certificates_ + "/none"},  // not the user's own list
      {"sslcert", certificates_ + "/client.postgres.crt"},
      {"sslkey", certificates_ + "/client.postgres.key"},
      {"gssencmode", "disable"},
      {"options", "-c statement_timeout=60s -c default_transaction_read_only=off"},
      {"client_encoding", "UTF8"}};
  std::vector<const char*> keys, values;
  for (const auto& [key, value] : parameters) {
    keys.push_back(key);
    values.push_back(value.c_str());
  }
  keys.push_back(nullptr);
  values.push_back(nullptr);
  connection_.reset(PQconnectdbParams(keys.data(), values.data(), 0));
  if (PQstatus(connection_.get()) != CONNECTION_OK)
    return unavailable(PQerrorMessage(connection_.get()));
  PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);
  return {};
}

Status SchemaTrial::use_database(const std::string& name) {
  // Its own CREATE DATABASE may be missing, or refused.
  if (connection_) ask("CREATE DATABASE " + sql::quoted_identifier(name));
  databases_.insert(name);
  last_database_ = name;
  shapes_.clear();
  return connect(name);
}

bool SchemaTrial::make_missing_role(const Status& error) {
  if (error.ok() || !error.message().starts_with("role \"") ||
      !error.message().ends_with(" does not exist"))
    return false;
  const std::string role = error.message().substr(6, error.message().rfind('"') - 6);
  return status_of(ask("CREATE ROLE " + sql::quoted_identifier(role) + " SUPERUSER")).ok();
}

Status SchemaTrial::try_statement(const std::string& sql) {
  Status status = status_of(ask(sql));
  while (make_missing_role(status)) status = status_of(ask(sql));
  return status;
}

// The next command also ends a COPY that has begun.
Status SchemaTrial::try_and_undo(const DumpStatement& s) {
  // These may not run in a block, and change nothing.
  if (is_among(s.words[0], {"vacuum", "reindex", "cluster"})) return status_of(ask(s.text));
  if (alters_system(s)) {
    const Status error = status_of(ask(s.text));
    ask("ALTER SYSTEM RESET ALL");
    return error;
  }
  Status status;
  do {
    ask("BEGIN");
    status = status_of(ask(s.text));
    ask("ROLLBACK");
  } while (make_missing_role(status));
  return status;
}

void SchemaTrial::note_untried(std::string_view why, const DumpStatement& s) {
  if (why.empty()) return;
  std::string verb = s.words[0];
  for (char& c : verb) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  ++untried_[why][verb];
}

void SchemaTrial::report_untried() {
  for (const auto& [why, verbs] : std::exchange(untried_, {})) {
    std::string counts;
    for (const auto& [verb, count] : verbs)
      counts += fmt::format("{}{} {}", counts.empty() ? "" : ", ", count, verb);
    print_entry("untried", counts, why);
    fmt::print("\n");
  }
}

// For a statement of the source that defines nothing. All tables that a query may use are here.
Status SchemaTrial::try_beside_schema(const DumpStatement& s, const std::string& object) {
  if (const Status error = check_syntax(s.text); !error.ok() || s.words.empty()) {
    if (!error.ok()) report(object, error, "");
    return {};
  }
  const bool query = is_query(s);
  const std::string shape = query ? shape_of(s.text) : "";
  if (const auto known = shapes_.find(shape); known != shapes_.end()) {
    note_untried(known->second, s);
    return {};
  }
  const Status error = try_query(s);
  if (PQstatus(connection_.get()) != CONNECTION_OK)
    return aborted(printable(fmt::format("the session ended at {}: {}", object, error.message())));
  std::string_view why = query ? kOnlyPrepared : rows_follow(s) ? kRowsNotRead : "";
  if (!error.ok()) {
    why = missing_.contains(missing_name(error.message())) ? kOnRefusedObject : "";
    if (why.empty()) report(object, error, s.text);
  }
  note_untried(why, s);
  if (query && shape.size() <= kShapeBytesMax && shapes_.size() < kShapesMax) shapes_[shape] = why;
  return {};
}

Status SchemaTrial::run(const DumpStatement& s) {
  const std::string title = title_of(s.text);
  const std::string object = s.line == 0 ? title : fmt::format("{} (line {})", title, s.line);
  if (!belongs_to_schema(s)) return try_beside_schema(s, object);
  shapes_.clear();
  const bool creates = s.words[0] == "create";
  definitions_ += creates || s.words[0] == "do";
  const Status error = try_statement(s.text);
  if (creates && s.words.size() > 1 && s.words[1] == "database" && names_a_language(s.text))
    report(kOrderOfText, {title});
  if (error.ok()) return {};
  if (PQstatus(connection_.get()) != CONNECTION_OK)
    return aborted(printable(fmt::format("the session ended at {}: {}", title, error.message())));
  // A dump made with --clean drops what is not here, and one with --create may name `postgres`.
  const bool drops = s.words[0] == "drop" || title.find(" DROP ") != std::string::npos;
  if (drops && !missing_name(error.message()).empty()) return {};
  if (s.words.size() > 1 && s.words[1] == "database" &&
      (drops || error.message().ends_with("already exists")))
    return {};

  const bool adds = creates || title.find(" ADD ") != std::string::npos;
  std::vector<std::string> names;
  for (const sql::ScannedToken& token : sql::scan_tokens(title))
    names.push_back(name_of_token(title, token));
  // The object's name stands before this word.
  const auto after = std::ranges::find(names, s.words[0] == "comment" ? "is" : "owner");
  const bool is_on_missing =
      after != names.end() && after != names.begin() && !adds && missing_.contains(*(after - 1));
  if (!missing_.contains(missing_name(error.message())) && !is_on_missing) {
    report(object, error, s.text);
  } else if (adds) {
    ++blocked_;
    print_entry("blocked", object, error.message());
    fmt::print("\n");
  } else {
    note_untried(kOnRefusedObject, s);
  }
  if (creates) missing_.insert(names.begin(), names.end());
  return {};
}

void SchemaTrial::report(const std::string& object, const Status& error, std::string_view sql) {
  ++refused_;
  print_entry("refused", object, error.message());
  fmt::print("         remedy: {}\n\n", printable(remedy_for(error, sql)));
}

// PL/pgSQL resolves a call when it runs, so each name before a parenthesis is tried by itself.
Status SchemaTrial::refused_call(std::string_view body) {
  const std::vector<sql::ScannedToken> tokens = sql::scan_tokens(body);
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (tokens[i + 1].kind != '(' || tokens[i].is_keyword) continue;
    const auto [call, added] = calls_.try_emplace(name_of_token(body, tokens[i]));
    if (added && PQntuples(ask("SELECT FROM pg_catalog.pg_proc WHERE proname = " +
                               sql::quoted_literal(call->first))
                               .get()) == 0)
      call->second = status_of(ask("EXPLAIN SELECT " + sql::quoted_identifier(call->first) + "()"));
    if (!call->second.ok() && call->second.sqlstate() == sqlstate::kFeatureNotSupported)
      return call->second;
  }
  return {};
}

// A dump makes routines with their checks off, since their tables come later.
Status SchemaTrial::check_routines() {
  const PqResult routines =
      ask("SELECT p.oid::regprocedure::text, pg_get_functiondef(p.oid), prosrc FROM pg_proc p "
          "JOIN pg_language l ON l.oid = prolang WHERE lanname IN ('sql', 'plpgsql') "
          "AND prokind <> 'a' AND p.oid >= 16384 ORDER BY 1");
  RETURN_IF_ERROR(status_of(routines));
  for (int i = 0; i < PQntuples(routines.get()); ++i) {
    const auto column = [&](int c) { return std::string(PQgetvalue(routines.get(), i, c)); };
    Status error = status_of(ask(column(1)));
    // Other errors may come from the search path, or from a temporary table.
    if (error.ok() || error.sqlstate() != sqlstate::kFeatureNotSupported)
      error = refused_call(column(2));
    if (!error.ok()) report("the body of " + column(0), error, "");
  }
  return {};
}

Status SchemaTrial::list_differences() {
  for (const Difference& difference : known_differences()) {
    const PqResult objects = ask(objects_query(difference));
    RETURN_IF_ERROR(status_of(objects));
    std::vector<std::string> names(PQntuples(objects.get()));
    for (int i = 0; std::string & name : names) name = PQgetvalue(objects.get(), i++, 0);
    if (!names.empty()) report(difference, names);
  }
  return {};
}

void SchemaTrial::report(const Difference& difference, const std::vector<std::string>& objects) {
  for (const std::string& object : objects) fmt::print("differs  {}\n", printable(object));
  fmt::print("         {}\n         remedy: {}\n\n", difference.what, difference.remedy);
  different_ += objects.size();
}

// Only the statements that keep the settings begin a line with ALTER DATABASE, so a script can run them.
Status SchemaTrial::keep_settings(const std::optional<std::vector<ServerSetting>>& settings) {
  if (!settings) {
    print_entry("unknown", "the server's time zone, date order and other settings",
                "No dump has them. Assess the server's URL for the statements that keep them.");
    fmt::print("\n");
    return {};
  }
  RETURN_IF_ERROR(connect(last_database_));
  std::string statements;
  for (const auto& [name, value] : *settings) {
    if (!value) {
      print_entry("unknown", "the server's setting " + name,
                  "The role or the connection sets it too. Assess as another role or a superuser.");
      fmt::print("\n");
      continue;
    }
    const auto shown = [&, show = "SHOW " + name] {
      const PqResult row = ask(show);
      return std::string(PQntuples(row.get()) == 1 ? PQgetvalue(row.get(), 0, 0) : "");
    };
    const std::string assignment = fmt::format("SET {} = {}", name, setting_in_sql(name, *value));
    // The trial's own limit is not Quorate's default.
    const std::string before = name == "statement_timeout" ? "0" : shown();
    const Status error = status_of(ask(assignment));
    const bool differs = shown() != before;
    ask("RESET " + name);
    if (!error.ok())
      report(fmt::format("the server's setting {} = {}", name, *value), error, "");
    else if (differs)
      statements +=
          fmt::format("ALTER DATABASE {} {};\n", printable_sql(last_database_, '"'), assignment);
  }
  if (!statements.empty())
    fmt::print("No dump has these settings of the server. Run this after the restore:\n{}\n",
               statements);
  return {};
}

// A query is only prepared, so it needs no values. Any other command runs in a transaction that is
// rolled back. If that fails without a refusal, its objects may exist already, or only at the source.
Status SchemaTrial::try_query(const DumpStatement& query) {
  if (is_query(query))
    return status_of({PQprepare(connection_.get(), "", query.text.c_str(), 0, nullptr), PQclear});
  RETURN_IF_ERROR(check_syntax(query.text));
  if (query.words[0] == "do") {
    note_untried(kOnlyCalls, query);
    const std::vector<sql::ScannedToken> tokens = sql::scan_tokens(query.text);
    const auto is_body = [&](const sql::ScannedToken& t) {
      return query.text[t.start] == '$' && query.text[t.end - 1] == '$';
    };
    const auto body = std::ranges::find_if(tokens, is_body);
    if (body == tokens.end()) return {};
    const size_t tag = query.text.find('$', body->start + 1) + 1 - body->start;
    return refused_call(query.text.substr(body->start + tag, body->end - body->start - 2 * tag));
  }
  const Status error = try_and_undo(query);
  if (error.ok() || error.sqlstate() == sqlstate::kFeatureNotSupported) return error;
  // All settings and tables are known here.
  const bool misses_table =
      error.message().starts_with("relation \"") && !missing_name(error.message()).empty();
  if (alters_system(query) || misses_table) return error;
  if (!error.message().ends_with("already exists")) note_untried(kNotConclusive, query);
  return {};
}

Status SchemaTrial::check_queries(std::span<const DumpStatement> queries) {
  RETURN_IF_ERROR(connect(last_database_));
  size_t refused = 0, blocked = 0, unclear = 0;
  for (const DumpStatement& query : queries) {
    const Status error = try_query(query);
    if (error.ok()) continue;
    std::string title = excerpt_of(query.text);
    if (query.line != 0) title += fmt::format(" (line {})", query.line);
    if (PQstatus(connection_.get()) != CONNECTION_OK)
      return aborted(printable(fmt::format("the session ended at {}: {}", title, error.message())));
    if (error.sqlstate() == sqlstate::kFeatureNotSupported) {
      ++refused;
      report(title, error, query.text);
      continue;
    }
    // Any other error may be the query's own, or come from a parameter whose type is not known here.
    const bool needs_refused = missing_.contains(missing_name(error.message()));
    ++(needs_refused ? blocked : unclear);
    print_entry(needs_refused ? "blocked" : "unclear", title, error.message());
    fmt::print("\n");
  }
  report_untried();
  fmt::print("{} queries: {} refused, {} blocked, {} unclear\n", queries.size(), refused, blocked,
             unclear);
  return {};
}

Result<size_t> SchemaTrial::finish(const std::optional<std::vector<ServerSetting>>& settings,
                                   std::span<const DumpStatement> queries) {
  if (definitions_ == 0) return invalid_argument("found no CREATE statement");
  for (const std::string& database : databases_) {
    RETURN_IF_ERROR(connect(database));
    RETURN_IF_ERROR(check_routines());
    RETURN_IF_ERROR(list_differences());
  }
  report_untried();
  RETURN_IF_ERROR(keep_settings(settings));
  fmt::print("{} definitions: {} refused, {} blocked by those, {} different\n", definitions_,
             refused_, blocked_, different_);
  if (!queries.empty()) {
    fmt::print("\n");
    RETURN_IF_ERROR(check_queries(queries));
  }
  return refused_;
}

}  // namespace quorate::server
