// Inside the analyzer: statements on roles, owners and privileges.
#pragma once

#include "sql/analyze/analyzer.h"

struct PgQuery__RoleSpec;

namespace quorate::sql {

// nullopt for other statements.
Result<std::optional<Ddl>> analyze_access(const ParsedStatement& parsed, Analyzer& analyzer);
// The same for those on large objects. Call it first.
Result<std::optional<LargeObjectStatement>> analyze_large_object_statement(
    const ParsedStatement& parsed, Analyzer& analyzer);
Result<Oid> resolve_role(const AnalyzeContext& context, const PgQuery__RoleSpec& role);

}  // namespace quorate::sql
