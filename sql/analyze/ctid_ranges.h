// Ranges of ctid (docs/decisions/0076-ctid-ranges.md).
//
// A table has no pages, but tools divide it by ranges of page numbers. A comparison with a page's
// boundary therefore treats every row as lying in page 0, so that adjacent ranges give each row once,
// whatever the table's size was when they were chosen. A comparison with a row's ctid goes by key.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

// Gives the relation that a column belongs to, or null if it is not known.
using RelationOf = std::function<const Relation*(const Expr& column)>;

// Rewrites ctid < x and the like, also as the operands of an AND or OR. Leaves other expressions
// alone. With `may_query`, the result may contain a sub-query.
ExprPtr compare_with_pages(ExprPtr e, const RelationOf& relation_of, bool may_query);

// For ctid = ANY (tids): makes `tids` fail with 0A000 if it lists positions in pages instead of the
// ctids of rows. `tids` is a tid or an array of them.
ExprPtr without_page_positions(const Expr& ctid, ExprPtr tids);
// For ctid IN (SELECT listed ...): 0A000 if the sub-query assembles its tids from numbers.
Status refuse_assembled_tids(const Expr& listed);

// For ctid::text::point, the usual way to a row's page: given ctid::text, makes the text "(0,key)".
// Leaves other expressions alone.
ExprPtr show_first_page(ExprPtr text, const RelationOf& relation_of);

}  // namespace quorate::sql
