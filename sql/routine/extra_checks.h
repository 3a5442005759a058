// The checks that plpgsql.extra_warnings and plpgsql.extra_errors turn on.
#pragma once

#include "sql/routine/host.h"
#include "sql/routine/program.h"

namespace quorate::sql::routine {

inline constexpr std::string_view kShadowedVariables = "shadowed_variables",
                                  kTooManyRows = "too_many_rows",
                                  kStrictMultiAssignment = "strict_multi_assignment";

enum class CheckLevel : uint8_t { kOff, kWarning, kError };

CheckLevel level_of_check(const Host& host, std::string_view check);
// Gives `finding` as an error, sends it as a warning, or drops it.
Status report_finding(Host& host, CheckLevel level, const Status& finding);
Status report_shadowings(Host& host, const Program& program);
// For a row that is assigned to more or fewer targets.
Status report_unequal_assignment(Host& host);

}  // namespace quorate::sql::routine
