#include "server/assess/schema_trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstring>

#include "sql/parse/tokens.h"
#include "values/functions/text/quote.h"

namespace quorate::server {
namespace {

constexpr size_t kTitleMax = 120;

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// Rows, large objects, blocks and the source's logins are no part of the schema.
bool belongs_to_schema(const DumpStatement& s) {
  if (s.words.size() < 2) return !s.words.empty() && s.words[0] == "do";
  if (s.text.substr(0, s.text.find_first_of("('$")).find(" LARGE OBJECT ") != std::string::npos)
    return false;
  if (s.words[0] == "select")
    return s.text.find("set_config(") != std::string::npos ||
           ::strcasestr(s.text.c_str(), "into") != nullptr;
  if (s.words[0] == "set") return !s.words[1].ends_with("_timeout");
  if (is_among(s.words[1], {"role", "user", "group", "system"}))
    return s.words.size() > 2 && s.words[2] == "mapping";
  return is_among(s.words[0], {"create", "alter", "drop", "grant", "revoke", "comment", "security",
                               "import", "do", "reset"});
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
  const char* keys[] = {
      "host",    "hostaddr",        "port", "user", "dbname", "sslmode", "gssencmode",
      "options", "client_encoding", nullptr};
  const char* values[] = {
      "127.0.0.1",      "127.0.0.1",
      port_.c_str(),    "postgres",
      database.c_str(), "disable",
      "disable",        "-c statement_timeout=60s -c default_transaction_read_only=off",
      "UTF8",           nullptr};
  connection_.reset(PQconnectdbParams(keys, values, 0));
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
  return connect(name);
}

Status SchemaTrial::try_statement(const std::string& sql) {
  while (true) {
    Status status = status_of(ask(sql));
    if (status.ok() || !status.message().starts_with("role \"") ||
        !status.message().ends_with(" does not exist"))
      return status;
    const std::string role = status.message().substr(6, status.message().rfind('"') - 6);
    if (!status_of(ask("CREATE ROLE " + sql::quoted_identifier(role) + " SUPERUSER")).ok())
      return status;
  }
}

Status SchemaTrial::run(const DumpStatement& s) {
  if (!belongs_to_schema(s)) return {};
  const bool creates = s.words[0] == "create";
  definitions_ += creates || s.words[0] == "do";
  const Status error = try_statement(s.text);
  const std::string title = title_of(s.text);
  if (creates && s.words[1] == "database" && names_a_language(s.text))
    report(kOrderOfText, {title});
  if (error.ok()) return {};
  if (PQstatus(connection_.get()) != CONNECTION_OK)
    return aborted(fmt::format("the session ended at {}: {}", title, error.message()));
  // A dump made with --clean drops what is not here, and one with --create may name `postgres`.
  const bool drops = s.words[0] == "drop" || title.find(" DROP ") != std::string::npos;
  if (drops && !missing_name(error.message()).empty()) return {};
  if (s.words.size() > 1 && s.words[1] == "database" &&
      (drops || error.message().ends_with("already exists")))
    return {};

  const std::string object = s.line == 0 ? title : fmt::format("{} (line {})", title, s.line);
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
    fmt::print("blocked  {}\n         {}\n\n", object, error.message());
  }
  if (creates) missing_.insert(names.begin(), names.end());
  return {};
}

void SchemaTrial::report(const std::string& object, const Status& error, std::string_view sql) {
  ++refused_;
  fmt::print("refused  {}\n         {}\n         remedy: {}\n\n", object, error.message(),
             remedy_for(error, sql));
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
  for (const std::string& object : objects) fmt::print("differs  {}\n", object);
  fmt::print("         {}\n         remedy: {}\n\n", difference.what, difference.remedy);
  different_ += objects.size();
}

// A query is only prepared, so it needs no values. A command that sets or defines something runs in
// a transaction that is rolled back. Only a refusal counts for it, since its objects may exist already.
Status SchemaTrial::try_query(const DumpStatement& query) {
  const std::string& verb = query.words[0];
  if (is_among(verb, {"select", "insert", "update", "delete", "merge", "with", "values", "table",
                      "call"}))
    return status_of({PQprepare(connection_.get(), "", query.text.c_str(), 0, nullptr), PQclear});
  const std::vector<sql::ScannedToken> tokens = sql::scan_tokens(query.text);
  if (verb == "do") {
    const auto is_body = [&](const sql::ScannedToken& t) {
      return query.text[t.start] == '$' && query.text[t.end - 1] == '$';
    };
    const auto body = std::ranges::find_if(tokens, is_body);
    if (body == tokens.end()) return {};
    const size_t tag = query.text.find('$', body->start + 1) + 1 - body->start;
    return refused_call(query.text.substr(body->start + tag, body->end - body->start - 2 * tag));
  }
  const auto is_client = [&](const sql::ScannedToken& t) {
    return is_among(name_of_token(query.text, t), {"stdin", "stdout"});
  };
  const bool copies_file = verb == "copy" && std::ranges::none_of(tokens, is_client);
  const bool two_phase = query.words.size() > 1 &&
                         is_among(query.words[1], {"transaction", "prepared"}) &&
                         is_among(verb, {"prepare", "commit", "rollback"});
  if (!two_phase && !copies_file &&
      !is_among(verb, {"set", "create", "alter", "declare", "import", "cluster", "load"}))
    return {};
  ask("BEGIN");
  const Status error = status_of(ask(query.text));
  ask("ROLLBACK");
  return error.sqlstate() == sqlstate::kFeatureNotSupported ? error : Status();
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
      return aborted(fmt::format("the session ended at {}: {}", title, error.message()));
    if (error.sqlstate() == sqlstate::kFeatureNotSupported) {
      ++refused;
      report(title, error, query.text);
      continue;
    }
    // Any other error may be the query's own, or come from a parameter whose type is not known here.
    const bool needs_refused = missing_.contains(missing_name(error.message()));
    ++(needs_refused ? blocked : unclear);
    fmt::print("{}  {}\n         {}\n\n", needs_refused ? "blocked" : "unclear", title,
               error.message());
  }
  fmt::print("{} queries: {} refused, {} blocked, {} unclear\n", queries.size(), refused, blocked,
             unclear);
  return {};
}

Result<size_t> SchemaTrial::finish(std::span<const DumpStatement> queries) {
  if (definitions_ == 0) return invalid_argument("found no CREATE statement");
  for (const std::string& database : databases_) {
    RETURN_IF_ERROR(connect(database));
    RETURN_IF_ERROR(check_routines());
    RETURN_IF_ERROR(list_differences());
  }
  fmt::print("{} definitions: {} refused, {} blocked by those, {} different\n", definitions_,
             refused_, blocked_, different_);
  if (!queries.empty()) {
    fmt::print("\n");
    RETURN_IF_ERROR(check_queries(queries));
  }
  return refused_;
}

}  // namespace quorate::server
