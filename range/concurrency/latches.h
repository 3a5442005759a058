// Short exclusion between the batches of one range: from evaluation until what was evaluated is
// applied. Locks are long and belong to transactions; latches are short and belong to
// batches.
//
//     commit  [k]@9 ──────evaluated, raised to 12──────applied┐
//     read    k at 10   waits ..........goes                  │   (12 is above it)
//     read    k at 15   waits ................................goes
//
// A latch covers a key or a span. Two conflict when they overlap, belong to different batches and
// at least one writes; a read at R and a write at or above W > R do not, since the read can't see
// the write. Whoever comes later waits for every earlier one that it conflicts with, waiting ones
// included: first come, first served, and no deadlock, since all waiting goes backwards in time.
// Only a batch that *follows* passes those that let it (range/serve/early_release.h), and a proof of
// arrivals passes evaluated writes that bring it none (range/eval/arrivals.h).
//
// For the store reactor, and for session reactors under the range's lock. Those must wake nobody, so
// they release only latches that they have taken under the same hold. Readers that find their
// span free (free_to_read) and evaluate without a wait need not hold anything.
// Bounded by the batches in flight.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "base/span.h"
#include "base/timestamp.h"
#include "range/trace_event.h"
#include "runtime/sync.h"

namespace quorate::range {

struct ReadSpan;
struct RowWrite;

enum class LatchMode : uint8_t { kRead = 0, kWrite = 1 };
// Rows (with their intents) and transaction records have key spaces of their own.
enum class LatchSpace : uint8_t { kRows = 0, kRecords = 1 };

struct Latch {
  LatchSpace space = LatchSpace::kRows;
  LatchMode mode = LatchMode::kRead;
  bool point = false;  // `start` alone; `end` is not used
  Bytes start, end;
  // Reads: what is read at. Writes: nothing is written below it.
  Timestamp ts;
  // These point into the batch, or are null.
  const ReadSpan* arrivals = nullptr;  // of a read: the proof of arrivals that it is for
  const RowWrite* write = nullptr;     // of a write: what it does to its key

  static Latch key(LatchSpace space, LatchMode mode, BytesView key, Timestamp ts) {
    return {space, mode, true, Bytes(key), {}, ts};
  }
  static Latch span(LatchSpace space, LatchMode mode, KeySpan span, Timestamp ts) {
    return {space, mode, false, std::move(span.start), std::move(span.end), ts};
  }
};

class Latches {
  struct Group;

 public:
  // A batch's latches, held or waited for. Destroying it lets them go, except while a proposal is
  // in flight (see keep_if_dropped).
  class Guard {
   public:
    Guard();
    Guard(Guard&&) noexcept;
    Guard& operator=(Guard&&) noexcept;
    ~Guard();
    bool valid() const { return group_ != nullptr; }
    bool granted() const;
    bool is_awaited() const;  // by a later batch
    // Of one that is not granted: the first batch in its way, and the key if they meet at one row.
    TraceEvent blocker() const;
    void release();
    // Like release(), but the memory stays until the guard is destroyed, which any thread may do.
    void release_and_keep_memory();
    // From now on, destroying the guard without release() leaves its latches in place until the
    // table itself goes: what was proposed may still be applied, so nobody may read around it.
    void keep_if_dropped();
    // For a guard that is to outlive its batch: nobody looks at Latch::write any more.
    void forget_batch();

   private:
    friend class Latches;
    explicit Guard(std::unique_ptr<Group> group);
    std::unique_ptr<Group> group_;
  };

  // Whether a proof of arrivals has the same outcome with and without that transaction's write.
  using Ignores = std::function<bool(const ReadSpan&, const Latch& write, const TxnId&)>;

  explicit Latches(runtime::Executor& executor, Ignores ignores = {});
  ~Latches();
  Latches(const Latches&) = delete;

  // Needs no range lock.
  bool empty() const { return empty_.load(std::memory_order_relaxed); }
  // No write latch, held or waited for, stands in the way of a read at `ts`.
  bool free_to_read(LatchSpace space, BytesView key, Timestamp ts) const;
  bool free_to_read(LatchSpace space, const KeySpan& span, Timestamp ts,
                    const ReadSpan* arrivals = nullptr) const;
  // The same for a locking read of a row that follows.
  bool free_to_follow(BytesView key) const;

  // Queues for all of them at once; granted() tells whether they are held already.
  Guard enqueue(std::vector<Latch> latches, TxnId txn = {}, NodeId coordinator = {},
                bool follows = false);
  // Until they are held. On an error (the token's, kDeadlineExceeded, close()'s) the caller drops
  // the guard.
  runtime::Task<Status> wait(Guard& guard, runtime::CancelToken token, runtime::Instant deadline);
  // The batch is evaluated: it writes at `ts` and not below. Lets earlier reads pass. Its
  // proofs of arrivals are in the timestamp cache now, and hold up no writer any more.
  void raise(Guard& guard, Timestamp ts);
  // From now on, batches of other transactions that follow pass the guard's latches.
  void let_follow(Guard& guard);
  // Ends every wait with `reason`.
  void close(Status reason);
  // "key a w@5 held" a line, in the order of arrival; for tests.
  std::string to_string() const;

 private:
  struct Entry {
    const Latch* latch;
    Group* group;
  };
  // The latch of one key, in the chain of its hash.
  struct Point : Entry {
    uint64_t hash;
    Point* next = nullptr;
    Point** link = nullptr;  // what points here
  };
  // A latch whose keys are somebody else's.
  struct Probe;
  bool conflicts(const Probe& probe, const Entry& earlier) const;
  template <class F>
  void for_conflicting(const Probe& probe, F f) const;
  bool is_free(const Probe& probe) const;
  void list(Group& group);
  void chain(Point& point);
  void remove(Group& group);
  static void unblock(Group& waiter, Group& blocker);

  runtime::Executor& executor_;
  const Ignores ignores_;
  uint64_t next_sequence_ = 1;
  // A key finds others by its hash. A span searches each group, whose written keys are sorted.
  std::vector<Group*> groups_;  // in the order of arrival
  std::atomic<bool> empty_{true};
  std::vector<Point*> chains_;  // none, or a power of two
  size_t points_ = 0;
  std::vector<Entry> read_spans_, write_spans_;
  std::vector<std::unique_ptr<Group>> kept_;
};

}  // namespace quorate::range
