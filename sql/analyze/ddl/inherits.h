// CREATE TABLE ... INHERITS: merges the columns and checks of the parents with those of the statement.
#pragma once

#include <set>

#include "sql/analyze/analyzer.h"

namespace quorate::sql {

// 42809 unless `parent` can have children. `altering` chooses the words of ALTER TABLE.
Status check_can_be_parent(const TableDescriptor& parent, bool altering);

// Puts the columns of out->parents before the statement's own, and merges those of equal names.
// `defaults` are the statement's default and generation expressions, each with the position of its
// column. The positions are changed to the new ones.
Status merge_inherited_columns(std::vector<std::pair<const Node*, size_t>>* defaults,
                               CreateTable* out);
// The same for checks, when those of the statement have been bound.
Status merge_inherited_checks(CreateTable* out);

}  // namespace quorate::sql
