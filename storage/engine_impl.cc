#include "storage/engine_impl.h"

#include <fmt/format.h>

#include <charconv>

#include "base/archive.h"
#include "base/limits.h"
#include "base/mark.h"
#include "runtime/beside_readers.h"
#include "runtime/store_lock.h"
#include "storage/engine_format.h"
#include "storage/format_file.h"
#include "storage/lmdb/key_chain.h"
#include "storage/run_body.h"

namespace quorate::storage {
namespace {

// LMDB's free space is asked for at most this often.
constexpr runtime::Duration kSpaceLookInterval = std::chrono::milliseconds(500);
// The places of so many later rows are fetched from memory while one is put into the memtable.
constexpr int kRowsAhead = 16;

// From its first row on, or from the removals of spent records with which an entry of commits begins.
bool lets_readers_in(const WriteBatchReader& at) {
  return at.keyspace == Keyspace::kRow || at.op == WriteBatch::Op::kPublishRun ||
         (at.keyspace == Keyspace::kTxnRecord && at.op == WriteBatch::Op::kDelete);
}

}  // namespace

EngineImpl::EngineImpl(runtime::Env& env, EngineOptions options,
                       std::unique_ptr<CheckpointStore> checkpoint)
    : env_(env),
      options_(std::move(options)),
      checkpoint_(with_long_keys(std::move(checkpoint), options_.planted)),
      active_(std::make_shared<Memtable>()),
      turn_(*env.executor, 1),
      room_(*env.executor),
      scope_(*env.executor) {}

EngineImpl::~EngineImpl() {
  scope_.cancel_all();
  log_.reset();
  now_.clear();
  reader_.reset();  // before the checkpoint store it reads
}

runtime::Task<Result<std::unique_ptr<Engine>>> Engine::open(
    runtime::Env& env, EngineOptions options, std::unique_ptr<CheckpointStore> checkpoint) {
  auto store = std::make_unique<EngineImpl>(env, std::move(options), std::move(checkpoint));
  CO_RETURN_IF_ERROR(co_await store->open());
  std::unique_ptr<Engine> out = std::move(store);
  co_return std::move(out);
}

runtime::Task<Status> EngineImpl::open() {
  reader_ = checkpoint_->read();
  CheckpointState state;
  CO_RETURN_IF_ERROR(co_await env_.disk->make_directory(options_.directory));
  // The file first: a newer format's checkpoint need not be readable.
  bool fresh = !reader_->get(kMetaFormat).has_value();
  CO_RETURN_IF_ERROR(co_await check_format(fresh));
  renew_readers();
  CO_RETURN_IF_ERROR(load_checkpoint(*reader_, state));
  applied_.assign(checkpointed_ = state.log.applied);
  buckets_ = std::move(state.buckets);
  LogOptions log_options;
  log_options.directory = options_.directory + "/log";
  log_options.segment_bytes = options_.segment_bytes;
  log_options.retained_bytes = options_.log_retained_bytes;
  log_options.held_bytes = options_.log_held_bytes;
  log_options.holds_all = options_.log_holds_all;
  log_options.held_free_bytes = 2 * options_.disk_reserve_bytes;
  log_options.cache_bytes = options_.entry_cache_bytes;
  log_options.wants_checkpoint = [this] {
    late_.hurried = true;
    start_checkpoint();
  };
  log_options.extra = [this] { return extra_log(); };
  if (may_be_late()) log_options.replay_bytes = 2 * options_.large_memtable_bytes;
  log_options.planted = options_.planted;
  CO_ASSIGN_OR_RETURN(
      log_, co_await DurableLog::open(env_, std::move(log_options), std::move(state.log)));
  late_.active_from = late_.recovered_log = log_->position();
  size_memtables();
  // The caller may yet hold entries, so the checkpoints below must drop none.
  for (RangeId range : log_->ranges()) log_->hold(range, log_->first_index(range).prev());
  CO_RETURN_IF_ERROR(co_await finish_clears(std::move(state.clears)));
  CO_RETURN_IF_ERROR(co_await empty_spool());
  for (RangeId range : log_->ranges()) log_->hold(range, std::nullopt);
  scope_.spawn(age_loop());
  if (may_be_late()) scope_.spawn(checkpoint_replayed());
  co_return Status();
}

runtime::Task<Status> EngineImpl::check_format(bool fresh) {
  const std::string path = fmt::format("{}/{}", options_.directory, kFormatFile);
  CO_ASSIGN_OR_RETURN(std::vector<std::string> names, co_await env_.disk->list(options_.directory));
  bool have_file = std::find(names.begin(), names.end(), kFormatFile) != names.end();
  if (have_file) {
    CO_ASSIGN_OR_RETURN(Bytes text, co_await env_.disk->read_file(path));
    uint64_t number = 0;
    bool good = text.starts_with(kFormatText);
    if (good) {
      const char* digits = text.data() + kFormatText.size();
      good = std::from_chars(digits, text.data() + text.size(), number).ec == std::errc();
    }
    if (!good) co_return corruption(fmt::format("\"{}\" is damaged", path));
    if (number > kNewestFileFormat) {
      co_return failed_precondition(
          fmt::format("the store in \"{}\" has format {}, this version of the server knows formats "
                      "up to {}",
                      options_.directory, number, kNewestFileFormat));
    }
    if (fresh) {
      co_return corruption(
          fmt::format("the checkpoint of the store in \"{}\" is missing", options_.directory));
    }
    co_return Status();
  }
  if (fresh) {
    auto fill = [](CheckpointWriter& w) { return w.put(kMetaFormat, encode(kStoreFormat)); };
    CO_RETURN_IF_ERROR(co_await checkpoint_->write(fill));
  }
  co_return co_await env_.disk->write_file(path, fmt::format("{}{}\n", kFormatText, kStoreFormat));
}

runtime::Task<Status> EngineImpl::finish_clears(std::vector<std::pair<RangeId, KeySpan>> clears) {
  for (auto& [range, span] : clears) {
    MARK("storage: a start goes on with a removal of rows");
    CO_RETURN_IF_ERROR(co_await clear_span(range, span));
  }
  co_return Status();
}

LogIndex EngineImpl::applied_index(RangeId range) const {
  auto it = applied_.find(range);
  LogIndex applied = it == applied_.end() ? LogIndex() : it->second;
  return std::max(applied, log_->first_index(range).prev());
}

LogIndex EngineImpl::checkpointed_index(RangeId range) const {
  auto it = checkpointed_.find(range);
  return it == checkpointed_.end() ? LogIndex() : it->second;
}

void EngineImpl::apply(RangeId range, LogIndex index, std::shared_ptr<const Bytes> payload,
                       BytesView operations) {
  if (!failed_.ok()) return;
  CHECK_MSG(index == applied_index(range).next(),
            fmt::format("r{}: applies {} after {}", range.value, index.value,
                        applied_index(range).value));
  const size_t before = active_->bytes();
  if (!operations.empty()) active_->retain(std::move(payload));
  // Views see the entry only when all of it is there (safety: beside-readers).
  dead_.begin_writes();
  bool is_bulk = false;
  const Status done = apply_operations(operations, &is_bulk);
  dead_.advance(++sequence_);
  active_->drop_outgrown();
  if (!done.ok()) {
    (void)note_failure(done.with_context(fmt::format("r{}: entry {}", range.value, index.value)));
    return;
  }
  applied_[range] = index;
  active_->applied[range] = index;
  const size_t growth = active_->bytes() - before;
  write_sizes_.add(is_bulk ? kBulkWriteBytes : operations.size(), growth);
  largest_growth_ = std::max(largest_growth_, growth);
  if (growth > limits::kLargeValueBytes) large_growth_ = std::max(large_growth_, growth);
  if (memtable_full()) start_checkpoint();
}

Status EngineImpl::apply_operations(BytesView operations, bool* is_bulk) {
  WriteBatchReader reader(operations);
  // Readers pass over deleted intents by the memtable's list of present ones, which shows no earlier
  // state. So they stay out once an intent changes.
  std::optional<runtime::BesideReaders> beside_readers;
  bool has_intents = false;
  WriteBatchReader later(operations);
  for (int ahead = 0; reader.next(); --ahead) {
    has_intents = has_intents || reader.keyspace == Keyspace::kIntent;
    if (has_intents)
      beside_readers.reset();
    else if (!beside_readers && lets_readers_in(reader))
      beside_readers.emplace();
    for (; ahead < kRowsAhead && later.next(); ++ahead)
      active_->expect_row(later.key, later.keyspace);
    if (reader.is_bulk() && is_bulk != nullptr) *is_bulk = true;
    if (reader.op == WriteBatch::Op::kPublishRun) {
      RETURN_IF_ERROR(publish_run(reader.key, reader.ts));
    } else if (reader.op == WriteBatch::Op::kJoin) {
      beside_readers.reset();
      has_intents = true;  // perhaps
      RETURN_IF_ERROR(join_pieces(reader.key));
    } else {
      const bool deleted =
          reader.op == WriteBatch::Op::kDeleteVersion || reader.op == WriteBatch::Op::kDelete;
      active_->put(reader.keyspace, reader.key, reader.ts, sequence_ + 1, reader.value, deleted);
      if (reader.keyspace == Keyspace::kRow && !options_.planted.has<"dead_span_uncut">())
        dead_.note_write(reader.key);
    }
  }
  return reader.status();
}

// `last` is the key of the last piece, and ends with its number. Those behind it are left from a
// command that broke off.
Status EngineImpl::join_pieces(BytesView last) {
  const size_t count = static_cast<unsigned char>(last.back()) + size_t{1};
  const std::unique_ptr<ReadView> now = view();
  auto joined = std::make_shared<Bytes>();
  Bytes key(last), keys;
  for (size_t n = 0; n <= UINT8_MAX; ++n) {
    key.back() = static_cast<char>(n);
    auto looked = now->plain(Keyspace::kRange, key);
    if (n >= count && looked.ok() && !looked->has_value()) break;
    keys += key;
    if (n >= count) continue;
    if (looked.status().code() == StatusCode::kCorruption)
      damaged_key_ = StoredKey(Keyspace::kRange, key).view();
    ASSIGN_OR_RETURN(const auto piece, std::move(looked));
    if (!piece) return corruption("a piece of a large write is missing");
    if (n == 0) joined->reserve(piece->size() * count);
    joined->append(*piece);
  }
  const auto removed = std::make_shared<const Bytes>(std::move(keys));
  active_->retain(removed);
  for (size_t at = 0; at < removed->size(); at += last.size()) {
    active_->put(Keyspace::kRange, BytesView(*removed).substr(at, last.size()), Timestamp(),
                 sequence_ + 1, {}, true);
  }
  active_->retain(joined);
  return apply_operations(*joined);
}

// The run's rows stay where they are: in the entry that brought them where the active memtable
// keeps it, else in a copy that it keeps from now on.
Status EngineImpl::publish_run(BytesView key, Timestamp ts) {
  BytesView body;
  const MemRow* row = active_->find(Keyspace::kRunBody, key);
  if (row != nullptr) {
    const MemVersion* v = row->newest;
    if (!v->deleted) body = v->value;
  } else {
    std::unique_ptr<ReadView> now = view();
    auto looked = now->plain(Keyspace::kRunBody, key);
    if (looked.status().code() == StatusCode::kCorruption)
      damaged_key_ = StoredKey(Keyspace::kRunBody, key).view();
    ASSIGN_OR_RETURN(auto found, std::move(looked));
    if (found) {
      MARK("storage: a run is published from below the memtable");
      auto copy = std::make_shared<const Bytes>(*found);
      body = *copy;
      active_->retain(std::move(copy));
    }
  }
  if (body.empty()) return corruption("sorted run to publish is missing");
  ASSIGN_OR_RETURN(RunReader run, RunReader::open(body));
  RunRow r, later;
  size_t at = 1, later_at = 1;
  for (int i = 0; i < kRowsAhead && run.next(&later_at, later); ++i) active_->expect_row(later.key);
  while (run.next(&at, r)) {
    if (run.next(&later_at, later)) active_->expect_row(later.key);
    active_->put(Keyspace::kRow, r.key, ts, sequence_ + 1, r.value, r.deleted);
    dead_.note_write(r.key);
  }
  if (at != run.end()) return corruption("a run to be published is malformed");
  active_->put(Keyspace::kRun, key, Timestamp(), sequence_ + 1, {}, true);
  active_->put(Keyspace::kRunBody, key, Timestamp(), sequence_ + 1, {}, true);
  return Status();
}

std::unique_ptr<ReadView> EngineImpl::view() {
  CHECK(runtime::on_store_core());
  prefetcher_.note_request();  // a long scan is few requests, and a view for each step
  return std::make_unique<View>(ViewSources{{active_, frozen_}, reader_, sequence_, &dead_});
}

ReadView& EngineImpl::view_now() {
  CHECK(runtime::may_read_store());
  ViewOfCore& now = now_[runtime::this_core()];
  if (now.view == nullptr) {
    now.view =
        std::make_unique<View>(ViewSources{{active_, frozen_}, now.reader, sequence_, &dead_});
  }
  now.view->advance(sequence_);
  return *now.view;
}

// All at once: a reader that was opened later could see the next write before the engine does.
void EngineImpl::renew_readers() {
  now_.clear();
  reader_ = checkpoint_->read();
  now_.push_back({reader_, nullptr});
  while (now_.size() <= options_.session_reactors) now_.push_back({checkpoint_->read(), nullptr});
}

// When rows may have come without an apply. Older views must not note theirs again.
void EngineImpl::forget_dead_spans() {
  dead_.clear();
  dead_.advance(++sequence_);
}

void EngineImpl::set_gc_threshold(const KeySpan& span, Timestamp threshold) {
  if (options_.planted.has<"collect_beyond_threshold">())
    threshold = threshold.add_micros(2'000'000);
  if (raises_)
    raises_->emplace_back(span, threshold);
  else
    thresholds_.raise(span, threshold);
}

namespace {

// A span this small is counted row by row: buckets know nothing within themselves.
constexpr uint64_t kCountedRowsMax = 256;
constexpr uint64_t kPassedRowsMax = 4096;  // deleted ones included

// Nothing if the span is not small. After a large delete, a count would pass all its tombstones.
std::optional<SpanStats> count_rows(ReadView& view, const KeySpan& span) {
  RowIteratorOptions options;
  options.span = span;
  options.ts = Timestamp::max();
  options.with_deleted = true;
  SpanStats out;
  uint64_t passed = 0;
  for (auto rows = view.rows(options); rows->valid(); rows->next()) {
    if (++passed > kPassedRowsMax) return std::nullopt;
    if (rows->deleted()) continue;
    if (++out.rows > kCountedRowsMax) return std::nullopt;
    out.bytes += rows->key().size() + rows->value().size();
  }
  return out;
}

// What the memtables add to the stored rows of a span or take from them, by a sample.
void add_growth(ViewSources older, const KeySpan& span, SpanStats& stats) {
  constexpr size_t kSamples = 32, kRowsLeast = 4096;
  auto rows = static_cast<int64_t>(stats.rows), bytes = static_cast<int64_t>(stats.bytes);
  for (std::shared_ptr<const Memtable>& source : older.memtables) {
    const std::shared_ptr<const Memtable> memtable = std::exchange(source, nullptr);
    if (memtable == nullptr) continue;
    const auto [begin, end] = memtable->ranks(span);
    if (end - begin < kRowsLeast) continue;
    View below(older);
    const auto weight = static_cast<int64_t>((end - begin) / kSamples);
    for (size_t i = 0; i < kSamples; ++i) {
      const MemRow& row = *memtable->row_at(begin + (2 * i + 1) * (end - begin) / (2 * kSamples));
      const auto count = [&](BytesView value, int64_t times) {
        rows += times;
        bytes += times * static_cast<int64_t>(row.key.size() + value.size());
      };
      if (const MemVersion& v = *follow_link(row.newest); !v.deleted) count(v.value, weight);
      const auto old = below.newest_again(row.key, Timestamp::max());
      if (old.ok() && *old && !(*old)->deleted) count((*old)->value, -weight);
    }
  }
  // The sample can't tell less than one of its steps.
  stats.rows = std::max(rows, static_cast<int64_t>(stats.rows / kSamples));
  stats.bytes = std::max(bytes, static_cast<int64_t>(stats.bytes / kSamples));
}

}  // namespace

SpanStats EngineImpl::span_stats(const KeySpan& span) {
  Bucket stored = sum_buckets(buckets_, span);
  if (stored.bytes <= bucket_bytes(buckets_)) {
    if (auto counted = count_rows(view_now(), span)) return *counted;
  }
  SpanStats out{stored.bytes, stored.rows};
  if (has_large_memtables() && !prefetcher_.is_cold()) {
    const ViewSources sources{{active_, frozen_}, now_[runtime::this_core()].reader, sequence_};
    add_growth(sources, span, out);
  }
  // Rows in the memtables may replace stored ones; they count as new where they are the more.
  Memtable::Estimate fresh = active_->estimate(Keyspace::kRow, span);
  if (frozen_ != nullptr) {
    Memtable::Estimate f = frozen_->estimate(Keyspace::kRow, span);
    fresh = {std::max(fresh.rows, f.rows), std::max(fresh.bytes, f.bytes)};
  }
  out.rows = std::max(out.rows, fresh.rows);
  out.bytes = std::max(out.bytes, fresh.bytes);
  return out;
}

namespace {

// Where the buckets of a span have half its bytes: a border, nearest to the middle.
Bytes middle_bucket(const Buckets& buckets, const KeySpan& span) {
  const uint64_t half = sum_buckets(buckets, span).bytes / 2;
  uint64_t sum = 0;
  auto it = buckets.upper_bound(span.start);
  if (it != buckets.begin()) sum = std::prev(it)->second.bytes / 2;
  for (; it != buckets.end() && (span.end.empty() || it->first < span.end); ++it) {
    if (sum >= half && it->first > span.start) return it->first;
    sum += it->second.bytes;
  }
  return {};
}

// The middle of a span that is small enough to walk.
Bytes middle_row(ReadView& view, const KeySpan& span) {
  RowIteratorOptions options;
  options.span = span;
  options.ts = Timestamp::max();
  uint64_t total = 0;
  std::vector<std::pair<uint64_t, Bytes>> keys;
  for (auto rows = view.rows(options); rows->valid(); rows->next()) {
    if (rows->key() > span.start) keys.emplace_back(total, rows->key());
    total += rows->key().size() + rows->value().size();
    if (total > 4 * kBucketBytes) break;
  }
  for (auto& [before, key] : keys) {
    if (before >= total / 2) return std::move(key);
  }
  return keys.empty() ? Bytes() : std::move(keys.back().second);
}

}  // namespace

Bytes EngineImpl::middle_key(const KeySpan& span) {
  Bytes border = middle_bucket(buckets_, span);
  Bucket stored = sum_buckets(buckets_, span);
  for (const Memtable* memtable : {frozen_.get(), static_cast<const Memtable*>(active_.get())}) {
    if (memtable == nullptr || !has_large_memtables()) continue;
    const auto [begin, end] = memtable->ranks(span);
    if (end - begin > 1 &&
        memtable->estimate(Keyspace::kRow, span).bytes > std::max(stored.bytes, 4 * kBucketBytes))
      return Bytes(memtable->row_at((begin + end) / 2)->key);
  }
  if (!border.empty() && stored.bytes >= 4 * kBucketBytes) return border;
  std::unique_ptr<ReadView> now = view();
  return middle_row(*now, span);
}

Space EngineImpl::space() const {
  if (!runtime::on_store_core()) return space_;  // as the store reactor saw it last
  runtime::Instant now = env_.executor->now();
  if (space_known_ && now < space_seen_ + kSpaceLookInterval) return space_;
  space_seen_ = now;
  space_known_ = true;
  const uint64_t free = checkpoint_->free_bytes();
  // Once short of space it wants some more, so as not to change its mind with each checkpoint.
  const uint64_t reserve = options_.disk_reserve_bytes;
  if (free <= reserve / 2) {
    space_ = Space::kOut;
  } else if (free <= (space_ == Space::kPlenty ? reserve : reserve + reserve / 8) ||
             env_.disk->free_bytes() <= options_.segment_bytes) {
    space_ = Space::kLow;
  } else {
    space_ = Space::kPlenty;
  }
  return space_;
}

Status EngineImpl::health() const { return failed_.ok() ? log_->health() : failed_; }

}  // namespace quorate::storage
