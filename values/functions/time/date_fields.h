// extract(), date_part(), date_trunc() and date_bin(): rows of the registry.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

std::span<const FunctionInfo> date_field_functions();

}  // namespace quorate::sql
