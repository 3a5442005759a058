#include "sql/context/past.h"

#include <fmt/format.h>

#include <charconv>

#include "base/mark.h"
#include "sql/context/context.h"
#include "sql/context/staleness.h"
#include "sql/settings/cluster_settings.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"
#include "values/types/time/interval.h"

namespace quorate::sql {

namespace {

constexpr int64_t kDaysOfMonth = 30;

// The index of the parameter that a moment of the form $n names.
Result<size_t> moment_parameter(std::string_view moment, size_t count) {
  size_t number = 0;
  std::from_chars(moment.data() + 1, moment.data() + moment.size(), number);
  if (number > 0 && number <= count) return number - 1;
  return invalid_argument("there is no parameter " + std::string(moment),
                          sqlstate::kUndefinedParameter);
}

Result<std::string> moment_text(std::string_view moment, MomentParameters params) {
  if (!moment.starts_with('$')) return std::string(moment);
  ASSIGN_OR_RETURN(const size_t at, moment_parameter(moment, params.values.size()));
  if (params.values[at].is_null()) return bad_moment("the time must not be null");
  std::string text;
  output_text(params.types[at], params.values[at], IoContext(), text);
  if (params.types[at].oid == oid::kInterval && !text.starts_with('-'))
    return bad_moment("an interval must be negative");
  return text;
}

// The clause is of the transaction, or of the statement that is prepared.
bool passes_as_of_on(const ParsedStatement& parsed) {
  return parsed.is_transaction_control() || parsed.tag() == "SET" || parsed.tag() == "PREPARE";
}

}  // namespace

// '-10s' counts from now, by the clock that rows are written with; everything else is a timestamp
// with time zone.
Result<int64_t> moment_of(const SessionContext& session, std::string_view text) {
  if (text.starts_with('-')) {
    ASSIGN_OR_RETURN(const Interval ago, parse_interval(text, -1, session.eval.io.interval_style));
    const __int128 now = session.time_of(session.node.client.now());
    const __int128 days = ago.days + __int128{kDaysOfMonth} * ago.months;
    return static_cast<int64_t>(
        std::clamp<__int128>(now + ago.micros + days * kMicrosPerDay, INT64_MIN, INT64_MAX));
  }
  ASSIGN_OR_RETURN(const Datum moment, timestamp_input(text, -1, true, session.eval.io));
  return moment.as_int();
}

Result<Timestamp> timestamp_of_moment(int64_t micros) {
  if (micros <= -kEpochMicros) return bad_moment("the timestamp is too far in the past");
  const uint64_t since_1970 = static_cast<uint64_t>(micros) + kEpochMicros;
  if (since_1970 >= Timestamp::max().micros())
    return bad_moment("the timestamp is too far in the future");
  return Timestamp::from_micros(since_1970);
}

Result<Timestamp> past_timestamp(const SessionContext& session, std::string_view text) {
  ASSIGN_OR_RETURN(const int64_t named, moment_of(session, text));
  const int64_t micros = std::clamp(named, INT64_MIN / 4, INT64_MAX / 4);
  const std::shared_ptr<const ClockOffsets> offsets = session.node.client.clock_offsets();
  const Timestamp now = session.node.client.now();
  Timestamp moment = offsets->timestamp_at(micros + kEpochMicros, now);
  // If the clocks were set back meanwhile, then that time is longer ago than the interval says.
  if (const int64_t ago = session.time_of(now) - micros; text.starts_with('-') && ago > 0)
    moment.forward(Timestamp::from_micros(offsets->running_for(ago, now).micros()));
  if (!moment) return bad_moment("the timestamp is too far in the past");
  if (moment >= now) return bad_moment("the timestamp is in the future");
  return moment;
}

Status bad_moment(std::string message) {
  return invalid_argument("AS OF SYSTEM TIME: " + std::move(message),
                          sqlstate::kInvalidParameterValue);
}

Status check_as_of(const ParsedStatement& parsed) {
  const std::string_view tag = parsed.tag();
  if (parsed.as_of().empty() || passes_as_of_on(parsed) || tag == "SELECT" || tag == "EXPLAIN" ||
      tag == "COPY")
    return Status();
  return unimplemented("AS OF SYSTEM TIME in " + std::string(tag));
}

Status declare_as_of(const ParsedStatement& parsed, std::vector<Type>* params) {
  if (!parsed.as_of().starts_with('$') || parsed.tag() == "PREPARE") return Status();
  ASSIGN_OR_RETURN(const size_t at, moment_parameter(parsed.as_of(), UINT16_MAX));
  if (params->size() <= at) params->resize(at + 1, Type{oid::kUnknown, -1});
  Oid& type = (*params)[at].oid;
  if (type == oid::kUnknown) type = oid::kText;
  for (const Oid allowed :
       {oid::kText, oid::kVarchar, oid::kTimestamp, oid::kTimestamptz, oid::kInterval})
    if (type == allowed) return Status();
  return invalid_argument(
      "AS OF SYSTEM TIME: the parameter must be text, a timestamp or an interval",
      sqlstate::kDatatypeMismatch);
}

Status set_as_of(SessionContext& session, const ParsedStatement& parsed, MomentParameters params) {
  if (parsed.as_of().empty()) return Status();
  if (session.transaction.txn != nullptr) {
    return failed_precondition("AS OF SYSTEM TIME must be given before any query",
                               sqlstate::kActiveSqlTransaction);
  }
  ASSIGN_OR_RETURN(const std::string text, moment_text(parsed.as_of(), params));
  ASSIGN_OR_RETURN(const Timestamp moment, past_timestamp(session, text));
  withdraw_stale(session);
  session.transaction.modes.as_of = moment;
  session.transaction.modes.as_of_named = true;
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
  // The exporter's clock may be ahead of this one.
  const Timestamp latest =
      session.node.client.now().add_micros(session.node.catalog.max_clock_offset_micros());
  if (!moment || identifier != fmt::format("{:016X}", moment.packed) || moment >= latest)
    return invalid_argument("invalid snapshot identifier: \"" + identifier + "\"");
  session.transaction.modes.as_of = moment;
  session.transaction.modes.as_of_named = true;
  session.transaction.modes.read_only = true;
  session.versions.drop_catalog();
  return Status();
}

// Before a statement of its own is analyzed; transactions are told when they begin.
Status look_back(SessionContext& session, const ParsedStatement& parsed, MomentParameters params) {
  if (parsed.as_of().empty() || session.transaction.block == Block::kFailed ||
      passes_as_of_on(parsed))
    return Status();
  RETURN_IF_ERROR(check_as_of(parsed));
  if (session.in_routine()) return unimplemented("AS OF SYSTEM TIME in a routine");
  if (session.transaction.block == Block::kExplicit) {
    return unimplemented("AS OF SYSTEM TIME of one statement in a transaction block")
        .with_hint("Begin the block with BEGIN AS OF SYSTEM TIME.");
  }
  return set_as_of(session, parsed, params);
}

// What is gone stays gone: no client should try again.
Status past_error(const SessionContext& session, Status failure) {
  if (!session.transaction.modes.as_of || failure.code() != StatusCode::kAborted) return failure;
  if (session.transaction.modes.stale) return failure;  // the next try has a later moment
  MARK("sql: the past that is asked for is gone");
  return Status(StatusCode::kFailedPrecondition, sqlstate::kSnapshotTooOld, "snapshot too old")
      .with_detail("Row versions at that timestamp may have been garbage collected.")
      .with_hint(fmt::format(
          "Versions are kept for {}. ALTER SYSTEM SET quorate.history keeps them longer, but "
          "brings none back.",
          show_setting(session.settings, session.node.client, "quorate.history")->value));
}

}  // namespace quorate::sql
