// quorate.jobs and pg_stat_progress_create_index: the jobs of the cluster.
#include "sql/jobs/job_table.h"
#include "sql/system/access/access.h"
#include "sql/system/cluster_tables.h"
#include "sql/system/session_lists.h"
#include "values/types/time/date_time.h"
#include "values/types/time/interval.h"

namespace quorate::sql::system {
namespace {

struct ShownBuild {
  IndexBuild build;
  Oid database = 0;
  Datum database_name, table, index, command, phase, done, total;
};

bool may_see_job(const Rights& rights, Oid role) {
  return rights.acts_as(role) || rights.acts_as(kReadAllStatsRole);
}

// Those that the role may see.
runtime::Task<Result<std::vector<ShownBuild>>> shown_builds(const SystemTableContext* context) {
  std::vector<ShownBuild> out;
  const auto* session = context->session;
  if (session == nullptr) co_return std::move(out);
  CO_ASSIGN_OR_RETURN(const auto builds, co_await session->index_builds());
  const Rights rights = rights_of(context->eval);
  for (const IndexBuild& build : builds) {
    const IndexDescriptor* index = build.unfinished_in(*context->catalog);
    if (index == nullptr || !may_see_job(rights, build.role)) continue;
    const TablePtr table = context->catalog->table(build.table);
    ShownBuild& s = out.emplace_back();
    s.build = build;
    s.database = context->catalog->schema(table->schema)->database;
    for (const DatabaseDescriptor* d : context->catalog->databases())
      if (d->oid == s.database) s.database_name = text(d->name);
    s.table = text(table->name);
    s.index = text(index->name);
    s.command = text(build.concurrently ? "CREATE INDEX CONCURRENTLY" : "CREATE INDEX");
    s.phase = text(index->state == SchemaState::kDeleteOnly ? "waiting for writers before build"
                                                            : "building index: scanning table");
    s.done = num(static_cast<int64_t>(build.rows));
    s.total = num(std::max(s.done.as_int(), static_cast<int64_t>(session->estimated_rows(*table))));
  }
  co_return std::move(out);
}

Datum job_time(const SessionLists& session, Timestamp time) {
  return time ? num(session.time_of(time)) : null();
}

void add_build_job(const SessionLists& session, const ShownBuild& s, JobRequest request,
                   Rows* out) {
  const auto done = static_cast<double>(s.done.as_int());
  const auto total = static_cast<double>(s.total.as_int());
  out->add({num(s.build.index), s.command, s.database_name, s.table, s.index, s.phase,
            num(static_cast<int64_t>(s.build.node.value)), s.done, s.total, num(s.build.resumed),
            job_time(session, s.build.started), text(job_state_name(request)), null(),
            total > 0 ? real(done / total) : null(), null(), null(), null(), null(), null()});
}

Datum recovery_point_age(const SessionLists& session, const StoredJob& job, int64_t now) {
  if (!job.progress.recovery_point || job.record.has_ended()) return null();
  const int64_t age = now - session.time_of(job.progress.recovery_point);
  return Interval{.micros = std::max<int64_t>(age, 0) / 1000 * 1000}.to_datum();
}

void add_stored_job(const SessionLists& session, const StoredJob& job, JobRequest request,
                    int64_t now, const Rights& reader, Rows* out) {
  const JobRecord& r = job.record;
  const JobProgress& p = job.progress;
  const std::optional<double> fraction = job.fraction();
  const std::optional<int64_t> left = job.micros_left();
  const Status& error = r.error.ok() ? p.setback : r.error;
  std::string message = error.message();
  if (!error.fields().detail.empty()) message += "\n" + error.fields().detail;
  if (!r.error.ok() && !p.setback.ok()) message += "\nUndoing it: " + p.setback.message();
  // A message may quote a row, which is not for those who only monitor the job.
  if (!reader.acts_as(r.role)) message = fmt::format("SQLSTATE {}", error.sqlstate().view());
  out->add({num(static_cast<int64_t>(r.id)), text(job_command(r.type)), null(), null(), null(),
            r.has_ended() || p.phase.empty() ? null() : text(p.phase),
            r.node ? num(static_cast<int64_t>(r.node.value)) : null(),
            num(static_cast<int64_t>(p.rows)), null(), num(r.takeovers),
            job_time(session, r.started), text(job_state_name(r, request)), text(r.description),
            fraction ? real(*fraction) : null(),
            left && request == JobRequest::kRun ? Interval{.micros = *left}.to_datum() : null(),
            job_time(session, r.ended), error.ok() ? null() : text(message),
            job_time(session, p.recovery_point), recovery_point_age(session, job, now)});
}

runtime::Task<Status> fill_jobs(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto jobs, co_await context.session->stored_jobs());
  for (const StoredJob& job : jobs) {
    if (!may_see_job(rights_of(context.eval), job.record.role)) continue;
    JobRequest request = JobRequest::kRun;
    if (!job.record.has_ended()) {
      CO_ASSIGN_OR_RETURN(request, co_await context.session->job_request(job.record.id));
    }
    add_stored_job(*context.session, job, request, context.eval->statement_micros,
                   rights_of(context.eval), out);
  }
  CO_ASSIGN_OR_RETURN(const auto builds, co_await shown_builds(&context));
  for (const ShownBuild& s : builds) {
    CO_ASSIGN_OR_RETURN(const JobRequest request,
                        co_await context.session->job_request(s.build.index));
    add_build_job(*context.session, s, request, out);
  }
  co_return Status();
}

runtime::Task<Status> fill_index_progress(SystemTableContext context, Rows* out) {
  CO_ASSIGN_OR_RETURN(const auto builds, co_await shown_builds(&context));
  for (const ShownBuild& s : builds)
    out->add({s.build.resumed == 0 ? num(s.build.pid) : null(), num(s.database), s.database_name,
              num(s.build.table), num(s.build.index), s.command, s.phase, num(0), num(0), num(0),
              num(0), num(0), s.total, s.done, num(0), num(0)});
  co_return Status();
}

constexpr SystemRelation kJobTables[] = {
    {kQuorateSchema, 13935, "jobs", 'v',
     "job_id oid, command text, database_name text, table_name text, index_name text, "
     "phase text, node_id int8, rows_done int8, rows_estimated int8, resumed int8, "
     "started_at timestamptz, state text, description text, fraction float8, "
     "time_left interval, ended_at timestamptz, error text, recovery_point timestamptz, "
     "recovery_point_age interval",
     nullptr, fill_jobs},
    {kPgCatalog, 12047, "pg_stat_progress_create_index", 'v',
     "pid int4, datid oid, datname name, relid oid, index_relid oid, command text, "
     "phase text, lockers_total int8, lockers_done int8, current_locker_pid int8, "
     "blocks_total int8, blocks_done int8, tuples_total int8, tuples_done int8, "
     "partitions_total int8, partitions_done int8",
     nullptr, fill_index_progress},
};

}  // namespace

std::span<const SystemRelation> job_tables() { return kJobTables; }

}  // namespace quorate::sql::system
