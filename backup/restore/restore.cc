#include "backup/restore/restore.h"

#include "backup/format/reader.h"
#include "backup/restore/left_out_keys.h"
#include "backup/restore/partial_restore.h"
#include "backup/restore/renumbered_descriptors.h"
#include "backup/restore/restore_copy.h"
#include "backup/saved_keys.h"
#include "range/route/receipts.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/jobs/job.h"
#include "sql/schema/temporary.h"
#include "sql/statistics/store.h"

namespace quorate::backup {

using runtime::Task;

namespace {

// The name of the piece that commits with the catalog. It holds the job's result, and sorts behind
// those of the copy. Frozen: on disk.
constexpr std::string_view kPublishedPiece = "published";

struct NewRestore {
  const Context& context;
  const ImageAddress& source;
  const ImageCatalog& saved;
  const sql::RestoreRequest& request;
  bool only_first = false;
  runtime::CancelToken cancel;  // ends all waits but that of the commit
  uint64_t id = 0;

  bool is_partial() const { return request.scope != sql::RestoreRequest::Scope::kCluster; }

  Task<Status> check_other_restores(txn::Transaction* txn) const {
    CO_ASSIGN_OR_RETURN(const std::vector<sql::JobRecord> jobs, co_await sql::unfinished_jobs(txn));
    const auto job = std::ranges::find(jobs, sql::JobType::kRestore, &sql::JobRecord::type);
    if (job == jobs.end()) co_return Status();
    RestoreSpecification other;
    CO_RETURN_IF_ERROR(decode(job->specification, other));
    if (other.plan && is_partial()) co_return Status();
    co_return failed_precondition(fmt::format("another restore has not ended yet: job {}", job->id),
                                  sqlstate::kObjectInUse);
  }

  Task<Status> reserve_for_part(txn::Transaction* txn, RestoreSpecification* out) const {
    CO_RETURN_IF_ERROR(co_await check_other_restores(txn));
    CO_RETURN_IF_ERROR(co_await context.catalog.catch_up(cancel));
    CO_ASSIGN_OR_RETURN(out->plan, co_await plan_partial_restore(&context, txn, &saved, &request));
    out->format = 2;
    out->storage.first = out->plan->first_storage;
    out->storage.groups =
        RestoredKeys(out->plan->tables(saved.data), TableId(out->storage.first)).groups();
    co_return Status();
  }

  Task<Status> reserve_for_cluster(txn::Transaction* txn, RestoreSpecification* out) const {
    RestoreTarget target(context.catalog, txn);
    CO_RETURN_IF_ERROR(co_await target.begin());
    CO_RETURN_IF_ERROR(co_await check_other_restores(txn));
    if (only_first && target.was_restored())
      co_return failed_precondition("the cluster has been restored already");
    CO_ASSIGN_OR_RETURN(out->storage, co_await target.reserve(&saved));
    co_return Status();
  }

  Task<Status> create(txn::Transaction* txn) {
    txn->set_cancel(cancel);
    RestoreSpecification specification;
    specification.source = source;
    CO_ASSIGN_OR_RETURN(specification.recovered,
                        co_await range::last_recovery(&context.router.system()));
    Task<Status> reserving = is_partial() ? reserve_for_part(txn, &specification)
                                          : reserve_for_cluster(txn, &specification);
    CO_RETURN_IF_ERROR(co_await reserving);
    sql::NewJob job{sql::JobType::kRestore, request.role, source.url, encode(specification),
                    context.catalog.node()};
    CO_ASSIGN_OR_RETURN(id, co_await sql::create_job(txn, std::move(job)));
    txn->set_cancel({});
    co_return Status();
  }
};

Task<Status> restore_statistics(txn::Transaction* txn, const OpenImage* source,
                                const RestoredKeys* keys, const RestorePlan* plan,
                                runtime::CancelToken cancel) {
  Reader reader(source->folder, source->image, saved_statistics(), cancel);
  for (;;) {
    CO_ASSIGN_OR_RETURN(const RowChunk rows, co_await reader.next());
    if (rows.empty()) co_return Status();
    for (size_t i = 0; i < rows.size(); ++i) {
      sql::TableStatistics statistics;
      CO_RETURN_IF_ERROR(decode(rows.value(i), statistics));
      statistics.storage = keys->new_storage(statistics.storage);
      if (!statistics.storage) continue;
      if (plan != nullptr) renumber(plan->numbers, &statistics);
      // The latest ones count, and the other cluster's clock may have been ahead.
      statistics.taken = std::min(statistics.taken, txn->read_timestamp());
      CO_RETURN_IF_ERROR(sql::statistics_store::add(txn, statistics));
    }
    CO_RETURN_IF_ERROR(co_await txn->relieve());
    co_await runtime::yield(*source->folder.env().executor);
  }
}

// The job under one claim.
class RestoreRun {
 public:
  RestoreRun(const Context& context, const sql::JobRun& run) : context_(context), run_(run) {}

  Task<Status> go(bool undoes) {
    CO_RETURN_IF_ERROR(decode(run_.job.record.specification, specification_));
    CO_RETURN_IF_ERROR(co_await commit(&RestoreRun::read_result));
    if (result_.empty() && undoes) co_return co_await commit(&RestoreRun::discard);
    if (result_.empty()) {
      CO_RETURN_IF_ERROR(co_await copy());
      CO_RETURN_IF_ERROR(co_await commit(&RestoreRun::publish));
      CO_RETURN_IF_ERROR(log_notices());
    }
    CO_RETURN_IF_ERROR(co_await make_restored_known(&context_, run_.cancel));
    if (plan() == nullptr && !saved_.settings.empty()) co_await spread_settings();
    const Status added = co_await add_keys();
    if (!added.ok() && (!undoes || sql::is_passing(added))) co_return added;
    // The tables stay, but the job ends with the error that it is being undone for.
    if (!added.ok()) result_.clear();
    co_return co_await commit(&RestoreRun::end);
  }

 private:
  const RestorePlan* plan() const { return specification_.plan ? &*specification_.plan : nullptr; }

  Task<Status> commit(Task<Status> (RestoreRun::*step)(txn::Transaction*)) {
    const sql::TransactionBody body = std::bind_front(step, this);
    co_return co_await sql::in_transaction(&context_.client, &body, run_.cancel);
  }

  // No earlier claim can publish after this read.
  Task<Status> read_result(txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(co_await sql::check_job_claim(txn, run_.claim));
    const Bytes name(kPublishedPiece);
    CO_ASSIGN_OR_RETURN(const auto found,
                        co_await sql::read_job_pieces(txn, run_.claim.id, name, 1));
    if (!found.empty()) result_ = found[0].value;
    co_return Status();
  }

  Task<Status> copy() {
    CO_ASSIGN_OR_RETURN(OpenImage opened, OpenImage::open(context_, specification_.source));
    source_.emplace(std::move(opened));
    CO_ASSIGN_OR_RETURN(saved_, co_await read_image_catalog(&*source_, run_.cancel));
    const std::vector<sql::TablePtr> tables =
        plan() ? plan()->tables(saved_.data) : saved_.tables();
    keys_.emplace(tables, TableId(specification_.storage.first));
    const RenumberedTables renumbered =
        include_tables(saved_.data, tables, plan() ? &plan()->numbers : nullptr, &*keys_);
    CO_ASSIGN_OR_RETURN(
        copied_, co_await copy_image_rows(&context_, &run_, &*source_, &*keys_, &renumbered));
    co_return Status();
  }

  Task<Status> publish(txn::Transaction* txn) {
    CO_ASSIGN_OR_RETURN(const Timestamp recovered,
                        co_await range::last_recovery(&context_.router.system()));
    if (recovered != specification_.recovered)
      co_return failed_precondition("the cluster was recovered during the restore");
    // Whoever sees a table sees all its rows.
    CO_RETURN_IF_ERROR(co_await txn->advance(copied_.until));
    CO_RETURN_IF_ERROR(co_await restore_statistics(txn, &*source_, &*keys_, plan(), run_.cancel));
    sql::BackupOutcome outcome;
    outcome.as_of = specification_.source.as_of;
    outcome.rows = copied_.rows;
    for (const ObjectRef& layer : source_->image.layers) outcome.bytes += layer.totals.stored_bytes;
    for (const Log& log : source_->image.logs) outcome.bytes += log.root.totals.stored_bytes;
    CO_ASSIGN_OR_RETURN(outcome.notices, co_await publish_catalog(txn));
    if (plan()) report_left_out_keys(saved_.data, *plan(), &outcome);
    result_ = encode(outcome);
    sql::JobPiece piece{Bytes(kPublishedPiece), result_};
    co_return co_await sql::put_job_piece(txn, run_.claim, std::move(piece));
  }

  Task<Result<std::vector<std::string>>> publish_catalog(txn::Transaction* txn) {
    if (plan()) {
      CO_RETURN_IF_ERROR(co_await context_.catalog.catch_up(run_.cancel));
      co_return co_await publish_partial_restore(&context_, txn, &saved_, plan(), &*keys_);
    }
    RestoreTarget target(context_.catalog, txn);
    CO_RETURN_IF_ERROR(co_await target.begin());
    co_return co_await target.publish(&saved_, &*keys_);
  }

  // No client may be waiting for them.
  Status log_notices() const {
    sql::BackupOutcome outcome;
    RETURN_IF_ERROR(decode(result_, outcome));
    for (const std::string& notice : outcome.notices)
      context_.env.log.info("job {}: {}", run_.claim.id, notice);
    return {};
  }

  // A node that this misses reads them within seconds.
  Task<void> spread_settings() {
    const std::string reload = "SELECT pg_reload_conf()";
    const std::vector<const sql::DatabaseDescriptor*> databases = saved_.data.databases();
    for (const sql::DatabaseDescriptor* database : databases) {
      const Status told = co_await context_.run_sql(database->oid, reload, run_.cancel);
      if (told.ok() || sql::is_passing(told)) break;
    }
  }

  Task<Status> add_keys() {
    if (plan() == nullptr) co_return Status();
    sql::BackupOutcome outcome;
    CO_RETURN_IF_ERROR(decode(result_, outcome));
    CO_RETURN_IF_ERROR(
        co_await add_left_out_keys(&context_, plan()->selection.target, &outcome, run_.cancel));
    result_ = encode(outcome);
    co_return Status();
  }

  Task<Status> discard(txn::Transaction* txn) {
    RestoreTarget target(context_.catalog, txn);
    CO_RETURN_IF_ERROR(co_await target.begin());
    CO_RETURN_IF_ERROR(target.discard(specification_.storage));
    co_return co_await end(txn);
  }

  Task<Status> end(txn::Transaction* txn) { return sql::end_job(txn, run_.claim, result_); }

  const Context& context_;
  const sql::JobRun& run_;
  RestoreSpecification specification_;
  std::optional<OpenImage> source_;
  ImageCatalog saved_;
  std::optional<RestoredKeys> keys_;
  CopiedRows copied_;
  Bytes result_;
};

class RestoreWorker final : public sql::JobWorker {
 public:
  explicit RestoreWorker(const Context& context) : context_(context) {}
  Task<Status> run(const sql::JobRun* run) override { return go(run, false); }
  Task<Status> undo(const sql::JobRun* run) override { return go(run, true); }
  Task<Status> check_access(const sql::JobRecord* job) override {
    RestoreSpecification specification;
    CO_RETURN_IF_ERROR(decode(job->specification, specification));
    co_return co_await context_.check_folder(specification.source.url, specification.source.key);
  }

 private:
  Task<Status> go(const sql::JobRun* run, bool undoes) {
    RestoreRun restore(context_, *run);
    const Status s = co_await restore.go(undoes);
    // Memory, and the room for runs in a range, come back.
    if (s.sqlstate() == sqlstate::kOutOfMemory) co_return unavailable(s.message(), s.sqlstate());
    co_return s;
  }

  const Context& context_;
};

}  // namespace

Task<Status> make_restored_known(const Context* context, runtime::CancelToken cancel) {
  sql::CatalogManager& catalog = context->catalog;
  CO_RETURN_IF_ERROR(co_await catalog.catch_up(cancel));
  Task<Status> dropping = runtime::contained(&context->env, "dropping temporary schemas",
                                             sql::drop_orphaned_schemas(&catalog));
  (void)co_await dropping;  // else the background work does
  const uint64_t version = catalog.newest()->version();
  CO_RETURN_IF_ERROR(co_await catalog.announce(version));
  co_return co_await catalog.wait_until_known(version, cancel);
}

Task<Result<uint64_t>> unfinished_restore(txn::Transaction* txn) {
  CO_ASSIGN_OR_RETURN(const std::vector<sql::JobRecord> jobs, co_await sql::unfinished_jobs(txn));
  const auto found = std::ranges::find(jobs, sql::JobType::kRestore, &sql::JobRecord::type);
  co_return found != jobs.end() ? found->id : uint64_t{0};
}

Task<Result<uint64_t>> start_restore_job(const Context* context, sql::RestoreRequest request,
                                         runtime::CancelToken cancel, bool only_first) {
  CO_ASSIGN_OR_RETURN(const ImageAddress address,
                      co_await find_image(context, request.location, request.as_of, cancel));
  CO_ASSIGN_OR_RETURN(const OpenImage source, OpenImage::open(*context, address));
  CO_ASSIGN_OR_RETURN(const ImageCatalog saved, co_await read_image_catalog(&source, cancel));
  NewRestore restore{*context, address, saved, request, only_first, cancel};
  const sql::TransactionBody create = std::bind_front(&NewRestore::create, &restore);
  const runtime::CancelToken never;
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context->client, &create, never));
  co_return restore.id;
}

std::unique_ptr<sql::JobWorker> make_restore_worker(const Context& context) {
  return std::make_unique<RestoreWorker>(context);
}

}  // namespace quorate::backup
