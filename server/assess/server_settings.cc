#include "server/assess/server_settings.h"

#include <fmt/format.h>

#include <cstdlib>

#include "server/client/connection.h"

namespace quorate::server {
namespace {

// Gives each setting's name, its value, and whether the value is the role's or the client's. The
// built-in text search configuration counts too, because Quorate's default is that of initdb.
constexpr const char* kServerSettingsQuery = R"(
  SELECT name, setting, source IN ('user', 'database user', 'client', 'session')
  FROM pg_catalog.pg_settings
  WHERE (source NOT IN ('default', 'override') OR name = 'default_text_search_config')
    AND name IN ('TimeZone', 'DateStyle', 'IntervalStyle', 'timezone_abbreviations', 'search_path',
                 'default_text_search_config', 'default_transaction_isolation', 'bytea_output',
                 'extra_float_digits', 'lc_monetary', 'lc_numeric', 'lc_time', 'xmlbinary',
                 'xmloption', 'array_nulls', 'backslash_quote', 'standard_conforming_strings',
                 'transform_null_equals', 'quote_all_identifiers', 'lo_compat_privileges',
                 'row_security', 'gin_fuzzy_search_limit', 'statement_timeout', 'lock_timeout',
                 'idle_in_transaction_session_timeout')
    AND NOT EXISTS (
      SELECT FROM pg_catalog.pg_db_role_setting s JOIN pg_catalog.pg_database d ON d.oid = setdatabase,
                  pg_catalog.unnest(setconfig) own
      WHERE setrole = 0 AND datname = pg_catalog.current_database()
        AND pg_catalog.split_part(own, '=', 1) = name)
  ORDER BY pg_catalog.lower(name))";

// The value without a role's or a client's setting. Only a superuser may read the files.
std::optional<std::string> value_in_files(PGconn* connection, const char* name) {
  const char* query =
      "SELECT coalesce((SELECT f.setting FROM pg_catalog.pg_file_settings f WHERE applied AND "
      "pg_catalog.lower(f.name) = pg_catalog.lower(s.name) ORDER BY seqno DESC LIMIT 1), boot_val) "
      "FROM pg_catalog.pg_settings s WHERE name = $1";
  const PqResult result(PQexecParams(connection, query, 1, nullptr, &name, nullptr, nullptr, 0),
                        PQclear);
  if (PQntuples(result.get()) != 1) return std::nullopt;
  return PQgetvalue(result.get(), 0, 0);
}

}  // namespace

Result<std::vector<ServerSetting>> read_server_settings(const std::string& url) {
  // libpq would send these, and so hide the server's own.
  for (const char* name : {"PGTZ", "PGDATESTYLE"}) ::unsetenv(name);
  const PqConnection connection(PQconnectdb(url.c_str()), PQfinish);
  if (PQstatus(connection.get()) != CONNECTION_OK)
    return unavailable(PQerrorMessage(connection.get()));
  PQsetClientEncoding(connection.get(), "UTF8");
  const PqResult rows(PQexec(connection.get(), kServerSettingsQuery), PQclear);
  if (PQresultStatus(rows.get()) != PGRES_TUPLES_OK)
    return unavailable(
        fmt::format("could not read the server's settings: {}", PQerrorMessage(connection.get())));
  std::vector<ServerSetting> out;
  for (int i = 0; i < PQntuples(rows.get()); ++i) {
    const char* name = PQgetvalue(rows.get(), i, 0);
    if (*PQgetvalue(rows.get(), i, 2) == 't')
      out.push_back({name, value_in_files(connection.get(), name)});
    else
      out.push_back({name, PQgetvalue(rows.get(), i, 1)});
  }
  return out;
}

}  // namespace quorate::server
