// Errors as a job shows them: it has room for a message and a detail.
#pragma once

#include "base/status.h"

namespace quorate::replication {

inline Status with_detail_line(const Status& error, const std::string& line) {
  const std::string& detail = error.fields().detail;
  return Status(error).with_detail(detail.empty() ? line : detail + "\n" + line);
}

// The job's runner tries again after it.
inline Status as_passing(const Status& error) {
  return unavailable(error.message(), error.sqlstate()).with_detail(error.fields().detail);
}

}  // namespace quorate::replication
