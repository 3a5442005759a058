// Runs a statement of any kind.
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// Runs it, whether it has a plan or not, and tells its completion.
runtime::Task<Status> run_statement(CommandContext call);
// One without a plan: analyzes it, checks the rules of its row (command_table.h), and runs it.
runtime::Task<Status> run_command(CommandContext call);
// Analyzes it, and locks the tables of one that plans a query itself.
runtime::Task<Result<Statement>> analyze_command(CommandContext call);
// The columns of one without a plan. None: it gives no rows.
runtime::Task<Result<Columns>> describe_command(SessionContext* session,
                                                const CachedStatement* statement);
// Whether its transaction has no other statement (InBlock::kAlone).
bool runs_alone(const CommandContext& call);

}  // namespace quorate::sql::commands
