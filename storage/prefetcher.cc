#include "storage/prefetcher.h"

#include <absl/cleanup/cleanup.h>

#include <numeric>

#include "base/crc32c.h"
#include "base/limits.h"
#include "runtime/store_lock.h"
#include "storage/checkpoint.h"
#include "storage/engine_format.h"

namespace quorate::storage {
namespace {

// A look is a system call.
constexpr uint32_t kRequestsPerLook = 64, kFaultsOfColdLook = 12;
// The faults of a smaller store soon end, or are those of the program's own pages.
constexpr uint64_t kColdStoreBytesLeast = 64u << 20;
// A fetch costs two wakes. That pays while one in so many meets a fault.
constexpr uint64_t kFetchesPerFault = 8, kFetchCreditMax = 256;
// After so many fetches without a fault, only one read in so many of that kind is fetched. So a kind
// counts as warm for most of the time if fewer than a sixteenth of its fetches would meet a fault.
constexpr uint8_t kQuietFetches = 64;
constexpr uint32_t kReadsPerSample = 64;
// A reader costs two wakes, so it gets at least so many reads of a request.
constexpr size_t kReadsAReader = 3, kReadersOfRequestMax = 8;
// The other readers are left to clients.
constexpr size_t kReadersOfCheckpoint = runtime::Disk::kReadersMax / 2;
constexpr uint64_t kFaultsOfColdPart = 32;
constexpr size_t kRecentReads = 1u << 16;
constexpr size_t kTouchedBytesMax = 8 * limits::kScanBytesMax;  // of one span

uint32_t mark_of(const Prefetcher::Read& read) {
  const uint32_t start = crc32c(read.span.start);
  if (read.rows == 0) return start;
  return crc32c(read.span.end,
                start + static_cast<uint32_t>(2 * read.rows) + (read.reverse ? 1 : 0));
}

size_t touch_pages(BytesView value) {
  constexpr size_t kPageBytes = 4096;
  const volatile char* const bytes = value.data();
  for (size_t at = 0; at < value.size(); at += kPageBytes) (void)bytes[at];
  if (!value.empty()) (void)bytes[value.size() - 1];
  return value.size();
}

void touch_rows(CheckpointReader& reader, const Prefetcher::Read& read) {
  if (read.rows == 0) {
    if (const auto value = reader.get(StoredKey(Keyspace::kRow, read.span.start)))
      touch_pages(*value);
    return;
  }
  const StoredSpan span = stored_spans(RangeId(), read.span).front();
  const std::unique_ptr<CheckpointCursor> cursor = reader.cursor();
  bool more = read.reverse ? cursor->seek_before(span.end) : cursor->seek(span.start);
  for (size_t rows = 0, bytes = 0;
       more && rows < read.rows && bytes < kTouchedBytesMax && span.contains(cursor->key());
       ++rows) {
    bytes += touch_pages(cursor->value());
    more = read.reverse ? cursor->prev() : cursor->next();
  }
}

// The rows that have history in these spans, as far as a sweep of so many entries comes.
std::vector<Bytes> rows_with_history(CheckpointReader& reader,
                                     const std::vector<GcThresholds::Sweep>& sweeps,
                                     size_t entries) {
  std::vector<Bytes> rows;
  const std::unique_ptr<CheckpointCursor> cursor = reader.cursor();
  for (const GcThresholds::Sweep& sweep : sweeps) {
    BytesView row;
    Timestamp ts;
    for (bool more = entries > 0 && cursor->seek(StoredKey(kHistory, sweep.span.start));
         more && entries > 0 && parse_history_key(cursor->key(), row, ts) &&
         (sweep.span.end.empty() || row < sweep.span.end);
         more = cursor->next()) {
      entries -= std::min(entries, sweep_weight(row));
      if (rows.empty() || rows.back() != row) rows.emplace_back(row);
    }
  }
  return rows;
}

}  // namespace

Prefetcher::Prefetcher(runtime::Env& env, const EngineOptions& options, CheckpointStore& store,
                       Counter& fetches)
    : env_(env),
      options_(options),
      store_(store),
      fetches_(fetches),
      cold_(options.always_cold),
      watches_(options.session_reactors + 1),
      credit_(kFetchCreditMax),
      cold_parts_(options.always_cold),
      readers_(*env.executor, runtime::Disk::kReadersMax),
      scope_(*env.executor) {}

void Prefetcher::note_request() {
  Watch& watch = watches_[runtime::this_core()];
  if (watch.requests++ % kRequestsPerLook != 0) return;
  const uint64_t before = std::exchange(watch.faults, options_.major_faults());
  if (watch.faults - before >= kFaultsOfColdLook && store_.used_bytes() >= kColdStoreBytesLeast)
    cold_ = true;
}

bool Prefetcher::is_warm(uint32_t mark, uint32_t kind) const {
  if (quiet_[kind % kKinds] == kQuietFetches && (mark + sampled_) % kReadsPerSample != 0)
    return true;
  return !marks_.empty() && marks_[mark % kRecentReads] == mark;
}

bool Prefetcher::is_warm(BytesView key, uint32_t kind) const { return is_warm(crc32c(key), kind); }
bool Prefetcher::is_warm(const Read& read) const { return is_warm(mark_of(read), read.kind); }

// Time ends the cold too: a follower may never fetch.
void Prefetcher::forget() {
  marks_.clear();
  ++sampled_;
  if (is_cold()) spend(kFetchCreditMax / 8);
}

// The work runs apart, since a caller that is dropped would wait for its thread.
runtime::Task<void> Prefetcher::fetch(std::vector<Read> reads, runtime::CancelToken token,
                                      runtime::Instant deadline) {
  const auto done = std::make_shared<runtime::Event>(*env_.executor);
  scope_.spawn_now(run(std::move(reads), done, deadline));
  (void)co_await done->wait(token, deadline);
}

runtime::Task<void> Prefetcher::run(std::vector<Read> reads, std::shared_ptr<runtime::Event> done,
                                    runtime::Instant deadline) {
  const size_t threads = std::clamp<size_t>(reads.size() / kReadsAReader, 1, kReadersOfRequestMax);
  std::vector<uint8_t> have_faulted(reads.size(), true);  // also those that come too late
  Touch touch = [&reads](CheckpointReader& reader, size_t i) { touch_rows(reader, reads[i]); };
  const uint64_t faults =
      co_await touch_all(reads.size(), threads, std::move(touch), deadline, have_faulted);
  marks_.resize(kRecentReads);
  for (const Read& read : reads) {
    const uint32_t mark = mark_of(read);
    marks_[mark % kRecentReads] = mark;
  }
  if (!options_.always_cold) note_kinds(reads, have_faulted);
  note_fetch(faults);
  done->set();
}

runtime::Task<uint64_t> Prefetcher::touch_all(size_t count, size_t threads, Touch touch,
                                              runtime::Instant deadline, Faulted faulted) {
  threads = std::min(threads, count);
  std::vector<runtime::Task<uint64_t>> parts;
  parts.reserve(threads);
  for (size_t i = 0; i < threads; ++i)
    parts.push_back(
        touch_some(count * i / threads, count * (i + 1) / threads, &touch, deadline, faulted));
  auto touching = runtime::when_all(*env_.executor, std::move(parts));
  const std::vector<uint64_t> faults = co_await touching;
  co_return std::accumulate(faults.begin(), faults.end(), uint64_t{0});
}

runtime::Task<uint64_t> Prefetcher::touch_some(size_t from, size_t until, const Touch* touch,
                                               runtime::Instant deadline, Faulted faulted) {
  const Status admitted = co_await readers_.acquire(1, {}, deadline);
  if (!admitted.ok()) co_return 0;
  const absl::Cleanup leave = [this] { readers_.release(1); };
  const std::unique_ptr<CheckpointReader> reader = store_.read();
  uint64_t faults = 0;
  runtime::Callback work = [&, faults_now = options_.major_faults] {
    const uint64_t before = faults_now();
    for (size_t i = from; i < until; ++i) {
      (*touch)(*reader, i);
      if (faulted.empty() && i + 1 < until) continue;
      const uint64_t earlier = std::exchange(faults, faults_now() - before);
      if (!faulted.empty()) faulted[i] = faults != earlier;
    }
  };
  co_await env_.disk->run_reading(std::move(work));
  co_return faults;
}

runtime::Task<void> Prefetcher::fetch_rows(const MemRow* from, const MemRow* until) {
  if (!cold_parts_) co_return;
  std::vector<BytesView> rows;
  for (const MemRow* row = from; row != until; row = row->next) rows.push_back(row->key);
  Touch touch = [&rows](CheckpointReader& reader, size_t i) {
    if (const auto value = reader.get(StoredKey(Keyspace::kRow, rows[i]))) {
      touch_pages(*value);
      (void)reader.peek(StoredKey(rows[i], Timestamp::max()));  // where its history goes
    }
  };
  part_faults_ += co_await touch_all(rows.size(), kReadersOfCheckpoint, std::move(touch));
}

runtime::Task<void> Prefetcher::fetch_swept(std::vector<GcThresholds::Sweep> sweeps,
                                            size_t entries) {
  if (!cold_parts_) co_return;
  std::vector<Bytes> rows;
  Touch list = [&](CheckpointReader& reader, size_t) {
    rows = rows_with_history(reader, sweeps, entries);
  };
  part_faults_ += co_await touch_all(1, 1, std::move(list));
  Touch touch = [&rows](CheckpointReader& reader, size_t i) {
    if (const auto value = reader.get(StoredKey(Keyspace::kRow, rows[i]))) touch_pages(*value);
  };
  part_faults_ += co_await touch_all(rows.size(), kReadersOfCheckpoint, std::move(touch));
}

// The pages of one part, such as new rows, may all be in memory although those of the next are not.
void Prefetcher::note_part(uint64_t faults) {
  part_faults_ += faults;
  cold_parts_ = options_.always_cold || part_faults_ >= kFaultsOfColdPart;
  part_faults_ /= 2;
}

void Prefetcher::note_kinds(std::span<const Read> reads, std::span<const uint8_t> have_faulted) {
  for (size_t i = 0; i < reads.size(); ++i) {
    uint8_t& quiet = quiet_[reads[i].kind % kKinds];
    if (quiet < kQuietFetches && (i == 0 || reads[i].kind != reads[i - 1].kind)) ++quiet;
  }
  for (size_t i = 0; i < reads.size(); ++i)
    if (have_faulted[i]) quiet_[reads[i].kind % kKinds] = 0;
}

void Prefetcher::note_fetch(uint64_t faults) {
  fetches_.add();
  credit_ = std::min(credit_ + faults * kFetchesPerFault, kFetchCreditMax);
  spend(1);
}

void Prefetcher::spend(uint64_t credit) {
  credit_ -= std::min(credit_, credit);
  if (credit_ > 0) return;
  credit_ = kFetchCreditMax;
  cold_ = options_.always_cold;
  quiet_ = {};
}

}  // namespace quorate::storage
