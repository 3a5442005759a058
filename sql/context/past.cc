#include "sql/context/past.h"

#include <fmt/format.h>

#include <charconv>

#include "base/mark.h"
#include "sql/context/context.h"
#include "values/types/date_time.h"
#include "values/types/interval.h"

namespace quorate::sql {

namespace {

constexpr int64_t kDaysOfMonth = 30;
constexpr SqlState kSnapshotTooOld("72000");

// '-10s' counts from now, by the clock that rows are written with; everything else is a timestamp
// with time zone.
Result<int64_t> moment_of(const SessionContext& session, std::string_view text) {
  if (text.starts_with('-')) {
    ASSIGN_OR_RETURN(const Interval ago, parse_interval(text, -1, session.eval.io.interval_style));
    const __int128 now = __int128{session.node.client.now().micros()} - kEpochMicros;
    const __int128 days = ago.days + __int128{kDaysOfMonth} * ago.months;
    return static_cast<int64_t>(
        std::clamp<__int128>(now + ago.micros + days * kMicrosPerDay, INT64_MIN, INT64_MAX));
  }
  ASSIGN_OR_RETURN(const Datum moment, timestamp_input(text, -1, true, session.eval.io));
  return moment.as_int();
}

}  // namespace

Status bad_moment(std::string message) {
  return invalid_argument("AS OF SYSTEM TIME: " + std::move(message),
                          sqlstate::kInvalidParameterValue);
}

Status set_as_of(SessionContext& session, std::string_view text) {
  if (text.empty()) return Status();
  if (session.transaction.txn != nullptr) {
    return failed_precondition("AS OF SYSTEM TIME must be given before any query",
                               sqlstate::kActiveSqlTransaction);
  }
  ASSIGN_OR_RETURN(const int64_t micros, moment_of(session, text));
  if (micros <= -kEpochMicros) return bad_moment("the timestamp is too far in the past");
  // A Timestamp ends in 2112, and would wrap around.
  const auto moment = Timestamp::from_micros(
      std::min(static_cast<uint64_t>(micros) + kEpochMicros, Timestamp::max().micros()));
  if (moment >= session.node.client.now()) return bad_moment("the timestamp is in the future");
  session.transaction.modes.as_of = moment;
  session.transaction.modes.read_only = true;
  session.versions.drop_catalog();
  return Status();
}

Status import_snapshot(SessionContext& session, const std::string& identifier) {
  if (session.transaction.txn != nullptr || session.transaction.modes.as_of)
    return failed_precondition("SET TRANSACTION SNAPSHOT must be called before any query",
                               sqlstate::kActiveSqlTransaction);
  if (session.transaction.modes.isolation.value_or(session.settings.typed().default_isolation) ==
      range::Isolation::kReadCommitted)
    return invalid_argument(
        "a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE "
        "READ",
        sqlstate::kFeatureNotSupported);
  Timestamp moment;
  std::from_chars(identifier.data(), identifier.data() + identifier.size(), moment.packed, 16);
  if (!moment || identifier != fmt::format("{:016X}", moment.packed) ||
      moment >= session.node.client.now())
    return invalid_argument("invalid snapshot identifier: \"" + identifier + "\"");
  session.transaction.modes.as_of = moment;
  session.transaction.modes.read_only = true;
  session.versions.drop_catalog();
  return Status();
}

// Before a statement of its own is analyzed; transactions are told when they begin.
Status look_back(SessionContext& session, const ParsedStatement& parsed) {
  const std::string_view tag = parsed.tag();
  if (parsed.as_of().empty() || session.transaction.block == Block::kFailed ||
      parsed.is_transaction_control() || tag == "SET")
    return Status();
  if (tag != "SELECT" && tag != "EXPLAIN")
    return unimplemented("AS OF SYSTEM TIME in " + std::string(tag));
  if (session.transaction.block == Block::kExplicit) {
    return unimplemented("AS OF SYSTEM TIME of one statement in a transaction block")
        .with_hint("Begin the block with BEGIN AS OF SYSTEM TIME.");
  }
  return set_as_of(session, parsed.as_of());
}

// What is gone stays gone: no client should try again.
Status past_error(const SessionContext& session, Status failure) {
  if (!session.transaction.modes.as_of || failure.code() != StatusCode::kAborted) return failure;
  MARK("sql: the past that is asked for is gone");
  return Status(StatusCode::kFailedPrecondition, kSnapshotTooOld, "snapshot too old")
      .with_detail("Row versions at that timestamp may have been garbage collected.");
}

}  // namespace quorate::sql
