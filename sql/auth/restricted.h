// What a function may not do under SessionRoles::Restriction.
#pragma once

#include "sql/analyze/statement.h"

namespace quorate::sql {

// 42501 for a statement whose effect would stay in the session. `stays_in_session`: that of every
// statement of its kind does.
Status check_restricted(const Statement& statement, bool stays_in_session);

}  // namespace quorate::sql
