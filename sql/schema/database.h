// CREATE DATABASE. An empty one is a schema change; backup/restore/database_copy.h makes the others.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

struct NewDatabase {
  DatabaseDescriptor descriptor;  // without its OID
  Oid source = 0;                 // 0: there is nothing to copy
};
// Checks the names, and that the role may copy the template.
Result<NewDatabase> describe_database(const CatalogData& data, const DdlContext& c,
                                      const CreateDatabase& s);

// Whether anything forbids DROP DATABASE, apart from privileges, sessions and slots.
Status check_database_droppable(const CatalogData& data, const DdlContext& c,
                                const DatabaseDescriptor& database);
// The same for ALTER DATABASE ... RENAME.
Status check_database_renamable(const CatalogData& data, const DdlContext& c,
                                const DatabaseDescriptor& database, const std::string& new_name);

}  // namespace quorate::sql
