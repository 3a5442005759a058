// The functions of full-text search. sql/services/services.cc registers them; their operators and
// comparisons are rows of values/functions.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql::search {

std::span<const FunctionInfo> vector_functions();
std::span<const FunctionInfo> query_functions();
std::span<const FunctionInfo> document_functions();  // those that read texts

// Whether one of them, or an operator of one, has this name and these parameters.
bool has_signature(std::string_view name, std::span<const Oid> args);

// Whether it takes its letters from the database's LC_CTYPE, whatever collation its text has.
bool uses_database_ctype(const FunctionInfo& f);

}  // namespace quorate::sql::search
