// BACKUP, SHOW BACKUPS, CHECK BACKUP and RESTORE (sql/context/backups.h).
#include "sql/commands/await_job.h"
#include "sql/commands/handlers.h"
#include "sql/context/backups.h"
#include "sql/context/past.h"
#include "values/functions/registry.h"
#include "values/types/date_time.h"
#include "values/types/interval.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

using BackupVerb = BackupStatement::Verb;

constexpr int64_t kRetentionMicrosMax = 36'600 * kMicrosPerDay;

// One row, with the columns that it stands in.
struct BackupRow {
  void add(std::string name, Oid type, Datum value) {
    columns.push_back({.name = std::move(name), .type = Type{type, -1}});
    values.push_back(std::move(value));
  }
  void text(std::string name, std::string_view value) {
    add(std::move(name), oid::kText, Datum::of_bytes(value));
  }
  void number(std::string name, uint64_t value) {
    add(std::move(name), oid::kInt8, Datum::of_int(static_cast<int64_t>(value)));
  }
  void time(std::string name, Timestamp value) {
    add(std::move(name), oid::kTimestamptz,
        Datum::of_int(static_cast<int64_t>(value.micros()) - kEpochMicros));
  }

  Columns columns;
  std::vector<Datum> values;
};

BackupRow listed_backup_row(const ListedBackup& backup, Timestamp now) {
  const uint64_t age = std::max(now, backup.restorable_to).micros() - backup.restorable_to.micros();
  const Interval seconds{.micros = static_cast<int64_t>(age) / kMicrosPerSecond * kMicrosPerSecond};
  BackupRow row;
  row.text("url", backup.url);
  row.text("folder", backup.folder);
  row.text("kind", backup.kind);
  row.time("restorable_from", backup.restorable_from);
  row.time("restorable_to", backup.restorable_to);
  row.add("recovery_point_age", oid::kInterval, justify_hours(seconds).to_datum());
  row.number("rows", backup.rows);
  row.number("bytes", backup.bytes);
  row.add("encrypted", oid::kBool, Datum::of_bool(backup.encrypted));
  return row;
}

BackupRow backup_job_row(const BackupStatement& s, uint64_t id, const BackupOutcome& outcome) {
  BackupRow row;
  row.number("job_id", id);
  if (s.detached) return row;
  if (s.verb == BackupVerb::kBackup) row.text("kind", outcome.kind);
  if (s.verb == BackupVerb::kCheck) {
    row.number("objects", outcome.objects);
  } else {
    row.time("as_of", outcome.as_of);
    row.number("rows", outcome.rows);
  }
  row.number("bytes", outcome.bytes);
  return row;
}

Columns backup_columns(const BackupStatement& s) {
  return (s.verb == BackupVerb::kShow ? listed_backup_row({}, {}) : backup_job_row(s, 0, {}))
      .columns;
}

// Afterwards the session holds nothing that a schema change would wait for.
Result<Backups*> enter_backups(const CommandContext& call, const BackupStatement& s) {
  SessionContext& session = call.session;
  const std::string name(s.verb == BackupVerb::kShow ? "SHOW BACKUPS" : call.statement->tag);
  if (!session.rights().superuser()) return denied("must be superuser to run " + name);
  RETURN_IF_ERROR(require_jobs(session, name));
  RETURN_IF_ERROR(check_result_formats(call.formats.size(), backup_columns(s).size()));
  Backups* backups = session.node.server->backups();
  if (backups == nullptr) return unimplemented(name + " on this server");
  session.versions.drop_catalog();
  session.transaction.locks.release_since(0);
  return backups;
}

Result<int64_t> backup_retention(const SessionContext& session, const std::string& text) {
  ASSIGN_OR_RETURN(const Interval kept, parse_interval(text, -1, session.eval.io.interval_style));
  // Years and months count at their longest, so that nothing goes early.
  const __int128 days = __int128{366} * (kept.months / 12) + 31 * (kept.months % 12) + kept.days;
  const __int128 micros = days * kMicrosPerDay + kept.micros;
  if (micros <= 0 || micros > kRetentionMicrosMax)
    return invalid_argument("retention must be above zero and at most 100 years");
  // As an interval, '14' would be 14 seconds.
  if (text.find_first_not_of("0123456789.+ ") == std::string::npos)
    return invalid_argument("retention needs a unit").with_hint("For example: '14 days'.");
  return static_cast<int64_t>(micros);
}

Result<uint64_t> backup_rate(SessionContext& session, const std::string& text) {
  constexpr Oid kPgSizeBytes = 3334;
  const Datum size = Datum::of_bytes(text);
  ASSIGN_OR_RETURN(const Datum bytes, find_function(kPgSizeBytes)->fn(session.eval, {&size, 1}));
  if (bytes.as_int() <= 0) return invalid_argument("rate must be above zero");
  return static_cast<uint64_t>(bytes.as_int());
}

// A backup's time may be ahead of this cluster's clock, so the future is not refused.
Result<Timestamp> restore_moment(const SessionContext& session, const std::string& text) {
  ASSIGN_OR_RETURN(const int64_t micros, moment_of(session, text));
  if (micros <= -kEpochMicros) return bad_moment("the timestamp is too far in the past");
  const uint64_t since_1970 = static_cast<uint64_t>(micros) + kEpochMicros;
  if (since_1970 >= Timestamp::max().micros())
    return bad_moment("the timestamp is too far in the future");
  return Timestamp::from_micros(since_1970 + 1).prev();
}

Result<Task<Result<uint64_t>>> start_backup_job(SessionContext& session, const BackupStatement& s,
                                                Backups& backups) {
  const BackupLocation location{*s.url, s.passphrase.value_or("")};
  const Oid role = session.roles.current();
  if (s.verb == BackupVerb::kCheck) return backups.start_check({location, role}, session.cancel);
  if (s.verb == BackupVerb::kRestore) {
    RestoreRequest request{location, role};
    if (s.as_of) {
      ASSIGN_OR_RETURN(request.as_of, restore_moment(session, *s.as_of));
    }
    return backups.start_restore(std::move(request), session.cancel);
  }
  BackupRequest request{location, role, s.full};
  if (s.retention) {
    ASSIGN_OR_RETURN(request.retention_micros, backup_retention(session, *s.retention));
  }
  if (s.rate) {
    ASSIGN_OR_RETURN(request.bytes_per_second, backup_rate(session, *s.rate));
  }
  return backups.start_backup(std::move(request), session.cancel);
}

}  // namespace

Task<Status> run_backup_job(CommandContext call, const BackupStatement* s) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(Backups* const backups, enter_backups(call, *s));
  CO_ASSIGN_OR_RETURN(auto starting, start_backup_job(session, *s, *backups));
  CO_ASSIGN_OR_RETURN(const uint64_t id, co_await starting);
  BackupOutcome outcome;
  if (!s->detached) {
    CO_ASSIGN_OR_RETURN(const Bytes result, co_await await_job(call, id));
    CO_RETURN_IF_ERROR(decode(result, outcome));
    // Another node may have finished it. The restore stands, whatever comes of this.
    if (s->verb == BackupVerb::kRestore)
      (void)co_await session.node.catalog.catch_up(session.cancel);
  }
  for (const std::string& notice : outcome.notices) call.inform(notice);
  const BackupRow row = backup_job_row(*s, id, outcome);
  const std::vector<std::vector<Datum>> rows(1, row.values);
  CO_RETURN_IF_ERROR(call.tell_rows(row.columns, rows));
  co_return co_await call.finish();
}

Task<Status> show_backups(CommandContext call, const BackupStatement* s) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(Backups* const backups, enter_backups(call, *s));
  std::optional<BackupLocation> location;
  if (s->url) location = BackupLocation{*s->url, s->passphrase.value_or("")};
  CO_ASSIGN_OR_RETURN(const auto listed, co_await backups->list(location, session.cancel));
  const Timestamp now = session.node.client.now();
  std::vector<std::vector<Datum>> rows;
  for (const ListedBackup& backup : listed) rows.push_back(listed_backup_row(backup, now).values);
  CO_RETURN_IF_ERROR(call.tell_rows(backup_columns(*s), rows));
  co_return co_await call.finish();
}

Task<Result<Columns>> describe_backup(SessionContext*, const BackupStatement* s) {
  co_return backup_columns(*s);
}

}  // namespace quorate::sql::commands
