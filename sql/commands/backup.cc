// BACKUP, SHOW BACKUPS, CHECK BACKUP, RESTORE and ATTACH BACKUP (sql/context/backups.h).
#include "sql/commands/await_job.h"
#include "sql/commands/dispatch.h"
#include "sql/commands/handlers.h"
#include "sql/context/backups.h"
#include "sql/context/past.h"
#include "values/functions/registry.h"
#include "values/types/time/date_time.h"
#include "values/types/time/interval.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

using BackupVerb = BackupStatement::Verb;

constexpr int64_t kRetentionMicrosMax = 36'600 * kMicrosPerDay;
constexpr int64_t kPeriodMicrosLeast = 100'000, kPeriodMicrosMax = 3600 * kMicrosPerSecond;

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

BackupRow attachment_row(const AttachOutcome& outcome) {
  BackupRow row;
  row.time("as_of", outcome.as_of);
  row.number("tables", outcome.tables);
  return row;
}

Status tell_backup_row(const CommandContext& call, const BackupRow& row,
                       const std::vector<std::string>& notices) {
  for (const std::string& notice : notices) call.inform(notice);
  const std::vector<std::vector<Datum>> rows(1, row.values);
  return call.tell_rows(row.columns, rows);
}

Columns backup_columns(const BackupStatement& s) {
  if (s.verb == BackupVerb::kAttach) return attachment_row({}).columns;
  return (s.verb == BackupVerb::kShow ? listed_backup_row({}, {}) : backup_job_row(s, 0, {}))
      .columns;
}

// Afterwards a statement that runs alone holds nothing that a schema change would wait for.
Result<Backups*> enter_backups(const CommandContext& call, const BackupStatement& s) {
  SessionContext& session = call.session;
  const std::string name(s.verb == BackupVerb::kShow ? "SHOW BACKUPS" : call.statement->tag);
  if (!session.rights().superuser()) return denied("must be superuser to run " + name);
  RETURN_IF_ERROR(check_result_formats(call.formats.size(), backup_columns(s).size()));
  Backups* backups = session.node.server->backups();
  if (backups == nullptr) return unimplemented(name + " on this server");
  if (!runs_alone(call)) return backups;
  session.versions.drop_catalog();
  session.transaction.locks.release_since(0);
  return backups;
}

Result<int64_t> backup_interval_micros(const SessionContext& session, const std::string& option,
                                       const std::string& text) {
  ASSIGN_OR_RETURN(const Interval span, parse_interval(text, -1, session.eval.io.interval_style));
  // As an interval, '14' would be 14 seconds.
  if (text.find_first_not_of("0123456789.+ ") == std::string::npos)
    return invalid_argument(option + " needs a unit").with_hint("For example: '5s' or '14 days'.");
  // Years and months count at their longest, so that nothing goes early.
  const __int128 days = __int128{366} * (span.months / 12) + 31 * (span.months % 12) + span.days;
  return static_cast<int64_t>(
      std::clamp<__int128>(days * kMicrosPerDay + span.micros, 0, INT64_MAX));
}

Result<uint64_t> backup_rate(SessionContext& session, const std::string& text) {
  constexpr Oid kPgSizeBytes = 3334;
  const Datum size = Datum::of_bytes(text);
  ASSIGN_OR_RETURN(const Datum bytes, find_function(kPgSizeBytes)->fn(session.eval, {&size, 1}));
  if (bytes.as_int() <= 0) return invalid_argument("rate must be above zero");
  return static_cast<uint64_t>(bytes.as_int());
}

// A backup's time may be ahead of this cluster's clock, so the future is not refused.
Result<std::optional<Timestamp>> moment_in_backup(const SessionContext& session,
                                                  const BackupStatement& s) {
  std::optional<Timestamp> moment;
  if (!s.as_of) return moment;
  ASSIGN_OR_RETURN(const int64_t micros, moment_of(session, *s.as_of));
  ASSIGN_OR_RETURN(moment, timestamp_of_moment(micros));
  if (session.node.client.planted.has<"backup_moment_later">())
    moment = moment->add_micros(1).prev();
  return moment;
}

BackupLocation backup_location(const BackupStatement& s) {
  return {*s.url, s.passphrase.value_or("")};
}

Result<BackupRequest> backup_request(SessionContext& session, const BackupStatement& s) {
  BackupRequest request{backup_location(s), session.roles.current(), s.full};
  request.continuous = s.continuous;
  request.new_folder = s.new_folder;
  if (s.retention) {
    ASSIGN_OR_RETURN(request.retention_micros,
                     backup_interval_micros(session, "retention", *s.retention));
    if (request.retention_micros <= 0 || request.retention_micros > kRetentionMicrosMax)
      return invalid_argument("retention must be above zero and at most 100 years");
  }
  if (s.period) {
    if (!s.continuous) return invalid_argument("period needs the option continuous");
    ASSIGN_OR_RETURN(request.period_micros, backup_interval_micros(session, "period", *s.period));
    if (request.period_micros < kPeriodMicrosLeast || request.period_micros > kPeriodMicrosMax)
      return invalid_argument("period must be between 100 ms and 1 hour");
  }
  if (s.rate) {
    ASSIGN_OR_RETURN(request.bytes_per_second, backup_rate(session, *s.rate));
  }
  return request;
}

Result<RestoreRequest> restore_request(const SessionContext& session, const BackupStatement& s) {
  RestoreRequest request{backup_location(s), session.roles.current()};
  ASSIGN_OR_RETURN(request.as_of, moment_in_backup(session, s));
  if (s.database) request.scope = RestoreRequest::Scope::kDatabase;
  if (!s.tables.empty()) request.scope = RestoreRequest::Scope::kTables;
  request.database = s.database.value_or("");
  request.target_database = session.state.database;
  request.into = s.name;
  const std::vector<std::string> path = session.search_path();
  for (const QualifiedName& table : s.tables)
    request.tables.push_back(
        {table.database.empty() ? session.state.about.database : table.database,
         table.schema.empty() ? path : std::vector{table.schema}, table.name});
  return request;
}

Result<AttachRequest> attach_request(const SessionContext& session, const BackupStatement& s) {
  AttachRequest request{backup_location(s), session.roles.current()};
  ASSIGN_OR_RETURN(request.as_of, moment_in_backup(session, s));
  request.database = s.database.value_or(session.state.about.database);
  request.target_database = session.state.database;
  request.name = s.name;
  return request;
}

Result<Task<Result<uint64_t>>> start_backup_job(SessionContext& session, const BackupStatement& s,
                                                Backups& backups) {
  if (s.verb == BackupVerb::kCheck)
    return backups.start_check({backup_location(s), session.roles.current()}, session.cancel);
  if (s.verb == BackupVerb::kRestore) {
    ASSIGN_OR_RETURN(RestoreRequest request, restore_request(session, s));
    return backups.start_restore(std::move(request), session.cancel);
  }
  ASSIGN_OR_RETURN(BackupRequest request, backup_request(session, s));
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
  for (const LeftOutKey& key : outcome.keys)
    if (!key.subject.empty()) outcome.notices.push_back(key.notice());
  CO_RETURN_IF_ERROR(tell_backup_row(call, backup_job_row(*s, id, outcome), outcome.notices));
  co_return co_await call.finish();
}

Task<Status> attach_backup(CommandContext call, const BackupStatement* s) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(Backups* const backups, enter_backups(call, *s));
  CO_ASSIGN_OR_RETURN(const AttachRequest request, attach_request(session, *s));
  CO_ASSIGN_OR_RETURN(const AttachOutcome outcome,
                      co_await backups->attach(request, session.cancel));
  // It is attached, whatever comes of this.
  (void)co_await session.node.catalog.catch_up(session.cancel);
  CO_RETURN_IF_ERROR(tell_backup_row(call, attachment_row(outcome), outcome.notices));
  co_return co_await call.finish();
}

Task<Status> show_backups(CommandContext call, const BackupStatement* s) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(Backups* const backups, enter_backups(call, *s));
  std::optional<BackupLocation> location;
  if (s->url) location = backup_location(*s);
  CO_ASSIGN_OR_RETURN(const auto listed, co_await backups->list(location, session.cancel));
  const Timestamp now = session.node.client.clock_offsets()->to_wall(session.node.client.now());
  std::vector<std::vector<Datum>> rows;
  for (const ListedBackup& backup : listed) rows.push_back(listed_backup_row(backup, now).values);
  CO_RETURN_IF_ERROR(call.tell_rows(backup_columns(*s), rows));
  co_return co_await call.finish();
}

Task<Result<Columns>> describe_backup(SessionContext*, const BackupStatement* s) {
  co_return backup_columns(*s);
}

}  // namespace quorate::sql::commands
