#include "storage/prefetcher.h"

#include <absl/cleanup/cleanup.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "runtime/store_lock.h"
#include "storage/engine_format.h"

namespace quorate::storage {
namespace {

// A look is a system call.
constexpr uint32_t kRequestsPerLook = 64, kFaultsOfColdLook = 12;
// The faults of a smaller store soon end, or are those of the program's own pages.
constexpr uint64_t kColdStoreBytesLeast = 64u << 20;
// A fetch costs two wakes. That pays while one in so many meets a fault.
constexpr uint64_t kFetchesPerFault = 8, kFetchCreditMax = 256;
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
      readers_(*env.executor, runtime::Disk::kReadersMax),
      scope_(*env.executor) {}

void Prefetcher::note_request() {
  Watch& watch = watches_[runtime::this_core()];
  if (watch.requests++ % kRequestsPerLook != 0) return;
  const uint64_t before = std::exchange(watch.faults, options_.major_faults());
  if (watch.faults - before >= kFaultsOfColdLook && store_.used_bytes() >= kColdStoreBytesLeast)
    cold_ = true;
}

bool Prefetcher::has_mark(uint32_t mark) const {
  return !marks_.empty() && marks_[mark % kRecentReads] == mark;
}

bool Prefetcher::is_recent(BytesView key) const { return has_mark(crc32c(key)); }
bool Prefetcher::is_recent(const Read& read) const { return has_mark(mark_of(read)); }

// Time ends the cold too: a follower may never fetch.
void Prefetcher::forget() {
  marks_.clear();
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
  const Status admitted = co_await readers_.acquire(1, {}, deadline);
  if (!admitted.ok()) co_return;
  const absl::Cleanup leave = [this] { readers_.release(1); };
  const std::unique_ptr<CheckpointReader> reader = store_.read();
  uint64_t faults = 0;
  runtime::Callback work = [&reads, &reader, &faults, faults_now = options_.major_faults] {
    const uint64_t before = faults_now();
    for (const Read& read : reads) touch_rows(*reader, read);
    faults = faults_now() - before;
  };
  co_await env_.disk->run_reading(std::move(work));
  marks_.resize(kRecentReads);
  for (const Read& read : reads) {
    const uint32_t mark = mark_of(read);
    marks_[mark % kRecentReads] = mark;
  }
  note_fetch(faults);
  done->set();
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
}

}  // namespace quorate::storage
