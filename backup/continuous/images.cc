#include "backup/continuous/images.h"

#include "backup/image_writer.h"
#include "backup/next_image.h"
#include "txn/history/protection.h"

namespace quorate::backup {

std::string Images::protection(bool begins_interval) const {
  return (begins_interval ? "" : "the image of ") + protection_of(job_.run.claim.id);
}

runtime::Task<Status> Images::start_over() {
  NextImage image;
  image.begins_interval = true;
  CO_ASSIGN_OR_RETURN(image.recovered, co_await job_.last_recovery());
  Timestamp base;
  if (image.recovered == job_.destination.recovered) {
    CO_ASSIGN_OR_RETURN(base, co_await choose_base());
  }
  const std::string given_up = next_.layer.id;
  CO_RETURN_IF_ERROR(co_await plan(image, base));
  if (given_up.empty()) co_return Status();
  // No manifest comes, and so no sweep, while one image after another is given up.
  const Status removed = co_await job_.folder().remove_layer(given_up, job_.run.cancel);
  job_.log_if_left(removed);
  co_return Status();
}

runtime::Task<Status> Images::take_first() {
  CO_ASSIGN_OR_RETURN(Scanned scanned, co_await scan());
  add(std::move(scanned));
  co_return Status();
}

runtime::Task<Status> Images::tend(Timestamp damage) {
  if (scanning_.done()) {
    Result<Scanned> scanned = scanning_.take();
    if (scanned.status().sqlstate() == sqlstate::kSnapshotTooOld) {
      job_.context.env.log.warning("job {}: its image begins again: {}", job_.run.claim.id,
                                   scanned.status().message());
      choosing_.start(choose_base());
    } else {
      CO_ASSIGN_OR_RETURN(scanned_, std::move(scanned));
    }
  }
  if (choosing_.done()) {
    CO_ASSIGN_OR_RETURN(const Timestamp base, choosing_.take());
    const NextImage daily{.recovered = job_.destination.recovered};
    CO_RETURN_IF_ERROR(co_await plan(daily, base));
  }
  if (choosing_.busy() || scanning_.busy() || scanned_) co_return Status();
  const Timestamp last = job_.manifest.layers.back().as_of;
  const int64_t interval = job_.context.options.image_interval / std::chrono::microseconds(1);
  if (next_)
    scanning_.start(scan());
  else if (last < damage || last.add_micros(interval) <= job_.context.client.now())
    choosing_.start(choose_base());
  co_return Status();
}

bool Images::apply(Timestamp logged) {
  if (!scanned_ || logged < scanned_->layer.as_of) return false;
  add(*std::exchange(scanned_, std::nullopt));
  return true;
}

void Images::add(Scanned scanned) {
  job_.add_image(std::move(scanned.layer), next_.recovered);
  strays_.insert(strays_.end(), scanned.strays.begin(), scanned.strays.end());
}

runtime::Task<Status> Images::clear_rows(txn::Transaction* txn) {
  const std::string daily = protection(false);
  CO_ASSIGN_OR_RETURN(const bool stands, co_await txn::protection_stands(txn, daily));
  if (stands) CO_RETURN_IF_ERROR(co_await txn::release_protection(txn, daily));
  co_return co_await sql::remove_job_pieces(txn, job_.run.claim.id);
}

runtime::Task<Result<Timestamp>> Images::choose_base() {
  const Result<Timestamp> base = co_await base_of_next_image(&job_.context, job_.folder(),
                                                             job_.manifest.layers, job_.run.cancel);
  if (base.status().code() != StatusCode::kCorruption) co_return base;
  job_.context.env.log.error("job {}: taking a full backup: {}", job_.run.claim.id,
                             base.status().message());
  co_return Timestamp();
}

runtime::Task<Status> Images::plan(NextImage image, Timestamp base) {
  next_ = std::move(image);
  return job_.commit(&Images::write_plan, this, base);
}

runtime::Task<Status> Images::write_plan(Timestamp base, txn::Transaction* txn) {
  CO_RETURN_IF_ERROR(co_await clear_rows(txn));
  next_.layer = plan_image(job_.context, base);
  const std::string id = protection(next_.begins_interval);
  co_return co_await txn::protect(&job_.context.client, txn, id, next_.layer.as_of);
}

// 72000: this image can't be finished.
runtime::Task<Result<Images::Scanned>> Images::scan() {
  const std::string id = protection(next_.begins_interval);
  CO_ASSIGN_OR_RETURN(const bool is_protected, co_await job_.is_protected(id));
  if (!is_protected) co_return protection_lost();
  Scanned out;
  out.layer = next_.layer;
  ImageWriter writer(job_.context, job_.run, job_.folder(), out.layer, job_.plan.bytes_per_second,
                     progress_);
  CO_ASSIGN_OR_RETURN(out.layer.root, co_await writer.write());
  if (job_.context.client.planted.has<"running_layer_removed">()) co_return std::move(out);
  auto stock = co_await take_stock(job_.folder(), out.layer, job_.run.cancel);
  if (stock.status().code() == StatusCode::kCorruption)
    co_return failed_precondition(stock.status().message(), sqlstate::kSnapshotTooOld);
  CO_ASSIGN_OR_RETURN(out.strays, std::move(stock));
  co_return std::move(out);
}

}  // namespace quorate::backup
