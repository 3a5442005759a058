// The one call of PostgreSQL's grammar (libpg_query). The library checks neither its stack nor all
// of its allocations, so both are seen to here.
#pragma once

#include <memory_resource>
#include <string>

#include "base/status.h"

struct PgQuery__ParseResult;

namespace quorate::sql {

// Before each call of the library. Throws OutOfMemory.
void prepare_parser_thread();

// The tree of a text, which lives in `memory`. 42601; 54001 beyond kTreeDepthMax levels; 53200.
Result<PgQuery__ParseResult*> run_grammar(const std::string& sql,
                                          std::pmr::memory_resource* memory);

}  // namespace quorate::sql
