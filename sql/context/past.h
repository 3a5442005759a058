// Reading the past: AS OF SYSTEM TIME. The transaction reads at the moment that was named, by the
// catalog as it was then, and writes nothing; versions stay for a while only (range/eval/cmd_gc).
#pragma once

#include "sql/parse/parse.h"

namespace quorate::sql {

class SessionContext;

// Before the transaction's first query. An empty text changes nothing.
Status set_as_of(SessionContext& session, std::string_view text);
// SET TRANSACTION SNAPSHOT, with what pg_export_snapshot() gave.
Status import_snapshot(SessionContext& session, const std::string& identifier);
Status look_back(SessionContext& session, const ParsedStatement& parsed);
Status past_error(const SessionContext& session, Status failure);
// 22023.
Status bad_moment(std::string message);

}  // namespace quorate::sql
