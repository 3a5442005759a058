// TRUNCATE of tables with triggers. They are chosen and fired under the tables' locks.
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// False for other statements.
bool fires_truncate_triggers(const CatalogSnapshot& catalog, const Ddl& ddl, const DdlContext& c);
// For a statement that fires none. If it would after a wait, it fails before any change, and sets *met.
void stop_at_new_trigger(const Ddl* ddl, DdlContext* c, bool* met);
// As part of the session's transaction.
runtime::Task<Status> truncate_with_triggers(CommandContext call, const Ddl* ddl, DdlContext* c);

}  // namespace quorate::sql::commands
