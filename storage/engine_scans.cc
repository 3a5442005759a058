// Large scans: the keys that divide one into pieces, and the helper threads that read them.
//
// A helper needs no lock. It has an LMDB reader of its own, the frozen memtable no longer changes,
// and in the active one it only follows links from a row that the store has found for it. What is
// applied meanwhile has a later sequence, and is not seen (safety: detached-scan).
#include <algorithm>

#include "base/mark.h"
#include "runtime/store_lock.h"
#include "storage/engine_impl.h"
#include "storage/merge_iterator.h"

namespace quorate::storage {
namespace {

// One for each core, within these bounds. The prefetcher uses the same threads.
constexpr size_t kDetachedLeast = 2, kDetachedMost = runtime::Disk::kReadersMax / 2;
// A span is cut into so many pieces, if none of them gets less than a quarter of the wanted size.
constexpr uint64_t kPiecesWanted = 8;

uint64_t rows_of_piece(uint64_t total, uint64_t wanted) {
  return std::max<uint64_t>({std::min(wanted, total / kPiecesWanted), wanted / 4, 1});
}

std::vector<Bytes> cuts_in_memtable(const Memtable& memtable, const KeySpan& span, uint64_t rows,
                                    size_t count) {
  const auto [begin, end] = memtable.ranks(span);
  const uint64_t total = end - begin, each = rows_of_piece(total, rows);
  const uint64_t pieces = (total + each - 1) / each;
  std::vector<Bytes> out;
  for (uint64_t i = 1; i < pieces && out.size() < count; ++i)
    out.emplace_back(memtable.row_at(begin + i * total / pieces)->key);
  return out;
}

std::vector<Bytes> cuts_in_buckets(const Buckets& buckets, const KeySpan& span, uint64_t each,
                                   size_t count) {
  std::vector<Bytes> out;
  auto next = buckets.upper_bound(span.start);
  uint64_t rows = next == buckets.begin() ? 0 : std::prev(next)->second.rows / 2;
  for (; next != buckets.end() && span.contains(next->first) && out.size() < count; ++next) {
    if (rows > 0 && rows + next->second.rows > each) {
      out.push_back(next->first);
      rows = 0;
    }
    rows += next->second.rows;
  }
  return out;
}

runtime::Task<void> await_turn_to_detach(std::shared_ptr<runtime::Event> turn,
                                         runtime::CancelToken token, runtime::Instant deadline) {
  (void)co_await turn->wait(std::move(token), deadline);
}

}  // namespace

// By the source that has most of the span's rows.
std::vector<Bytes> EngineImpl::cut_keys(const KeySpan& span, uint64_t rows, size_t count) {
  uint64_t most = sum_buckets(buckets_, span).rows;
  const Memtable* largest = nullptr;
  for (const Memtable* memtable : {frozen_.get(), static_cast<const Memtable*>(active_.get())}) {
    if (memtable == nullptr) continue;
    const auto [begin, end] = memtable->ranks(span);
    if (end - begin <= most) continue;
    most = end - begin;
    largest = memtable;
  }
  if (largest != nullptr) return cuts_in_memtable(*largest, span, rows, count);
  return cuts_in_buckets(buckets_, span, rows_of_piece(most, rows), count);
}

// The new reader may see a write to the checkpoint that the engine has not heard of yet. Such a write
// copies rows of the frozen memtable, drops versions below the GC threshold, or concerns a replica
// that serves no reads.
std::shared_ptr<runtime::Event> EngineImpl::read_detached(const RowIteratorOptions& options,
                                                          DetachedWork work) {
  CHECK(runtime::on_store_core());
  if (detached_ >= std::clamp<size_t>(options_.session_reactors, kDetachedLeast, kDetachedMost)) {
    MARK("storage: all threads for large scans are busy");
    return nullptr;
  }
  ViewSources sources{{active_, frozen_}, checkpoint_->read(), sequence_};
  sources.active_start = options.reverse ? active_->seek_before(Keyspace::kRow, options.span.end)
                                         : active_->seek(Keyspace::kRow, options.span.start);
  ++detached_;
  counters_.detached_reads.add();
  auto done = std::make_shared<runtime::Event>(*env_.executor);
  scope_.spawn(run_detached(std::move(sources), options, std::move(work), done));
  return done;
}

// In the engine's scope, so that a caller that is dropped need not wait for the thread.
runtime::Task<void> EngineImpl::run_detached(ViewSources sources, RowIteratorOptions options,
                                             DetachedWork work,
                                             std::shared_ptr<runtime::Event> done) {
  runtime::Callback job = [&sources, &options, &work] {
    work(*make_row_iterator(sources, options));
    // A checkpoint may have ended meanwhile, and then this frees its memtable.
    for (auto& memtable : sources.memtables) memtable.reset();
  };
  runtime::Task<void> reading = env_.disk->run_reading(std::move(job));
  co_await reading;
  --detached_;
  done->set();
  for (std::shared_ptr<runtime::Event> next; next == nullptr && !detach_queue_.empty();) {
    next = detach_queue_.front().lock();
    detach_queue_.pop_front();
    if (next != nullptr) next->set();
  }
}

runtime::Task<void> EngineImpl::wait_to_detach(runtime::CancelToken token,
                                               runtime::Instant deadline) {
  while (!detach_queue_.empty() && detach_queue_.front().expired()) detach_queue_.pop_front();
  auto turn = std::make_shared<runtime::Event>(*env_.executor);
  detach_queue_.push_back(turn);
  return await_turn_to_detach(std::move(turn), std::move(token), deadline);
}

}  // namespace quorate::storage
