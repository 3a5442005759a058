// CREATE SCHEMA and CREATE DATABASE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {

Status DdlAnalyzer::check_role(const std::string& name) {
  if (name == a_.context().user) return {};
  return Status(StatusCode::kNotFound, sqlstate::kUndefinedObject,
                "role \"" + name + "\" does not exist");
}

Result<CreateSchema> DdlAnalyzer::create_schema(const PgQuery__CreateSchemaStmt& s) {
  if (s.n_schema_elts > 0) return a_.unsupported("CREATE SCHEMA with objects");
  CreateSchema out{text_of(s.schemaname), s.if_not_exists != 0};
  if (s.authrole != nullptr) {
    const std::string role = text_of(s.authrole->rolename);
    if (!role.empty()) RETURN_IF_ERROR(check_role(role));
    if (out.name.empty()) out.name = role.empty() ? a_.context().user : role;
  }
  return out;
}

Result<CreateDatabase> DdlAnalyzer::create_database(const PgQuery__CreatedbStmt& s) {
  for (size_t i = 0; i < s.n_options; ++i) {
    const PgQuery__DefElem& d = *s.options[i]->def_elem;
    const std::string name = text_of(d.defname);
    if (name == "owner" && d.arg != nullptr) RETURN_IF_ERROR(check_role(string_of(d.arg)));
    const std::string value = string_of(d.arg);
    if (name == "template" && !value.empty() && value != "template0" && value != "template1")
      return a_.unsupported("CREATE DATABASE ... TEMPLATE " + value);
    std::string encoding = name == "encoding" ? value : "";
    for (char& c : encoding) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
    if (!encoding.empty() && encoding != "utf8" && encoding != "utf-8" && encoding != "unicode")
      return a_.unsupported("CREATE DATABASE ... ENCODING " + value);
    if (name == "connection_limit" && integer(d.arg).value_or(-1) >= 0)
      return a_.unsupported("CREATE DATABASE ... CONNECTION LIMIT");
    // What every database here has anyway, or what has no meaning for one.
    bool known = name == "template" || name == "owner" || name == "encoding" ||
                 name == "lc_collate" || name == "lc_ctype" || name == "locale" ||
                 name == "connection_limit" || (name == "locale_provider" && value == "libc");
    if (!known) return a_.unsupported("CREATE DATABASE ... " + name);
  }
  return CreateDatabase{text_of(s.dbname)};
}

}  // namespace quorate::sql
