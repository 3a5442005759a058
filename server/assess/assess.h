// `quorate assess`: what in a PostgreSQL schema is refused or behaves differently.
//
//   dump_reader ──statements──▶ schema_trial ──▶ a node in a temporary directory
//                                    └── findings: remedies for its errors, questions to its catalog
//
// The schema is really made, so the report can't drift from what a node accepts.
#pragma once

#include <string>

#include "base/status.h"

namespace quorate::server {

inline constexpr int kExitRefused = 3;

// Prints the report, and returns the number of refusals. It only reads its sources.
// `queries` names the application's statements (query_source.h), or is empty.
Result<size_t> assess(const std::string& source, const std::string& queries);

}  // namespace quorate::server
