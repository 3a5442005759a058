// Reading the past: AS OF SYSTEM TIME. The transaction reads at the moment that was named, by the
// catalog as it was then, and writes nothing; versions stay for a while only (range/eval/cmd_gc).
#pragma once

#include <span>

#include "sql/plan/cached_statement.h"

namespace quorate::sql {

class SessionContext;

// Those of a statement, for AS OF SYSTEM TIME $n.
struct MomentParameters {
  std::span<const Type> types;
  std::span<const Datum> values;
};

// Before the transaction's first query. A statement without the clause changes nothing.
Status set_as_of(SessionContext& session, const ParsedStatement& parsed, MomentParameters params);
// 0A000 if such a statement can't have the clause.
Status check_as_of(const ParsedStatement& parsed);
// Adds the clause's parameter to those of a statement that is prepared. Without a type it is text.
Status declare_as_of(const ParsedStatement& parsed, std::vector<Type>* params);
// SET TRANSACTION SNAPSHOT, with what pg_export_snapshot() gave.
Status import_snapshot(SessionContext& session, const std::string& identifier);
Status look_back(SessionContext& session, const ParsedStatement& parsed,
                 MomentParameters params = {});
Status past_error(const SessionContext& session, Status failure);
// What AS OF SYSTEM TIME says, in microseconds since 2000-01-01.
Result<int64_t> moment_of(const SessionContext& session, std::string_view text);
// Such a time as a backup takes it, which converts it by its own clock offsets. It stands for the
// first timestamp of its microsecond (safety: one-moment). 22023 if there is none.
Result<Timestamp> timestamp_of_moment(int64_t micros);
// The timestamp of this cluster that AS OF SYSTEM TIME names, by the same rule. 22023 unless it is past.
Result<Timestamp> past_timestamp(const SessionContext& session, std::string_view text);
// 22023.
Status bad_moment(std::string message);

}  // namespace quorate::sql
