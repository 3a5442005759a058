#include "backup/image_writer.h"

#include "backup/dropped_tables.h"
#include "backup/saved_keys.h"
#include "backup/sequences_ahead.h"
#include "base/archive.h"
#include "base/limits.h"
#include "base/memory_claim.h"
#include "range/change_record_key.h"
#include "runtime/contain.h"
#include "runtime/until_cancelled.h"

namespace quorate::backup {
namespace {

constexpr runtime::Duration kImageReportInterval = std::chrono::seconds(1);
constexpr uint64_t kUsualRowBytes = 128;
// A row is copied into its block, compressed, and copied into its object.
constexpr size_t kCopiesOfARow = 3;

// Small ranges go together, so that they make no small objects.
std::vector<Bytes> scan_borders(std::vector<sql::RangeRow> ranges, uint64_t least_bytes) {
  std::ranges::sort(ranges, {}, [](const sql::RangeRow& r) { return BytesView(r.span.start); });
  std::vector<Bytes> borders;
  uint64_t bytes = 0;
  for (const sql::RangeRow& range : ranges) {
    if (bytes >= least_bytes) {
      borders.push_back(range.span.start);
      bytes = 0;
    }
    bytes += range.size_bytes;
  }
  return borders;
}

}  // namespace

std::deque<KeySpan> spans_to_scan(const KeySpan& all, const std::vector<ImagePiece>& done,
                                  const std::vector<Bytes>& borders) {
  std::deque<KeySpan> spans;
  Bytes from = all.start;
  const auto add_until = [&](const Bytes& end) {
    while (from < end) {
      const auto border = std::ranges::upper_bound(borders, from);
      spans.push_back({from, border == borders.end() ? end : std::min(*border, end)});
      from = spans.back().end;
    }
  };
  for (const ImagePiece& piece : done) {
    add_until(piece.span.start);
    from = piece.span.end;
  }
  add_until(all.end);
  return spans;
}

ImageWriter::ImageWriter(const Context& context, const sql::JobRun& run, Folder folder, Layer layer,
                         uint64_t bytes_per_second, sql::JobProgress& progress)
    : context_(context),
      run_(run),
      executor_(*context.env.executor),
      folder_(std::move(folder)),
      layer_(std::move(layer)),
      bytes_per_second_(bytes_per_second),
      progress_(progress) {
  progress = {.phase = "copying rows", .recovery_point = progress.recovery_point};
}

runtime::Task<Result<ObjectRef>> ImageWriter::write() {
  CO_RETURN_IF_ERROR(co_await find_work());
  if (run_.job.progress.phase.empty()) CO_RETURN_IF_ERROR(co_await save_progress());
  for (Timestamp now; (now = context_.client.now()) <= layer_.as_of;) {
    const std::chrono::microseconds left(layer_.as_of.micros() - now.micros() + 1'000);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, left, run_.cancel));
  }
  CO_RETURN_IF_ERROR(co_await copy_tables());
  CO_RETURN_IF_ERROR(co_await copy_catalog());
  progress_.phase = "writing the manifest";
  progress_.total = progress_.rows;
  CO_RETURN_IF_ERROR(co_await save_progress());
  sort_pieces();
  ListWriter list(folder_, layer_.id, context_.options.writer);
  for (const ImagePiece& piece : pieces_) {
    for (const ObjectRef& object : piece.objects)
      CO_RETURN_IF_ERROR(co_await list.add(object, run_.cancel));
  }
  co_return co_await list.finish(run_.cancel);
}

void ImageWriter::sort_pieces() {
  std::ranges::sort(pieces_, {}, [](const ImagePiece& p) { return BytesView(p.span.start); });
}

runtime::Task<Status> ImageWriter::find_work() {
  const auto txn = context_.begin_reading(run_.cancel);
  auto reading = sql::read_job_pieces(txn.get(), run_.claim.id);
  CO_ASSIGN_OR_RETURN(const std::vector<sql::JobPiece> recorded, co_await reading);
  for (const sql::JobPiece& piece : recorded) {
    if (!piece.name.starts_with(layer_.id)) continue;  // a late one of an image that was given up
    CO_RETURN_IF_ERROR(decode(piece.value, pieces_.emplace_back()));
    for (const ObjectRef& object : pieces_.back().objects) progress_.rows += object.totals.rows;
  }
  sort_pieces();
  auto asking = runtime::until_cancelled(executor_, context_.ranges(), run_.cancel);
  CO_ASSIGN_OR_RETURN(std::vector<sql::RangeRow> ranges, co_await asking);
  const KeySpan tables = saved_tables();
  std::erase_if(ranges, [&](const sql::RangeRow& r) { return !r.span.overlaps(tables); });
  for (const sql::RangeRow& range : ranges) progress_.total += range.rows;
  CO_ASSIGN_OR_RETURN(const std::vector<KeySpan> left_out,
                      co_await spans_left_out(&context_, layer_.as_of, layer_.after, run_.cancel));
  const std::vector<Bytes> borders =
      scan_borders(std::move(ranges), context_.options.piece_bytes / 4);
  for (const KeySpan& span : spans_to_scan(tables, pieces_, borders))
    std::ranges::move(span_without(span, left_out), std::back_inserter(to_scan_));
  co_return Status();
}

runtime::Task<Status> ImageWriter::save_progress() {
  progress_.done = progress_.rows;
  progress_.total = std::max(progress_.total, progress_.done);
  const sql::TransactionBody body = [this](txn::Transaction* txn) {
    return sql::save_job_progress(txn, run_.claim, progress_);
  };
  co_return co_await sql::in_transaction(&context_.client, &body, run_.cancel);
}

runtime::Task<Status> ImageWriter::contained(runtime::Task<Status> step) {
  return runtime::contained(&context_.env, "a backup's scan", std::move(step));
}

runtime::Task<void> ImageWriter::report_progress() {
  for (progress_.done = progress_.rows;;) {
    const Status slept = co_await runtime::sleep_for(executor_, kImageReportInterval, run_.cancel);
    if (!slept.ok()) co_return;
    if (progress_.rows == progress_.done) continue;
    auto saving = contained(save_progress());
    (void)co_await saving;
  }
}

// The first failure ends the other scans.
runtime::Task<Status> ImageWriter::copy_tables() {
  runtime::OneShot<Status> outcome(executor_);
  const bool short_of_memory = run_.job.progress.setback.sqlstate() == sqlstate::kOutOfMemory;
  const size_t scans = short_of_memory ? 1 : context_.options.scans_at_once;
  size_t running = scans;
  runtime::TaskScope scope(executor_);
  scope.spawn(report_progress());
  for (size_t i = 0; i < scans; ++i) scope.spawn(copy_spans(&running, &outcome));
  CO_RETURN_IF_ERROR(co_await outcome.wait(run_.cancel));
  co_return outcome.take();
}

runtime::Task<void> ImageWriter::copy_spans(size_t* running, runtime::OneShot<Status>* outcome) {
  Status copied;
  while (copied.ok() && !to_scan_.empty()) {
    KeySpan rest = std::move(to_scan_.front());
    to_scan_.pop_front();
    while (copied.ok() && !rest.empty()) {
      auto copying = contained(copy_piece(&rest));
      copied = co_await copying;
    }
  }
  if (--*running == 0 || !copied.ok()) outcome->set(copied);
}

// One chunk is compressed while the next is read.
runtime::Task<Status> ImageWriter::copy_piece(KeySpan* rest) {
  const Options& options = context_.options;
  const runtime::Instant end = executor_.now() + options.piece_time;
  ImagePiece piece;
  piece.span = *rest;
  MemoryClaim memory;
  DataWriter writer(folder_, layer_.id, options.writer);
  size_t bytes = 0, largest = limits::kScanBytesMax;
  do {
    range::RowSet rows;
    std::vector<runtime::Task<Status>> steps;
    steps.push_back(contained(writer.flush(run_.cancel)));
    steps.push_back(contained(read_chunk(rest, &rows)));
    const std::vector<Status> outcomes = co_await runtime::when_all(executor_, std::move(steps));
    for (const Status& outcome : outcomes) CO_RETURN_IF_ERROR(outcome);
    bytes += rows.bytes();
    largest = std::max(largest, rows.bytes());
    CO_RETURN_IF_ERROR(memory.raise_to(options.writer.object_bytes + kCopiesOfARow * largest));
    add_rows(rows, &writer);
    CO_RETURN_IF_ERROR(co_await keep_rate(rows.bytes()));
  } while (!rest->empty() && bytes < options.piece_bytes && executor_.now() < end);
  if (!rest->empty()) piece.span.end = rest->start;

  Result<std::vector<ObjectRef>> stored = co_await writer.finish(run_.cancel);
  if (context_.client.planted.has<"manifest_before_objects">() && !stored.ok())
    stored = std::vector<ObjectRef>();
  CO_ASSIGN_OR_RETURN(piece.objects, std::move(stored));  // safety: manifest-last
  co_return co_await record(std::move(piece));
}

runtime::Task<Status> ImageWriter::record(ImagePiece piece) {
  // The last dot keeps the name of piece 5 from being a prefix of the name of piece 50.
  const sql::JobPiece row{fmt::format("{}.{}.{}.", layer_.id, run_.claim.number, ++pieces_named_),
                          encode(piece)};
  const sql::TransactionBody body = [this, &row](txn::Transaction* txn) {
    return sql::put_job_piece(txn, run_.claim, row);
  };
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &body, run_.cancel));
  pieces_.push_back(std::move(piece));
  co_return Status();
}

// It is not recorded. So no two runs, nor two copies of a cluster, make the same manifest.
runtime::Task<Status> ImageWriter::copy_catalog() {
  DataWriter writer(folder_, layer_.id, context_.options.writer);
  std::vector<KeySpan> spans = saved_catalog();
  ImagePiece piece;
  piece.span = KeySpan{spans.front().start, spans.back().end};
  for (KeySpan& rest : spans) {
    const bool of_sequences = rest == saved_sequences();
    while (!rest.empty()) {
      range::RowSet rows;
      CO_RETURN_IF_ERROR(co_await read_chunk(&rest, &rows));
      if (of_sequences) {
        CO_ASSIGN_OR_RETURN(const std::vector<Bytes> values,
                            co_await sequences_ahead(&context_, &rows, layer_.as_of, run_.cancel));
        for (size_t i = 0; i < rows.size(); ++i) writer.add(rows.key(i), values[i]);
      } else {
        add_rows(rows, &writer);
      }
      CO_RETURN_IF_ERROR(co_await writer.flush(run_.cancel));
    }
  }
  CO_ASSIGN_OR_RETURN(piece.objects, co_await writer.finish(run_.cancel));
  pieces_.push_back(std::move(piece));
  co_return Status();
}

runtime::Task<Status> ImageWriter::read_chunk(KeySpan* rest, range::RowSet* rows) {
  co_await runtime::yield(executor_);
  uint64_t bytes = context_.options.piece_bytes;
  if (bytes_per_second_ != 0) bytes = std::min(bytes, bytes_per_second_ / 4);
  txn::ScanOptions scan;
  scan.span = *rest;
  scan.rows_max = std::clamp<uint64_t>(bytes / kUsualRowBytes, 1, limits::kScanRowsMax);
  const auto txn = context_.begin_reading(run_.cancel, layer_.as_of);
  CO_ASSIGN_OR_RETURN(*rows, co_await txn->scan(scan, rest));
  progress_.rows += rows->size();
  co_return Status();
}

// For all scans together. Up to a second that was spent on other things is made up.
runtime::Task<Status> ImageWriter::keep_rate(size_t bytes) {
  if (bytes_per_second_ == 0) co_return Status();
  const runtime::Instant now = executor_.now();
  if (next_read_ + std::chrono::seconds(1) < now) next_read_ = now;
  next_read_ = next_read_ + std::chrono::microseconds(bytes * 1'000'000 / bytes_per_second_);
  co_return co_await runtime::sleep_until(executor_, next_read_, run_.cancel);
}

// The layer before has read this key at `after`, so no version has come at or below that since
// (safety: as-before). A full layer's `after` is zero.
void ImageWriter::add_rows(const range::RowSet& rows, DataWriter* writer) const {
  for (size_t i = 0; i < rows.size(); ++i) {
    if (range::keys::is_change_record(rows.key(i))) continue;  // committed at the very time
    if (rows.ts(i) <= layer_.after)
      writer->add_as_before(rows.key(i), rows.value(i).size());
    else
      writer->add(rows.key(i), rows.value(i));
  }
}

}  // namespace quorate::backup
