// In PostgreSQL the order of xmin is that of the transactions, and the order of ctid is mostly that
// of insertion. Here xmin is a random number, and ctid sorts as the table's key does
// (docs/sql/system-columns.md). A statement that relies on either order would choose arbitrary rows,
// so it is refused.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

// For a whole statement. It follows the values through expressions, sub-queries and views, and fails
// with 0A000 if the statement
//
//   - compares, sorts or aggregates xmin by its order, or takes it for the id of a transaction, or
//   - lets the order of ctid choose among the rows of a table whose key does not grow with each
//     insertion. To walk or divide a table, any order will do.
Status check_system_column_order(Query& statement);

}  // namespace quorate::sql
