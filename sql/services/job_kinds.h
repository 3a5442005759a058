// The kinds of job that have records of their own. They are stateless, and shared by all threads.
#pragma once

#include <span>

#include "sql/schema/schema_change.h"

namespace quorate::sql {

inline std::span<const JobKind* const> job_kinds() {
  static const JobKind* const kinds[] = {&index_build_jobs()};
  return kinds;
}

}  // namespace quorate::sql
