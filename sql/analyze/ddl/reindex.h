// REINDEX.
#pragma once

#include "sql/analyze/analyzer.h"
#include "sql/analyze/statement.h"

struct PgQuery__ReindexStmt;

namespace quorate::sql {

Result<StatementBody> analyze_reindex(Analyzer& a, const PgQuery__ReindexStmt& s);

}  // namespace quorate::sql
