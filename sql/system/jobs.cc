// quorate.jobs and pg_stat_progress_create_index: the index builds of the cluster.
#include "sql/system/access/access.h"
#include "sql/system/cluster_tables.h"
#include "sql/system/session_lists.h"
#include "values/types/date_time.h"

namespace quorate::sql::system {
namespace {

struct ShownBuild {
  IndexBuild build;
  Oid database = 0;
  Datum database_name, table, index, command, phase, done, total;
};

// Those that the role may see.
runtime::Task<Result<std::vector<ShownBuild>>> shown_builds(const SystemTableContext* context) {
  std::vector<ShownBuild> out;
  const auto* session = context->session;
  if (session == nullptr) co_return std::move(out);
  CO_ASSIGN_OR_RETURN(const auto builds, co_await session->index_builds());
  const Rights rights = rights_of(context->eval);
  for (const IndexBuild& build : builds) {
    const IndexDescriptor* index = build.unfinished_in(*context->catalog);
    if (index == nullptr || !(rights.acts_as(build.role) || rights.acts_as(kReadAllStatsRole)))
      continue;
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

runtime::Task<Status> fill_jobs(SystemTableContext context, Rows* out) {
  CO_ASSIGN_OR_RETURN(const auto builds, co_await shown_builds(&context));
  static constexpr std::string_view kStates[] = {"running", "paused",
                                                 "canceling"};  // by JobRequest
  for (const ShownBuild& s : builds) {
    CO_ASSIGN_OR_RETURN(const JobRequest request,
                        co_await context.session->job_request(s.build.index));
    out->add({num(s.build.index), s.command, s.database_name, s.table, s.index, s.phase,
              num(static_cast<int64_t>(s.build.node.value)), s.done, s.total, num(s.build.resumed),
              num(static_cast<int64_t>(s.build.started.micros()) - kEpochMicros),
              text(kStates[static_cast<size_t>(request)])});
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
     "started_at timestamptz, state text",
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
