// Index builds as jobs (sql/jobs/job.h). A job's id is its index's OID.
#include "base/mark.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/types.h"
#include "sql/jobs/job_control.h"
#include "sql/schema/changes.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int64_t kOwedBuildMicros = int64_t{7} * 86'400'000'000;

// By the newest version of the catalog, since a build may last long.
class NewestTypes final : public CatalogTypes {
 public:
  NewestTypes(const CatalogManager& manager, Oid database)
      : manager_(manager), database_(database) {}

 private:
  CatalogPtr catalog() const override { return manager_.last_known(); }
  Oid database() const override { return database_; }
  std::vector<std::string> path() const override { return {}; }
  const SystemTables* system_relations() const override { return nullptr; }

  const CatalogManager& manager_;
  const Oid database_;
};

// Only a session can run the routines of users, also those of casts and domains.
bool needs_session(const IndexDescriptor& index) {
  std::string sql = index.predicate_sql;
  for (const IndexColumn& key : index.columns) sql += " " + key.expression_sql;
  return !std::ranges::all_of(stored_references(sql), [](Oid oid) { return is_enum(oid); });
}

Job as_job(const IndexBuild& build) {
  return {.id = build.index,
          .role = build.role,
          .node = build.node,
          .claims = build.resumed,
          .started = build.started,
          .record = encode(build)};
}

Result<IndexBuild> as_build(const Job& job) {
  IndexBuild build;
  RETURN_IF_ERROR(decode(job.record, build));
  return build;
}

class IndexBuildJobs final : public JobKind {
 public:
  Task<Result<std::vector<Job>>> list(CatalogManager* manager) const override {
    std::vector<Job> jobs;
    std::erase_if(manager->owed(),
                  [now = manager->client().now()](const auto& o) { return o.second <= now; });
    if (const CatalogPtr now = manager->snapshot();
        !now || !static_cast<const CatalogData&>(*now).has_unfinished_index())
      co_return std::move(jobs);
    const runtime::CancelToken never;
    CO_ASSIGN_OR_RETURN(const auto builds, co_await list_index_builds(&manager->client(), never));
    const auto is_gone = [manager](const IndexBuild& build) {
      return build.unfinished_in(*manager->last_known()) == nullptr;
    };
    // A record may be newer than this node's catalog.
    if (std::ranges::any_of(builds, is_gone)) CO_RETURN_IF_ERROR(co_await manager->refresh());
    for (const IndexBuild& build : builds) {
      Job& job = jobs.emplace_back(as_job(build));
      job.abandoned = manager->owed().contains(owed_build(build));
      job.obsolete = is_gone(build);
    }
    co_return std::move(jobs);
  }

  Task<Result<std::optional<Job>>> find(txn::Transaction* txn, uint64_t id) const override {
    std::optional<Job> job;
    if (id > UINT32_MAX) co_return std::move(job);
    CO_ASSIGN_OR_RETURN(const auto build, co_await find_index_build(txn, static_cast<Oid>(id)));
    if (build) job = as_job(*build);
    co_return std::move(job);
  }

  Task<Status> claim(CatalogManager* manager, Job* job) const override {
    CO_ASSIGN_OR_RETURN(IndexBuild build, as_build(*job));
    build.node = job->node = manager->node();
    build.resumed = ++job->claims;
    job->record = encode(build);
    CO_RETURN_IF_ERROR(co_await update_index_build(&manager->client(), &build, build.resumed - 1));
    co_return co_await manager->refresh();
  }

  Task<Status> run(CatalogManager* manager, const Job* job,
                   runtime::CancelToken cancel) const override {
    CO_ASSIGN_OR_RETURN(IndexBuild build, as_build(*job));
    const CatalogPtr catalog = manager->last_known();
    const IndexDescriptor* index = build.unfinished_in(*catalog);
    if (index == nullptr || needs_session(*index))
      co_return failed_precondition("it can't go on without its session");
    manager->client().env().log.info("resuming the build of index {} after {} rows", index->name,
                                     build.rows);
    const NewestTypes types(*manager,
                            catalog->schema(catalog->table(build.table)->schema)->database);
    EvalContext eval;
    eval.io.types = &types;
    DdlContext context;
    context.manager = manager;
    context.eval = &eval;
    context.cancel = std::move(cancel);
    co_return co_await advance_index(&context, &build);
  }

  Task<Status> undo(CatalogManager* manager, const Job* job, Status reason) const override {
    CO_ASSIGN_OR_RETURN(const IndexBuild build, as_build(*job));
    if (const CatalogPtr catalog = manager->last_known();
        const auto* index = build.unfinished_in(*catalog))
      manager->client().env().log.warning("dropping unfinished index {}: SQLSTATE {}: {:?}",
                                          index->name, reason.sqlstate().view(), reason.message());
    DdlContext context;
    context.manager = manager;
    co_return co_await undo_index(&context, &build);
  }
};

// Also ends when the index is dropped, or is finished by REINDEX.
Task<Status> wait_while_paused(const DdlContext* c, const IndexBuild* build) {
  txn::Client& client = c->manager->client();
  for (;;) {
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(*client.env().executor, kJobPollInterval, c->cancel));
    const Result<JobRequest> request = co_await read_job_request(&client, build->index, c->cancel);
    if (!request.ok()) continue;
    if (*request == JobRequest::kCancel) co_return job_cancelled();
    if (*request == JobRequest::kRun || build->unfinished_in(*c->manager->last_known()) == nullptr)
      co_return Status();
  }
}

}  // namespace

std::pair<Oid, Timestamp> owed_build(const IndexBuild& build) {
  return {build.index, build.started.add_micros(kOwedBuildMicros)};
}

const JobKind& index_build_jobs() {
  static const IndexBuildJobs kind;
  return kind;
}

Task<Status> advance_index_as_job(DdlContext* c, IndexBuild* build) {
  const runtime::CancelToken statement = c->cancel;
  for (;;) {
    JobControl control(c->manager->client(), build->index, statement);
    c->cancel = control.token();
    const Status done = co_await advance_index(c, build);
    c->cancel = statement;
    if (done.ok() || control.seen() != JobRequest::kPause) co_return done;
    MARK("sql: an index build is paused");
    CO_RETURN_IF_ERROR(co_await wait_while_paused(c, build));
    // Nothing is left to pause, and quorate.jobs no longer shows it.
    if (build->unfinished_in(*c->manager->last_known()) == nullptr)
      co_return co_await advance_index(c, build);
  }
}

}  // namespace quorate::sql
