// DROP DATABASE, ALTER DATABASE ... RENAME and CREATE DATABASE ... TEMPLATE need a database in which
// no other session is, on any node (safety: database-in-use).
//
// The statement claims the database's OID like a table's. The sessions that a node has listed in the
// database stand in the claim's way, and a login waits for the claim before it is listed.
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// Gives the transaction that lock. It waits five seconds for other sessions to leave, and then fails
// with 55006. WITH (FORCE) terminates them. Other statements pass. Call it after follow_catalog().
runtime::Task<Status> vacate_database(CommandContext call, const Ddl* d, DdlContext* c);

}  // namespace quorate::sql::commands
