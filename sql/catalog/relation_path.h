// Where a relation's name without a schema is looked for.
#pragma once

#include "sql/catalog/system_table.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {

// The search path, up to pg_catalog if that has a relation of this name.
inline std::span<const std::string> relation_path(const std::vector<std::string>& path,
                                                  const SystemTables* system,
                                                  std::string_view name) {
  const bool in_pg_catalog =
      system != nullptr && name.starts_with("pg_") && system->find("pg_catalog", name) != nullptr;
  return in_pg_catalog ? before_pg_catalog(path) : path;
}

}  // namespace quorate::sql
