// Names of temporary schemas.
//
// A session's temporary objects are ordinary objects in a schema of its own. The search path that
// a session hands out holds that schema's name, and never that of another session's.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

inline constexpr std::string_view kTemporaryAlias = "pg_temp", kTemporaryPrefix = "pg_temp_";

inline bool is_temporary_schema(std::string_view name) {
  return name.starts_with(kTemporaryPrefix);
}

inline bool is_temporary_schema(const CatalogSnapshot& catalog, Oid schema) {
  const SchemaDescriptor* s = catalog.schema(schema);
  return s != nullptr && is_temporary_schema(s->name);
}

// Empty if the session has none.
inline std::string_view own_temporary_schema(const std::vector<std::string>& path) {
  for (const std::string& s : path)
    if (is_temporary_schema(s)) return s;
  return {};
}

inline bool is_other_temporary_schema(const std::vector<std::string>& path, std::string_view name) {
  return is_temporary_schema(name) && name != own_temporary_schema(path);
}

// The schemas whose relations and types hide those of pg_catalog. Where the path does not name
// pg_catalog, that is the temporary schema, unless the path names that.
inline std::span<const std::string> before_pg_catalog(const std::vector<std::string>& path) {
  if (const auto named = std::ranges::find(path, "pg_catalog"); named != path.end())
    return {path.begin(), named};
  const bool implied = !path.empty() && is_temporary_schema(path.front()) &&
                       std::ranges::find(path, kTemporaryAlias) == path.end();
  return std::span(path).first(implied ? 1 : 0);
}

// The schema that a qualifier means. Empty for the temporary schema of another session.
inline std::string_view resolve_schema_name(const std::vector<std::string>& path,
                                            std::string_view name) {
  if (name == kTemporaryAlias) return own_temporary_schema(path);
  return is_other_temporary_schema(path, name) ? std::string_view() : name;
}

}  // namespace quorate::sql
