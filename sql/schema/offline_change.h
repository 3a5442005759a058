// Schema changes in a cluster that has not switched to table locks (safety: ddl-in-blocks).
//
// Alone (execute_ddl) a change runs in transactions of its own. If it needs a table, that is taken
// offline (TableDescriptor::offline_until), leases on older versions drain, and then it is changed.
//
// In a block (execute_ddl_in) it keeps other schema changes out from the first change on. Older tables
// are taken offline when a statement needs them, and stay so until the block ends (taken_tables.h):
// after COMMIT the session calls finish_block(), after ROLLBACK TakenTables::give_back().
//
// The session holds no CatalogPtr while either runs, or the change waits for itself.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

runtime::Task<Status> execute_ddl(const Ddl* ddl, DdlContext* context);
runtime::Task<Status> execute_ddl_in(const Ddl* ddl, CatalogWriter* writer, DdlContext* context);
// Whether one of these has failed, without any effect, because the switch came first.
bool met_switch(const Status& failure);

// LOCK TABLE in a block that has changed the schema: takes the tables at once.
runtime::Task<Status> take_locked_tables(CatalogWriter* writer, DdlContext* context);

// After a block with DDL: its version is known to this node before the session goes on.
runtime::Task<Status> finish_block(DdlContext* context);

// Makes the switch once the cluster's version allows it and no table is offline. Called in the
// background by every node.
runtime::Task<Status> switch_to_table_locks(CatalogManager* manager);

}  // namespace quorate::sql
