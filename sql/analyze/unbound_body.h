// RETURN and BEGIN ATOMIC bodies that were stored without the meaning of their names: by release 0.2,
// or before cluster version 4. All that is known is what such a routine depends on. Its names are
// looked for among these objects first, so that a caller can't put others in their place.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/catalog/routine.h"

namespace quorate::sql {

// Null if it depends on none of that name.
TablePtr table_depended_on(const RoutineDescriptor& r, const AnalyzeContext& context,
                           std::string_view name);
// Itself too. `schema` may be empty.
std::vector<RoutinePtr> routines_depended_on(const RoutineDescriptor& r,
                                             const AnalyzeContext& context, std::string_view schema,
                                             std::string_view name, bool operators);
// For other names: removes the temporary schema from the search path. For a SECURITY DEFINER routine
// without a path of its own, also the schemas where its owner can't trust all who may create.
void narrow_search_path(const RoutineDescriptor& r, AnalyzeContext* context);

}  // namespace quorate::sql
