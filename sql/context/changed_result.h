// The error for a prepared statement whose columns a schema change has altered. Drivers prepare
// the statement again when they get it, so pgwire sends it exactly as PostgreSQL does.
#pragma once

#include "base/status.h"

namespace quorate::sql {

// No other error has this class together with this SQLSTATE.
inline Status changed_result() {
  return failed_precondition("cached plan must not change result type",
                             sqlstate::kFeatureNotSupported);
}
inline bool is_changed_result(const Status& s) {
  return s.code() == StatusCode::kFailedPrecondition &&
         s.sqlstate() == sqlstate::kFeatureNotSupported;
}

}  // namespace quorate::sql
