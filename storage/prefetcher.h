// Keeps reactors from waiting for the disk when the data does not fit in memory.
//
// LMDB is read through a map, and a page fault holds up all that its thread or the store lock
// serves. So once reactors meet faults the store is cold: a request first has a reader thread touch
// its rows. It does without for rows that were touched lately, and for most reads of a kind that has
// long met no fault, such as those of a small table. When the readers meet no more faults, that ends.
//
// A checkpoint has one writer, which would wait for each page in turn. So while it meets faults, many
// readers touch the pages of each part before that is written.
//
// Nothing that a reader finds is used, so no result depends on any of this.
#pragma once

#include <array>
#include <atomic>
#include <span>

#include "runtime/sync.h"
#include "storage/engine.h"
#include "storage/gc_thresholds.h"
#include "storage/memtable/mem_row.h"

namespace quorate::storage {

class Prefetcher {
 public:
  // Up to `rows` rows from one end of a span; zero: the one at `span.start`.
  struct Read {
    KeySpan span;
    size_t rows = 0;
    bool reverse = false;
    uint32_t kind = 0;  // a hash; reads of one kind are about equally likely to meet a fault
  };

  Prefetcher(runtime::Env& env, const EngineOptions& options, CheckpointStore& store,
             Counter& fetches);

  // These may be called under the store lock.
  // Once for each request: now and then it looks at the calling thread's faults.
  void note_request();
  bool is_cold() const { return cold_.load(std::memory_order_relaxed); }
  // Whether its pages are taken to be in memory.
  bool is_warm(BytesView key, uint32_t kind) const;
  bool is_warm(const Read& read) const;

  // Returns when the pages are in memory, or at the deadline, or when cancelled.
  runtime::Task<void> fetch(std::vector<Read> reads, runtime::CancelToken token,
                            runtime::Instant deadline);
  // For a part of a checkpoint: the rows that it writes, and those whose history it sweeps.
  runtime::Task<void> fetch_rows(const MemRow* from, const MemRow* until);
  runtime::Task<void> fetch_swept(std::vector<GcThresholds::Sweep> sweeps, size_t entries);
  // After each part, with the faults that its writer has met.
  void note_part(uint64_t faults);
  // Every few seconds: the kernel may have taken back what was touched before.
  void forget();

 private:
  struct alignas(64) Watch {
    uint32_t requests = 0;
    uint64_t faults = 0;  // at the last look
  };
  static constexpr size_t kKinds = 4096;

  bool is_warm(uint32_t mark, uint32_t kind) const;
  runtime::Task<void> run(std::vector<Read> reads, std::shared_ptr<runtime::Event> done,
                          runtime::Instant deadline);
  // Calls `touch` for each number below `count`, on up to `threads` readers. Gives their faults.
  // `faulted`, if it is given, tells afterwards which calls have met any.
  using Faulted = std::span<uint8_t>;
  using Touch = std::function<void(CheckpointReader&, size_t)>;
  runtime::Task<uint64_t> touch_all(size_t count, size_t threads, Touch touch,
                                    runtime::Instant deadline = runtime::Instant::never(),
                                    Faulted faulted = {});
  runtime::Task<uint64_t> touch_some(size_t from, size_t until, const Touch* touch,
                                     runtime::Instant deadline, Faulted faulted);
  void note_kinds(std::span<const Read> reads, std::span<const uint8_t> have_faulted);
  void note_fetch(uint64_t faults);
  void spend(uint64_t credit);

  runtime::Env& env_;
  const EngineOptions& options_;
  CheckpointStore& store_;
  Counter& fetches_;
  std::atomic<bool> cold_;
  std::vector<Watch> watches_;           // by runtime::CoreId
  std::vector<uint32_t> marks_;          // hashes of recent reads
  std::array<uint8_t, kKinds> quiet_{};  // for each kind, the fetches since its last fault
  uint32_t sampled_ = 0;                 // picks the reads of a quiet kind that are still fetched
  uint64_t credit_ = 0;                  // fetches without a fault that end the cold
  uint64_t part_faults_ = 0;             // of the readers for the present part of a checkpoint
  bool cold_parts_;
  runtime::Semaphore readers_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::storage
