#include "backup/attach/attached_reader.h"

#include <absl/cleanup/cleanup.h>

#include "backup/attach/table_reads.h"
#include "backup/restore/restore_source.h"
#include "runtime/contain.h"
#include "runtime/until_cancelled.h"
#include "sql/catalog/attachment.h"

namespace quorate::backup {

using runtime::Task;

namespace {

constexpr runtime::Duration kAttachedSweepInterval = std::chrono::minutes(1);
// Of one moment. Others wait for their turn.
constexpr size_t kAttachedReadsAtOnce = 16;

}  // namespace

struct AttachedReader::OpenMoment {
  explicit OpenMoment(runtime::Executor& executor) : turns(executor, kAttachedReadsAtOnce) {}
  runtime::Semaphore turns;
  std::shared_ptr<BlockCache> cache;
  std::unique_ptr<objects::Store> store;
  std::optional<CachedImage> image;
};

AttachedReader::AttachedReader(const Context& context)
    : context_(context),
      fetched_(context.env.metrics->counter("quorate_attached_bytes_fetched_total",
                                            "Bytes fetched for queries of attached backups")),
      sweeper_(*context.env.executor) {}

AttachedReader::~AttachedReader() = default;

Task<Result<txn::AttachedAnswer>> AttachedReader::read(txn::AttachedRead request, Token cancel) {
  if (request.keys.empty() && request.span.empty()) co_return txn::AttachedAnswer();
  auto work =
      runtime::contained(&context_.env, "reading an attached backup", answer(&request, cancel));
  auto answering = runtime::until_cancelled(*context_.env.executor, std::move(work), cancel);
  co_return co_await answering;
}

Task<Result<txn::AttachedAnswer>> AttachedReader::answer(const txn::AttachedRead* request,
                                                         Token cancel) {
  co_await runtime::yield(*context_.env.executor);  // a read from the cache never waits
  TableId storage;
  IndexId index;
  BytesView rest;
  if (!range::keys::parse_table_key(request->keys.empty() ? request->span.start : request->keys[0],
                                    storage, index, rest))
    co_return internal_error("a read of an attached table names no index");
  CO_ASSIGN_OR_RETURN(const TablePtr found, co_await table(storage, request->as_of, cancel));
  Result<txn::AttachedAnswer> rows = co_await read_table(found, request, cancel);
  if (rows.status().code() == StatusCode::kCorruption) {
    // The newest manifest tells damage from expiry, and may have other objects for the moment.
    moments_.erase(encode(found->moment()));
    rows = co_await read_table(found, request, cancel);
  }
  if (rows.status().code() != StatusCode::kUnavailable) co_return std::move(rows);
  // The store has retried already. To SQL that code would mean "wait and ask again".
  co_return failed_precondition(rows.status().message(), rows.status().sqlstate());
}

Task<Result<txn::AttachedAnswer>> AttachedReader::read_table(TablePtr table,
                                                             const txn::AttachedRead* request,
                                                             Token cancel) {
  CO_ASSIGN_OR_RETURN(const auto moment, co_await open(&table->moment(), cancel));
  CO_RETURN_IF_ERROR(co_await moment->turns.acquire(1, cancel));
  const absl::Cleanup leave = [&moment] { moment->turns.release(1); };
  TableRead reading(context_.env, *table, *moment->image, *request, cancel);
  co_return co_await reading.run();
}

// A source never changes, and its storage id is not used again.
Task<Result<AttachedReader::TablePtr>> AttachedReader::table(TableId storage,
                                                             std::optional<Timestamp> as_of,
                                                             Token cancel) {
  if (const auto kept = tables_.find(storage); kept != tables_.end()) {
    kept->second.used = true;
    co_return kept->second.value;
  }
  const auto txn = context_.begin_reading(cancel, as_of);
  const Bytes key = sql::attached_source_key(storage);
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await sql::catalog_store::get_row(txn.get(), key, txn::LockMode::kNone));
  if (!rows.present(0))
    co_return failed_precondition("the backup of this table is no longer attached")
        .with_hint("After a restore, run DETACH BACKUP and attach it again.");
  CO_ASSIGN_OR_RETURN(const TablePtr opened, AttachedTable::open(storage, rows.value(0)));
  start_sweeping();
  tables_[storage] = {opened};
  co_return opened;
}

Task<Result<std::shared_ptr<AttachedReader::OpenMoment>>> AttachedReader::open(
    const AttachedMoment* moment, Token cancel) {
  const Bytes name = encode(*moment);
  if (const auto kept = moments_.find(name); kept != moments_.end()) {
    kept->second.used = true;
    co_return kept->second.value;
  }
  const auto out = std::make_shared<OpenMoment>(*context_.env.executor);
  CO_ASSIGN_OR_RETURN(out->store, context_.open(moment->url));
  const Folder folder = context_.folder(*out->store, moment->key);
  CO_ASSIGN_OR_RETURN(const auto manifest, co_await folder.newest_manifest(cancel));
  const bool drifts = context_.client.planted.has<"attached_moment_drifts">();
  std::optional<Image> image;
  if (manifest) image = image_at(*manifest, drifts ? Timestamp::max() : moment->as_of);
  if (!image || image->as_of < moment->as_of) {
    const ClockOffsets offsets =
        manifest ? context_.clock_offsets(*manifest) : *context_.client.clock_offsets();
    co_return not_found(fmt::format("the attached backup of {} has expired or was removed from {}",
                                    image_time_text(offsets.to_wall(moment->as_of)), moment->url),
                        sqlstate::kUndefinedFile);
  }
  out->cache = cache_.lock();
  if (out->cache == nullptr) cache_ = out->cache = std::make_shared<BlockCache>(fetched_);
  out->image.emplace(folder, std::move(*image), *out->cache);
  start_sweeping();
  co_return moments_.emplace(name, Kept<OpenMoment>{out}).first->second.value;
}

void AttachedReader::start_sweeping() {
  if (sweeper_.size() == 0) sweeper_.spawn(sweep());
}

Task<void> AttachedReader::sweep() {
  const auto is_idle = [](auto& entry) { return !std::exchange(entry.second.used, false); };
  while (!tables_.empty() || !moments_.empty()) {
    (void)co_await runtime::sleep_for(*context_.env.executor, kAttachedSweepInterval);
    std::erase_if(tables_, is_idle);
    std::erase_if(moments_, is_idle);
  }
}

}  // namespace quorate::backup
