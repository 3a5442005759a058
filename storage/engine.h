// A store: one log, one memtable, one checkpoint (LMDB), put together.
//
//     propose ──► LogStore::append, sync ──► committed ──► Engine::apply ──► memtable ──► LMDB
//                                                                              └── reads ──┘
//
// The log makes an entry durable, the memtable makes it readable, LMDB is the checkpoint that lets
// the log go. After a crash: open LMDB, and for each replica replay the log from its applied index.
// One executor; apply() and reads never wait.
#pragma once

#include <absl/functional/any_invocable.h>

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/planted.h"
#include "base/span.h"
#include "base/status.h"
#include "base/timestamp.h"
#include "runtime/cancel.h"
#include "runtime/env.h"
#include "runtime/task.h"
#include "storage/lmdb/checkpoint_store.h"
#include "storage/log/log_store.h"
#include "storage/write_batch.h"

namespace quorate::runtime {
class Event;
}

namespace quorate::storage {

class ChangedKeys;
class Prefetcher;

// A row as a read at a timestamp finds it.
struct Version {
  Timestamp ts;
  bool deleted = false;
  BytesView value;  // lives as long as the view it came from
};

struct RowRef {
  BytesView key, value;
  Timestamp ts;
};

// Iterates the rows of a span as of `ts`, newest version at or below it, deleted ones skipped.
class RowIterator {
 public:
  virtual ~RowIterator() = default;
  virtual bool valid() const = 0;
  virtual void next() = 0;  // in the direction it was made for
  virtual BytesView key() const = 0;
  virtual Timestamp ts() const = 0;
  virtual BytesView value() const = 0;
  virtual bool deleted() const { return false; }  // see RowIteratorOptions::with_deleted
  // Gives the present row and some that follow, and moves past them. They live until the next call.
  // It stops early after large rows (storage/row_weight.h). Zero: the iterator is not valid().
  virtual size_t take(std::span<RowRef> out) {
    size_t count = 0;
    for (; count < out.size() && valid(); next()) out[count++] = {key(), value(), ts()};
    return count;
  }
  // Corrupt stored bytes end the iteration with this.
  virtual Status status() const = 0;
};

class PlainIterator {
 public:
  virtual ~PlainIterator() = default;
  virtual bool valid() const = 0;
  virtual void next() = 0;
  virtual BytesView key() const = 0;
  virtual BytesView value() const = 0;
  virtual Status status() const = 0;
};

struct RowIteratorOptions {
  KeySpan span;
  Timestamp ts;
  // Versions in (ts, uncertain_until] on any key of the span met on the way are told by
  // `*uncertain` (the greatest such timestamp), deleted ones included.
  Timestamp uncertain_until;
  Timestamp* uncertain = nullptr;
  bool reverse = false;
  bool with_deleted = false;  // yields tombstones too, with empty values
  Timestamp deleted_after;    // with_deleted: those at or below it may be left out
};

// What the store held at the moment the view was made. Cheap (no copy, no allocation per key);
// bounded in number and age: a view must not be held over a wait of unknown length, since it pins
// memory and LMDB pages.
class ReadView {
 public:
  virtual ~ReadView() = default;
  // The newest version at or below ts, a tombstone included; nullopt: none that is known.
  virtual Result<std::optional<Version>> get(BytesView key, Timestamp ts) = 0;
  // As get() for each key, but faster, most of all where the keys ascend. Gives the number of keys
  // that it has read: it may stop after a large row (storage/row_weight.h).
  virtual Result<size_t> get_each(std::span<const Bytes> keys, Timestamp ts,
                                  std::span<std::optional<Version>> out) {
    for (size_t i = 0; i < keys.size(); ++i) {
      ASSIGN_OR_RETURN(out[i], get(keys[i], ts));
    }
    return keys.size();
  }
  // The newest version of all.
  virtual Result<std::optional<Version>> newest(BytesView key) = 0;
  // The same for a caller that needs no value, and has read the row at `seen`. A large row that is
  // not newer is neither read nor checked again.
  virtual Result<std::optional<Version>> newest_again(BytesView key, Timestamp /*seen*/) {
    return newest(key);
  }
  virtual std::unique_ptr<RowIterator> rows(const RowIteratorOptions& options) = 0;
  virtual Result<std::optional<BytesView>> plain(Keyspace keyspace, BytesView key) = 0;
  virtual std::unique_ptr<PlainIterator> plains(Keyspace keyspace, const KeySpan& span) = 0;
};

struct EngineOptions {
  std::string directory = "store";    // under the node's data directory
  size_t segment_bytes = 16u << 20;   // of the log
  size_t memtable_bytes = 32u << 20;  // frozen above this
  // If this is more, a memtable grows to it while disk and memory have room. Frozen, it then rests
  // until its versions are below the GC threshold (docs/decisions/0056).
  size_t large_memtable_bytes = 0;
  runtime::Duration memtable_age = std::chrono::seconds(60);
  size_t dead_span_rows = 32;             // storage/dead_spans.h
  bool paces_writes = true;               // storage/write_pace.h
  size_t checkpoint_rows = 8192;          // in one of its transactions (storage/checkpoint.h)
  size_t log_retained_bytes = 64u << 20;  // the log's usual size
  size_t log_held_bytes = 1u << 30;       // its size while a peer lacks entries (LogStore::hold)
  bool log_holds_all = false;  // entries are held until a hold() lets them go, as on a witness
  size_t snapshot_chunk_bytes = 1u << 20;  // about
  size_t entry_cache_bytes = 32u << 20;
  uint64_t disk_reserve_bytes = 256u << 20;  // less is Space::kLow, less than half of it kOut
  uint32_t session_reactors = 0;  // that may call view_now() and span_stats() under the store lock
  // Whether release 0.2 is shut out of the store for good. It can't read the times of buckets.
  std::function<bool()> may_store_times = [] { return false; };
  // The same of release 0.3, which can't read blocks of rows (storage/lmdb/row_block.h).
  std::function<bool()> may_store_blocks = [] { return false; };
  // Of the calling thread, so far.
  uint64_t (*major_faults)() = [] { return uint64_t{0}; };
  bool always_cold = false;  // for tests of storage/prefetcher.h
  PlantedBugs planted;
};

struct SpanStats {
  uint64_t bytes = 0, rows = 0;
};

// What the device still takes (safety: space).
enum class Space : uint8_t {
  kPlenty,
  kLow,  // growth must be refused with 53100
  kOut   // deleting rows too, which takes room before it gives any back
};

class Engine {
 public:
  virtual ~Engine() = default;

  // Opens or creates. The checkpoint store is LMDB in the real world, a model in the simulator.
  static runtime::Task<Result<std::unique_ptr<Engine>>> open(
      runtime::Env& env, EngineOptions options, std::unique_ptr<CheckpointStore> checkpoint);

  virtual LogStore& log() = 0;

  // Makes a committed entry's operations readable. Per range in index order, without gaps. The
  // bytes are kept by reference until the checkpoint has them. A key's versions come in the order
  // of their timestamps; one at an equal timestamp replaces. Never refuses: whoever proposes looks
  // at write_stalled() first, and whoever applies at apply_stalled(). Malformed operations stop the
  // store (health). An entry that this store's log has not synced yet is readable but no checkpoint
  // covers it (safety: checkpoint-whole).
  virtual void apply(RangeId range, LogIndex index, std::shared_ptr<const Bytes> payload,
                     BytesView operations) = 0;
  // At least the log's truncated index, so that a child born by LogStore::reset starts there.
  virtual LogIndex applied_index(RangeId range) const = 0;
  virtual LogIndex checkpointed_index(RangeId range) const = 0;

  // True while the active memtable is full and can't be frozen yet, since another one is, or since
  // its checkpoint waits for its turn: proposals wait.
  virtual bool write_stalled() const = 0;
  // The same, at twice the size: what others have proposed must wait too, in the log. What was
  // under way when writes were stalled, and collecting garbage, fits in between.
  virtual bool apply_stalled() const = 0;
  // Whether a write of this size (write_size()) need not wait although writes are slowed or
  // stalled: much larger ones have filled the memtable. It takes room between the two bounds above.
  virtual bool lets_pass(size_t /*bytes*/) const { return false; }
  bool must_wait_for_room(BytesView operations) const {
    return write_stalled() && !lets_pass(write_size(operations));
  }
  // Whether a committed write of this size must stay in the log to leave that room to small ones.
  // Implies write_stalled(). `awaited`: this store leads its range, so others may queue behind it.
  virtual bool must_give_way(size_t /*bytes*/, bool /*awaited*/) const { return false; }
  // What both memtables hold, and the most that the two bounds above allow where entries of at most
  // `memtable_bytes` are applied together, given what the largest entry so far took.
  struct MemtableUse {
    size_t bytes = 0, most = 0;
    bool crowded = false;  // a running checkpoint is far behind
  };
  virtual MemtableUse memtable_use() const = 0;
  // Whether they hold more than small ones would, so that checkpoint_now() may take seconds.
  virtual bool has_large_memtables() const { return false; }
  // Until writes are not stalled.
  virtual runtime::Task<Status> wait_for_room(runtime::CancelToken token,
                                              runtime::Instant deadline) = 0;
  // Whether writes are stalled, or ahead of a running checkpoint. Each write asks once, before it
  // holds latches.
  virtual bool write_slowed() const { return write_stalled(); }
  // A short wait that keeps the checkpoint's pace, and then wait_for_room().
  virtual runtime::Task<Status> wait_for_pace(runtime::CancelToken token,
                                              runtime::Instant deadline) {
    return wait_for_room(std::move(token), deadline);
  }

  virtual std::unique_ptr<ReadView> view() = 0;
  // The same without making one: valid until the caller waits or anything is applied. What it gives
  // lives as long.
  virtual ReadView& view_now() = 0;
  // Calls `work` on a helper thread, with an iterator over the rows as they are now, while the store
  // goes on applying (safety: detached-scan). `work` owns all that it touches, `options.uncertain`
  // included. The event is set when it has ended. Null: nothing is done, because every thread for
  // this is busy.
  using DetachedWork = absl::AnyInvocable<void(RowIterator&)>;
  virtual std::shared_ptr<runtime::Event> read_detached(const RowIteratorOptions&, DetachedWork) {
    return nullptr;
  }
  // Until read_detached() may succeed, the token is cancelled, or the deadline has come.
  virtual runtime::Task<void> wait_to_detach(runtime::CancelToken, runtime::Instant) { co_return; }
  // Asked once for each request, also under the store lock. Null while reads find their pages in memory.
  virtual Prefetcher* prefetcher_if_cold() { return nullptr; }

  // These two read the present state, and are complete if `after` is not below the GC threshold.
  // Adds at least the keys that have a version above `after`, as far as one step goes.
  virtual Status find_changed(Timestamp after, ChangedKeys& out) = 0;
  // Hands over the key's versions in (after, upto], the newest first, until `take` returns false.
  // Gives the weight (storage/row_weight.h) of the other stored versions that it has read.
  using TakeVersion = std::function<bool(const Version&)>;
  virtual Result<size_t> read_versions(BytesView key, Timestamp after, Timestamp upto,
                                       const TakeVersion& take) = 0;

  // Versions of the span that no read at or above `threshold` can see may be dropped from now on.
  virtual void set_gc_threshold(const KeySpan& span, Timestamp threshold) = 0;

  // Removes every key of a removed replica's span, and the range's own records, durably. One that a
  // crash interrupts is finished by the next open(). Nothing is applied to the span meanwhile.
  virtual runtime::Task<Status> clear_replica(RangeId range, KeySpan span) = 0;

  // Snapshots: an encoded copy of the range at its applied index, in chunks. A slow receiver pins
  // pages for half of `memtable_age`; then the rest goes into a spool file.
  struct SnapshotInfo {
    LogIndex index;
    Term term;
    uint64_t bytes = 0;  // about
  };
  class SnapshotReader {
   public:
    virtual ~SnapshotReader() = default;
    virtual const SnapshotInfo& info() const = 0;
    // Empty at the end.
    virtual runtime::Task<Result<Bytes>> next_chunk() = 0;
  };
  virtual runtime::Task<Result<std::unique_ptr<SnapshotReader>>> make_snapshot(RangeId range,
                                                                               KeySpan span) = 0;
  class SnapshotWriter {
   public:
    virtual ~SnapshotWriter() = default;
    virtual runtime::Task<Status> add_chunk(Bytes chunk) = 0;
    // Replaces the span and the range's records and sets the applied index, all or nothing, durably
    // (safety: install-snapshot). The caller has stopped applying to this range. The log's reset to
    // (index, term) is staged here, for the replica the log has of the range.
    virtual runtime::Task<Status> install(RangeId range, KeySpan span, LogIndex index,
                                          Term term) = 0;
  };
  // Stages the chunks and copies them at the installation, so that a replica can go on meanwhile.
  virtual runtime::Task<Result<std::unique_ptr<SnapshotWriter>>> receive_snapshot() = 0;
  // Writes the rows once, in their place (safety: snapshot-in-place). No replica here may hold a
  // key of the span, nor may one be reserved. It stays reserved until the snapshot is installed, or
  // until what came is cleared after the writer's end.
  virtual std::unique_ptr<SnapshotWriter> receive_in_place(RangeId range, KeySpan span) = 0;
  // The ranges for which a key of the span is reserved.
  virtual std::vector<RangeId> reservations(const KeySpan& span) const = 0;

  // Compares what the checkpoint holds of a replica with its checksums, on a helper: from the
  // stored key `from` on (empty: from the first) until about `bytes_max` are read, or the end.
  // kCorruption where a row is damaged.
  struct Verified {
    Bytes next;  // where to go on; empty: that was all
    uint64_t bytes = 0;
  };
  virtual runtime::Task<Result<Verified>> verify(RangeId range, KeySpan span, Bytes from,
                                                 uint64_t bytes_max) = 0;
  // Stored rows that the latest checkpoint found damaged, told once; not all of very many.
  virtual std::vector<Bytes> take_damaged() = 0;
  // The stored run whose publication stopped the engine, since it is damaged; empty: none.
  virtual Bytes damaged_key() const = 0;

  // An estimate, good enough to decide on splits: bytes and rows of the span, newest versions.
  virtual SpanStats span_stats(const KeySpan& span) = 0;
  // A key that halves the span by bytes; empty when there is none inside.
  virtual Bytes middle_key(const KeySpan& span) = 0;
  // Up to `count` ascending keys inside the span, from its start on, about `rows` rows apart.
  // They are closer if the span would have only a few pieces.
  virtual std::vector<Bytes> cut_keys(const KeySpan&, uint64_t /*rows*/, size_t /*count*/) {
    return {};
  }

  virtual Space space() const = 0;
  // Non-null once the store must stop (failed sync, corruption); further calls fail.
  virtual Status health() const = 0;
  // Returns when all that was applied before is in the checkpoint; for a clean shutdown, for
  // tests.
  virtual runtime::Task<Status> checkpoint_now() = 0;
};

}  // namespace quorate::storage
