// lo_create(), lo_open(), loread() and the other functions on large objects.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql::large_objects {

std::span<const FunctionInfo> functions();

}  // namespace quorate::sql::large_objects
