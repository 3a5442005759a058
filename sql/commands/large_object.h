// What DROP ROLE, REASSIGN OWNED and DROP OWNED mean for large objects, which the catalog does not
// list.
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// Whether it is such a statement, and some database may have large objects.
bool concerns_large_objects(const CatalogSnapshot& catalog, const Ddl& ddl);
// After the schema change, in its transaction. `before` is the catalog that still has the roles.
runtime::Task<Status> follow_in_large_objects(CommandContext call, const Ddl* ddl,
                                              CatalogPtr before);

}  // namespace quorate::sql::commands
