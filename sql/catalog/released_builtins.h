// The built-in functions of release 0.4. A node of that release cannot use a table or a
// view whose definition names another one, so such definitions wait (docs/dev/versions.md).
#pragma once

#include "base/feature.h"
#include "values/types/type.h"

namespace quorate::sql {

// Also for other names and notations that release 0.4 does not know.
inline constexpr Feature kRecentBuiltins{Version::kFifthRelease, "this definition"};

// Of a function or an aggregate. False for 0 and for a user's routine.
bool is_recent_function(Oid function);

Status recent_builtin_refusal(std::string_view what);

}  // namespace quorate::sql
