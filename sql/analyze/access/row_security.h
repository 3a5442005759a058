// Row-level security in the analyzer (safety: row-security).
#pragma once

#include "sql/analyze/analyzer.h"

namespace quorate::sql {

// Gives an analyzed statement its Relation::policy and Query::policy_checks, at all depths. What
// the policies read joins the analyzer's AccessList, so that is checked afterwards.
Status apply_policies(Analyzer& analyzer, Query& statement);

// CREATE, ALTER and DROP POLICY, and COMMENT ON POLICY; nullopt for other statements.
Result<std::optional<Ddl>> analyze_policy_ddl(const ParsedStatement& parsed, Analyzer& analyzer);

}  // namespace quorate::sql
