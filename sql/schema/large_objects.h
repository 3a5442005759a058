// Creates the tables that hold a database's large objects (sql/catalog/large_objects.h).
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// It does so in a transaction of its own, and waits until all nodes know the tables. They stay when
// the caller's transaction rolls back. Does nothing if they exist.
runtime::Task<Status> create_large_object_tables(DdlContext* context);

}  // namespace quorate::sql
