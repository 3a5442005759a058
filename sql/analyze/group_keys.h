// Rules about the keys of GROUP BY that the analyzer and the planner share.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

// Whether every grouping set of `q` has the whole primary key of the relation. All rows of a group
// then have the same values in the relation's other columns.
bool key_is_grouped(const Query& q, uint32_t relation);

// Whether `e` is the whole row of such a relation.
bool is_dependent_row(const Query& q, const Expr& e);

// Whether the key at that position of Query::group_by is such a column or row. It does not have to
// be compared, so its type needs no equality.
bool is_dependent_key(const Query& q, uint32_t key);

// Whether `e` is `key` followed by a COLLATE clause, which does not change the value.
bool is_collated_copy(const Expr& key, const Expr& e);

}  // namespace quorate::sql
