// The error for a prepared statement whose columns a schema change has altered. Drivers prepare
// the statement again when they get it, so pgwire sends it exactly as PostgreSQL does.
#pragma once

#include "base/status.h"

namespace quorate::sql {

inline constexpr std::string_view kChangedResult = "cached plan must not change result type";

inline Status changed_result() {
  return failed_precondition(std::string(kChangedResult), sqlstate::kFeatureNotSupported);
}
inline bool is_changed_result(const Status& s) {
  return s.sqlstate() == sqlstate::kFeatureNotSupported && s.message() == kChangedResult;
}

}  // namespace quorate::sql
