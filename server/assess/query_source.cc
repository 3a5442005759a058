#include "server/assess/query_source.h"

#include <fmt/format.h>
#include <strings.h>

#include <set>

#include "server/client/connection.h"
#include "sql/parse/tokens.h"

namespace quorate::server {
namespace {

constexpr size_t kQueryBytesMax = size_t{256} << 20;

// pg_stat_statements shows `interval '1 day'` as `interval $1`, which is not valid SQL.
std::string with_typed_parameters(std::string_view text) {
  const std::vector<sql::ScannedToken> tokens = sql::scan_tokens(text);
  const auto word = [&](size_t i) {
    return std::string(text.substr(tokens[i].start, tokens[i].end - tokens[i].start));
  };
  const auto is = [&](size_t i, const char* wanted) {
    return ::strcasecmp(word(i).c_str(), wanted) == 0;
  };
  std::string out;
  size_t copied = 0;
  const auto replace = [&](size_t first, size_t last, const std::string& by) {
    out.append(text.substr(copied, static_cast<size_t>(tokens[first].start) - copied)).append(by);
    copied = static_cast<size_t>(tokens[last].end);
  };
  for (size_t i = 1; i < tokens.size(); ++i) {
    if (!word(i).starts_with('$') || word(i).ends_with('$')) continue;
    for (const char* type : {"interval", "date", "time", "timestamp", "timestamptz"})
      if (is(i - 1, type)) replace(i - 1, i, word(i) + "::" + type);
    if (i > 1 && is(i - 2, "extract")) replace(i, i, "epoch");
  }
  return out.append(text.substr(copied));
}

Result<PqResult> ask_source(PGconn* connection, const std::string& sql) {
  PqResult result(PQexec(connection, sql.c_str()), PQclear);
  if (PQresultStatus(result.get()) == PGRES_TUPLES_OK) return result;
  return unavailable(
      fmt::format("could not read pg_stat_statements: {}", PQerrorMessage(connection)));
}

Status read_recorded_queries(const std::string& url,
                             const std::function<Status(const DumpStatement&)>& add) {
  const PqConnection connection(PQconnectdb(url.c_str()), PQfinish);
  if (PQstatus(connection.get()) != CONNECTION_OK)
    return unavailable(PQerrorMessage(connection.get()));
  PQsetClientEncoding(connection.get(), "UTF8");
  ASSIGN_OR_RETURN(const PqResult schema,
                   ask_source(connection.get(),
                              "SELECT extnamespace::regnamespace FROM pg_catalog.pg_extension "
                              "WHERE extname = 'pg_stat_statements'"));
  if (PQntuples(schema.get()) == 0)
    return not_found("the extension pg_stat_statements is not installed in that database");
  ASSIGN_OR_RETURN(
      const PqResult queries,
      ask_source(
          connection.get(),
          fmt::format("SELECT query FROM {}.pg_stat_statements JOIN pg_catalog.pg_database d "
                      "ON d.oid = dbid WHERE datname = current_database() ORDER BY calls DESC",
                      PQgetvalue(schema.get(), 0, 0))));
  for (int i = 0; i < PQntuples(queries.get()); ++i) {
    const std::string_view text = PQgetvalue(queries.get(), i, 0);
    if (text == "<insufficient privilege>")
      return failed_precondition("pg_stat_statements hides the statements of other roles")
          .with_hint("Connect as a member of pg_read_all_stats.");
    sql::ScriptSplitter splitter;
    const std::string whole = with_typed_parameters(text) + "\n;\n";
    for (size_t at = 0, end = 0; (end = whole.find('\n', at)) != std::string::npos; at = end + 1)
      for (const DumpStatement& s : splitter.read(std::string_view(whole).substr(at, end - at)))
        RETURN_IF_ERROR(add(s));
  }
  return {};
}

}  // namespace

Result<std::vector<DumpStatement>> read_queries(const std::string& source) {
  std::vector<DumpStatement> out;
  std::set<std::string> seen;
  size_t bytes = 0;
  const auto add = [&](const DumpStatement& s) -> Status {
    if (s.words.empty() || !seen.insert(s.text).second) return {};
    if ((bytes += s.text.size()) > kQueryBytesMax)
      return resource_exhausted("the queries exceed 256 MiB");
    out.push_back(s);
    return {};
  };
  if (names_a_server(source)) {
    RETURN_IF_ERROR(read_recorded_queries(source, add));
  } else {
    DumpReader file;
    RETURN_IF_ERROR(file.open(source));
    RETURN_IF_ERROR(file.read(add, [](const std::string&) { return Status(); }));
  }
  return out;
}

}  // namespace quorate::server
