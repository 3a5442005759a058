#include "sql/routine/extra_checks.h"

#include <fmt/format.h>

namespace quorate::sql::routine {

CheckLevel level_of_check(const Host& host, std::string_view check) {
  const auto lists = [&](std::string_view setting) {
    const std::string list = host.setting(setting).value_or("");
    return list == "all" || list.find(check) != list.npos;
  };
  return lists("plpgsql.extra_errors")     ? CheckLevel::kError
         : lists("plpgsql.extra_warnings") ? CheckLevel::kWarning
                                           : CheckLevel::kOff;
}

Status report_finding(Host& host, CheckLevel level, const Status& finding) {
  if (level == CheckLevel::kOff) return {};
  return level == CheckLevel::kError ? finding : host.notice("WARNING", finding);
}

Status report_shadowings(Host& host, const Program& program) {
  const CheckLevel level = level_of_check(host, kShadowedVariables);
  for (const auto& [name, offset] : program.shadowings) {
    // Only an error is placed in the client's statement later.
    const int32_t position =
        level == CheckLevel::kError
            ? error_position(program.routine->body, static_cast<int32_t>(offset))
            : 0;
    RETURN_IF_ERROR(report_finding(
        host, level,
        invalid_argument("variable \"" + name + "\" shadows a previously defined variable",
                         sqlstate::kDuplicateAlias)
            .with_position(position)));
  }
  return {};
}

Status report_unequal_assignment(Host& host) {
  const CheckLevel level = level_of_check(host, kStrictMultiAssignment);
  if (level == CheckLevel::kOff) return {};
  return report_finding(
      host, level,
      invalid_argument("number of source and target fields in assignment does not match",
                       sqlstate::kDatatypeMismatch)
          .with_detail(fmt::format("{} check of {} is active.", kStrictMultiAssignment,
                                   level == CheckLevel::kError ? "extra_errors" : "extra_warnings"))
          .with_hint("Make sure the query returns the exact list of columns."));
}

}  // namespace quorate::sql::routine
