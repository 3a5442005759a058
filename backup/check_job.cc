#include "backup/check_job.h"

#include "backup/finished_mark.h"
#include "backup/own_folder.h"
#include "backup/restore/restore_source.h"
#include "base/archive.h"

namespace quorate::backup {
namespace {

constexpr runtime::Duration kCheckReportInterval = std::chrono::seconds(1);

runtime::Task<Status> create_check_row(txn::Transaction* txn, sql::NewJob job, uint64_t* id) {
  CO_ASSIGN_OR_RETURN(*id, co_await sql::create_job(txn, job));
  co_return Status();
}

runtime::Task<Status> save_findings(const Context* context, const sql::JobRun* run,
                                    const CheckFindings* findings, uint64_t total) {
  const sql::JobProgress progress{.position = encode(*findings),
                                  .phase = "reading objects",
                                  .done = findings->bytes,
                                  .total = std::max(total, findings->bytes)};
  const sql::TransactionBody body = [run, &progress](txn::Transaction* txn) {
    return sql::save_job_progress(txn, run->claim, progress);
  };
  co_return co_await sql::in_transaction(&context->client, &body, run->cancel);
}

runtime::Task<Status> check_objects(const Context* context, const sql::JobRun* run, Folder folder,
                                    CheckFindings* findings) {
  CO_ASSIGN_OR_RETURN(auto manifest, co_await folder.newest_manifest(run->cancel));
  if (!manifest)
    co_return corruption("backup folder \"" + folder.key().name + "\" has no manifest");
  const uint64_t total = stored_bytes(*manifest);
  const ClockOffsets offsets = context->clock_offsets(*manifest);
  Checker checker(folder, std::move(*manifest), findings->position);
  runtime::Executor& executor = *context->env.executor;
  for (runtime::Instant report = executor.now();;) {
    CO_ASSIGN_OR_RETURN(const auto object, co_await checker.next(run->cancel));
    if (!object) co_return Status();
    findings->position = checker.position();
    if (!object->problem.ok()) {
      const std::string problem =
          fmt::format("{} ({} {})", object->problem.message(),
                      findings->position.in_logs ? "changes after" : "backup of",
                      image_time_text(offsets.to_wall(findings->position.layer)));
      context->env.log.error("job {}: {}", run->claim.id, problem);
      if (++findings->bad_objects <= CheckFindings::kProblemsMax)
        findings->problems.push_back(problem);
    }
    ++findings->objects;
    findings->bytes += object->bytes;
    if (executor.now() < report) continue;
    CO_RETURN_IF_ERROR(co_await save_findings(context, run, findings, total));
    report = executor.now() + kCheckReportInterval;
  }
}

Status damage_found(const CheckFindings& findings) {
  Status damage = corruption(findings.problems.front());
  if (findings.bad_objects == 1) return damage;
  std::string detail =
      fmt::format("{} of {} objects are bad:", findings.bad_objects, findings.objects);
  for (const std::string& problem : findings.problems) detail += "\n" + problem;
  if (findings.bad_objects > findings.problems.size())
    detail += "\nThe server's log names the rest.";
  return std::move(damage).with_detail(std::move(detail));
}

}  // namespace

runtime::Task<Result<uint64_t>> create_check_job(const Context* context,
                                                 sql::CheckBackupRequest request,
                                                 runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const auto store, context->open(request.location.url));
  CO_ASSIGN_OR_RETURN(const std::string path, co_await find_folder(*store, cancel));
  const Passphrase passphrase = passphrase_of(request.location);
  CheckPlan plan;
  plan.url = store->url();
  CO_ASSIGN_OR_RETURN(plan.key,
                      co_await read_folder_key(context->env, *store, path, passphrase, cancel));
  const sql::NewJob job{sql::JobType::kCheckBackup, request.role, plan.url, encode(plan),
                        context->cluster.self()};
  uint64_t id = 0;
  const sql::TransactionBody body = [&job, &id](txn::Transaction* txn) {
    return create_check_row(txn, job, &id);
  };
  const runtime::CancelToken never;
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context->client, &body, never));
  co_return id;
}

runtime::Task<Status> run_check(const Context* context, BackupMetrics*, const sql::JobRun* run) {
  CheckPlan plan;
  CO_RETURN_IF_ERROR(decode(run->job.record.specification, plan));
  CheckFindings findings;
  if (!run->job.progress.position.empty())
    CO_RETURN_IF_ERROR(decode(run->job.progress.position, findings));
  CO_ASSIGN_OR_RETURN(const auto store, context->open(plan.url));
  const Folder folder = context->folder(*store, plan.key);
  CO_RETURN_IF_ERROR(co_await check_objects(context, run, folder, &findings));
  if (findings.bad_objects != 0)
    co_return damage_found(findings).with_hint(
        "Unless a later full backup is sound, take one WITH (full).");
  CO_ASSIGN_OR_RETURN(const Destination own,
                      co_await find_destination(&context->client, plan.url, run->cancel));
  CO_ASSIGN_OR_RETURN(const auto manifest, co_await folder.newest_manifest(run->cancel));
  CO_RETURN_IF_ERROR(check_is_newest(own, plan.key, manifest.value_or(Manifest())));
  CO_RETURN_IF_ERROR(co_await check_finished_mark(folder, run->cancel));
  const sql::BackupOutcome outcome{.objects = findings.objects, .bytes = findings.bytes};
  const sql::TransactionBody body = [run, &outcome](txn::Transaction* txn) {
    return sql::end_job(txn, run->claim, encode(outcome));
  };
  co_return co_await sql::in_transaction(&context->client, &body, run->cancel);
}

runtime::Task<Status> undo_check(const Context*, BackupMetrics* metrics, const sql::JobRun* run) {
  if (run->job.record.error.code() != StatusCode::kCancelled) metrics->check_failures.add();
  co_return Status();
}

}  // namespace quorate::backup
