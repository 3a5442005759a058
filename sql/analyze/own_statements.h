// Analysis of the statements that PostgreSQL does not have (sql/parse/own_statements.h).
#pragma once

#include "sql/analyze/statement.h"

namespace quorate::sql {

class Analyzer;

// `parsed.own()` is set.
Result<StatementBody> analyze_own_statement(const ParsedStatement& parsed, Analyzer& a);

}  // namespace quorate::sql
