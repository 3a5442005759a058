// Statistics objects in the catalogs.
#pragma once

#include "sql/system/catalog_functions.h"

namespace quorate::sql::system {

inline constexpr Oid kStatisticsClass = 3381;

std::span<const SystemRelation> statistics_object_tables();
std::span<const FunctionInfo> statistics_object_functions();

}  // namespace quorate::sql::system
