// The controls of `quorate demo` as functions. The session runs them (sql/session/session_demo.cc).
#pragma once

#include <span>

#include "values/functions/families.h"

namespace quorate::sql {

std::span<const FunctionInfo> demo_functions();
// By qualified name.
bool is_demo_function(std::string_view name);

}  // namespace quorate::sql
