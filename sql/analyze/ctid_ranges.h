// Ranges of ctid (docs/decisions/0076-ctid-ranges.md).
//
// A table has no pages, but tools divide it by ranges of page numbers. A comparison with a page's
// boundary therefore treats every row as lying in page 0, so that adjacent ranges give each row once,
// whatever the table's size was when they were chosen. A comparison with a row's ctid goes by key.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

// The ctid that an expression is, or that it takes from a sub-query in FROM. Null: it is none.
using FindCtid = std::function<const Expr*(const Expr&)>;

// `relation` is the one that `column` belongs to.
const Expr* ctid_behind(const Relation& relation, const Expr& column);

// Rewrites ctid < x and the like, also as the operands of an AND or OR. Leaves other expressions alone.
ExprPtr compare_with_pages(ExprPtr e, const FindCtid& find_ctid);

// For ctid = ANY (tids): makes `tids` fail with 0A000 if it lists positions in pages and the table's
// key shows that no row has one. `tids` is a tid or an array of them.
ExprPtr without_page_positions(const Expr& ctid, ExprPtr tids);

}  // namespace quorate::sql
