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
// alone.
ExprPtr compare_with_pages(ExprPtr e, const RelationOf& relation_of);

// For ctid::text::point, the usual way to a row's page: given ctid::text, makes the text "(0,key)".
// Leaves other expressions alone.
ExprPtr show_first_page(ExprPtr text, const RelationOf& relation_of);

}  // namespace quorate::sql
