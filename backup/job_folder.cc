#include "backup/job_folder.h"

#include "backup/format/retention.h"
#include "base/archive.h"
#include "range/route/receipts.h"
#include "runtime/until_cancelled.h"
#include "txn/history/protection.h"

namespace quorate::backup {

Status protection_lost() {
  return failed_precondition("the cluster no longer keeps the history that this backup needs",
                             sqlstate::kSnapshotTooOld)
      .with_detail("The job has outlasted quorate.max_protection, or a store was short of space.");
}

runtime::Task<Status> JobFolder::read_rows() {
  CO_RETURN_IF_ERROR(decode(run.job.record.specification, plan));
  const sql::TransactionBody body = std::bind_front(&JobFolder::read_destination_in, this);
  co_return co_await sql::in_transaction(&context.client, &body, run.cancel);
}

runtime::Task<Status> JobFolder::read_destination_in(txn::Transaction* txn) {
  CO_RETURN_IF_ERROR(co_await sql::check_job_claim(txn, run.claim));
  CO_ASSIGN_OR_RETURN(destination, co_await read_destination(txn, plan.url));
  co_return Status();
}

runtime::Task<Status> JobFolder::open() {
  CO_ASSIGN_OR_RETURN(store_, context.open(plan.url));
  folder_ = context.folder(*store_, plan.key);
  if (destination.number != 0) {
    CO_ASSIGN_OR_RETURN(manifest,
                        co_await folder_->decode(destination.number, destination.manifest));
  }
  co_return co_await confirm();
}

runtime::Task<Status> JobFolder::commit_body(sql::TransactionBody step) {
  const sql::TransactionBody body = std::bind_front(&JobFolder::write_rows, this, &step);
  co_return co_await sql::in_transaction(&context.client, &body, run.cancel);
}

runtime::Task<Status> JobFolder::write_rows(const sql::TransactionBody* step,
                                            txn::Transaction* txn) {
  CO_RETURN_IF_ERROR(co_await sql::check_job_claim(txn, run.claim));
  if (*step) CO_RETURN_IF_ERROR(co_await (*step)(txn));
  co_return put_destination(txn, destination);
}

runtime::Task<Result<bool>> JobFolder::is_protected(std::string protection) {
  const auto txn = context.begin_reading(run.cancel);
  co_return co_await txn::protection_stands(txn.get(), protection);
}

runtime::Task<Result<Timestamp>> JobFolder::last_recovery() {
  return runtime::until_cancelled(*context.env.executor,
                                  range::last_recovery(&context.router.system()), run.cancel);
}

void JobFolder::forget_dropped() {
  forget_dropped_layers(manifest, context.client.now(),
                        context.options.grace / std::chrono::microseconds(1));
}

// No later manifest can name them again.
runtime::Task<void> JobFolder::remove_expired() {
  Leftovers expired;
  for (const DroppedLayer& layer : manifest.dropped) expired.layers.push_back(layer.id);
  forget_dropped();
  expired.layers = unnamed_layers(manifest, std::move(expired.layers));
  const Status removed = co_await remove_leftovers(*folder_, expired, run.cancel);
  log_if_left(removed);
}

void JobFolder::add_image(Layer layer, Timestamp recovered) {
  // The scan may have met rows of a version that became active after it began.
  layer.cluster_version = context.cluster_version();
  destination.layer = layer.id;
  destination.recovered = recovered;
  destination.next_image = {};
  manifest.layers.push_back(std::move(layer));
}

void JobFolder::advance_manifest() {
  manifest.cluster = context.cluster.identity().cluster;
  manifest.cluster_version = context.cluster_version();
  manifest.clock_offsets = context.client.clock_offsets()->changes();
  ++manifest.number;
  forget_dropped();
  if (plan.retention_micros != 0)
    expire_layers(manifest, plan.retention_micros, context.client.now());
}

runtime::Task<Status> JobFolder::decide() {
  CO_ASSIGN_OR_RETURN(destination.manifest, co_await folder_->encode(manifest));
  destination.number = manifest.number;
  const sql::TransactionBody no_step;
  co_return co_await commit_body(no_step);
}

runtime::Task<Status> JobFolder::note_written(txn::Transaction* txn) {
  destination.listed = summarize(manifest);
  return raise_recovery_point(txn, newest_moment(manifest));
}

runtime::Task<Status> JobFolder::end(Bytes result, txn::Transaction* txn) {
  const std::string protection = protection_of(run.claim.id);
  CO_RETURN_IF_ERROR(co_await txn::release_protection(txn, protection));
  co_return co_await sql::end_job(txn, run.claim, result);
}

void JobFolder::log_if_left(const Status& removed) const {
  if (removed.ok() || run.cancel.cancelled()) return;
  context.env.log.warning("job {}: objects are left for the next backup: {}", run.claim.id,
                          removed.message());
}

}  // namespace quorate::backup
