// CREATE SCHEMA and CREATE DATABASE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}
#include <absl/strings/ascii.h>
#include <strings.h>

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/options.h"
#include "sql/catalog/role.h"
#include "values/types/text/text_encoding.h"

namespace quorate::sql {

Result<CreateSchema> DdlAnalyzer::create_schema(const PgQuery__CreateSchemaStmt& s) {
  CreateSchema out{text_of(s.schemaname), s.if_not_exists != 0, a_.context().role};
  if (s.authrole != nullptr) {
    ASSIGN_OR_RETURN(out.owner, resolve_role(a_.context(), *s.authrole));
    if (out.name.empty()) out.name = role_name(*a_.context().catalog, out.owner);
  }
  if (s.n_schema_elts > 0) RETURN_IF_ERROR(schema_elements(s, &out));
  return out;
}

// Both give the same database.
static Status check_copy_strategy(const std::string& name) {
  if (strcasecmp(name.c_str(), "wal_log") == 0 || strcasecmp(name.c_str(), "file_copy") == 0)
    return {};
  return invalid_argument("invalid create database strategy \"" + name + "\"")
      .with_hint(R"(Valid strategies are "wal_log" and "file_copy".)");
}

Result<CreateDatabase> DdlAnalyzer::create_database(const PgQuery__CreatedbStmt& s) {
  CreateDatabase out{text_of(s.dbname), a_.context().role};
  bool names_icu_locale = false;
  for (size_t i = 0; i < s.n_options; ++i) {
    const PgQuery__DefElem& d = *s.options[i]->def_elem;
    const std::string name = text_of(d.defname);
    if (name == "owner" && d.arg != nullptr) {
      ASSIGN_OR_RETURN(out.owner, role_named(*a_.context().catalog, string_of(d.arg)));
    }
    const std::string value = string_of(d.arg);
    if (name == "template" && d.arg != nullptr) out.source = value;
    const bool flag = name == "is_template" || name == "allow_connections";
    if (flag && d.arg != nullptr) {
      bool& target = name == "is_template" ? out.is_template : out.allow_connections;
      ASSIGN_OR_RETURN(target, bool_option(d));
    }
    if (name == "strategy" && d.arg != nullptr) RETURN_IF_ERROR(check_copy_strategy(value));
    if (name == "encoding" && d.arg != nullptr) {
      const std::optional<int64_t> number = integer(d.arg);
      const Encoding* encoding = number ? find_encoding(*number) : find_encoding(value);
      if (encoding == nullptr || encoding->is_for_clients_only())
        return a_.fail(sqlstate::kUndefinedObject,
                       number ? std::to_string(*number) + " is not a valid encoding code"
                              : value + " is not a valid encoding name",
                       d.location);
      if (!encoding->is_utf8() && !encoding->is_sql_ascii())
        return a_.unsupported("CREATE DATABASE ... ENCODING " + std::string(encoding->name));
      out.sql_ascii = encoding->is_sql_ascii();
    }
    if (name == "tablespace") out.tablespace = value;
    if (name == "lc_collate" || (name == "locale" && out.collate.empty())) out.collate = value;
    if (name == "lc_ctype" || (name == "locale" && out.ctype.empty())) out.ctype = value;
    if (name == "icu_locale" || (name == "locale" && out.icu_locale.empty()))
      out.icu_locale = value;
    names_icu_locale |= name == "icu_locale";
    if (name == "locale_provider") out.provider = absl::AsciiStrToLower(value);
    if (name == "collation_version") out.collation_version = value;
    if (name == "connection_limit") {
      const int64_t limit = integer(d.arg).value_or(-1);
      if (limit < -1 || limit > INT32_MAX)
        return invalid_argument("invalid connection limit: " + std::to_string(limit));
      out.connection_limit = static_cast<int32_t>(limit);
    }
    // What every database here has anyway, or what has no meaning for one.
    bool known = flag || name == "strategy" || name == "template" || name == "owner" ||
                 name == "encoding" || name == "lc_collate" || name == "lc_ctype" ||
                 name == "locale" || name == "tablespace" || name == "connection_limit" ||
                 name == "locale_provider" || name == "icu_locale" || name == "collation_version";
    if (!known) return a_.unsupported("CREATE DATABASE ... " + name);
  }
  if (!out.provider.empty() && out.provider != "libc" && out.provider != "icu")
    return a_.fail(sqlstate::kInvalidObjectDefinition,
                   "unrecognized locale provider: " + out.provider);
  if (!names_icu_locale && out.provider != "icu") out.icu_locale.clear();
  return out;
}

}  // namespace quorate::sql
