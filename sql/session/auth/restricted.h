// What a function may not do under SessionRoles::Restriction.
#pragma once

#include "sql/analyze/statement.h"

namespace quorate::sql {

// 42501 for a statement whose effect would stay in the session.
Status check_restricted(const Statement& statement, std::string_view tag);
// 0A000 if REINDEX would run a partition's index expressions as another role than its owner.
Status check_one_index_owner(const CatalogSnapshot& catalog, const TablePtr& table);

}  // namespace quorate::sql
