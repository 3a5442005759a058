// quorate.verify(). It runs the functions of indexes and constraints, so the session calls it as it
// calls a user's routine (sql/verify).
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

// In the place of a routine's OID, for RoutineCalls::call_set(). The table may stand before it.
inline constexpr Oid kVerifyRoutine = 2;
inline constexpr std::string_view kVerifyName = "quorate.verify";

std::span<const FunctionInfo> verify_functions();

}  // namespace quorate::sql
