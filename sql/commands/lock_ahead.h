// Rails disables the triggers of all tables with one query string of many ALTER TABLE statements. Each
// strong table lock is a replicated write, so the first statement takes those of the others too.
//
// These statements read no rows, so others see only that they have run faster. If any of the tables is
// in use, each statement waits for its own lock as usual.
#pragma once

#include "sql/commands/command_context.h"
#include "sql/schema/schema_change.h"

namespace quorate::sql::commands {

// If the statement and those after it only switch triggers, makes `c` lock all their tables at once.
void plan_locks_ahead(const CommandContext& call, const Ddl& ddl, DdlContext* c);

}  // namespace quorate::sql::commands
