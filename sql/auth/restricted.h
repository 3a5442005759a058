// What a function may not do under SessionRoles::Restriction.
#pragma once

#include "sql/analyze/statement.h"

namespace quorate::sql {

// 42501 for a statement whose effect would stay in the session.
Status check_restricted(const Statement& statement, std::string_view tag);

}  // namespace quorate::sql
