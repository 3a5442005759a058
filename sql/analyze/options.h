// Options of utility statements.
#pragma once

#include "base/status.h"

struct PgQuery__DefElem;

namespace quorate::sql {

// True if it has no value.
Result<bool> bool_option(const PgQuery__DefElem& d);

}  // namespace quorate::sql
