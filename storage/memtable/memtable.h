// What was applied and is not in the checkpoint yet: ordered, in memory.
//
// One row a key and keyspace, its versions chained newest first; keys and values are views into the
// log entries they came in, which are kept; rows and chains lie in an arena that goes as a whole.
// Each version carries the sequence of its apply: a view made earlier does not see it, so a view
// costs nothing to make. Plain keys are rows whose versions have no timestamp.
//
// Rows are found by hash (point reads) or walked in order (row_order.h). Rows stay where they are:
// a cursor lives over insertions. The store reactor inserts. Session reactors may call all const
// members meanwhile (safety: beside-readers): find() takes no lock, and the others wait for at most
// one insertion. A helper may walk on from a row that it was given, and may search a memtable once
// it is frozen.
#pragma once

#include <absl/container/btree_map.h>

#include <map>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/indexed_map.h"
#include "base/shared.h"
#include "base/timestamp.h"
#include "storage/memtable/row_order.h"
#include "storage/write_batch.h"

namespace quorate::storage {

class Memtable {
 public:
  Memtable();
  ~Memtable();
  Memtable(const Memtable&) = delete;

  // Keeps `bytes` alive, which keys and values of later put() calls point into.
  void retain(std::shared_ptr<const Bytes> bytes);
  void put(Keyspace keyspace, BytesView key, Timestamp ts, uint64_t sequence, BytesView value,
           bool deleted);
  // Frees what put() has kept for readers beside it, when these have left.
  void drop_outgrown();
  // Some rows before their put(), where many come in a row: each would wait for memory.
  void expect_row(BytesView key, Keyspace keyspace = Keyspace::kRow) const {
    indexes_[slot(keyspace)]->by_key.prefetch(key);
  }

  const MemRow* find(Keyspace keyspace, BytesView key) const;
  const MemRow* seek(Keyspace keyspace, BytesView key) const;  // first >= key
  // Last < key; an empty key means the last of all.
  const MemRow* seek_before(Keyspace keyspace, BytesView key) const;
  const MemRow* first(Keyspace keyspace) const;
  // Of a plain keyspace: the first row > key whose newest version is no deletion.
  const MemRow* next_present(Keyspace keyspace, BytesView key) const;
  // Of versioned rows: how many there are, and the one with `rank` others before it, or null.
  size_t versioned_rows() const;
  const MemRow* row_at(size_t rank) const;
  std::pair<size_t, size_t> ranks(
      const KeySpan& span) const;  // of its first row, and after its last

  // Memory held, log entries included.
  size_t bytes() const { return totals().bytes; }
  bool empty() const { return rows() == 0; }
  size_t rows() const { return totals().rows; }
  // Of the plain rows that are present. A checkpoint writes them in one transaction.
  size_t plain_bytes() const { return totals().plain_bytes; }
  Timestamp newest() const { return totals().newest; }
  uint64_t sequence(Keyspace keyspace) const;  // of the latest put() there

  // Rows and bytes of values and keys in a span, from a sample where it is large.
  struct Estimate {
    uint64_t rows = 0, bytes = 0;
  };
  Estimate estimate(Keyspace keyspace, const KeySpan& span) const;

  // Ranges that were applied to, and how far.
  IndexedMap<RangeId, LogIndex> applied;

 private:
  static constexpr size_t kIndexes = std::size(kKeyspaces);
  struct Index {
    explicit Index(Arena& arena) : order(arena) {}
    RowOrder order;
    RowHash by_key;
    // Of plain rows. Nearly all intents and records are deleted again within milliseconds.
    absl::btree_map<BytesView, const MemRow*> present;
    uint64_t sequence = 0;
  };
  struct Totals {
    size_t bytes = 0, rows = 0, plain_bytes = 0;
    Timestamp newest;
  };
  MutexLock lock_to_search() const;
  MutexLock lock_to_insert();
  Totals totals() const;
  static size_t slot(Keyspace keyspace);
  void note_plain(Index& index, const MemRow& row);

  std::unique_ptr<Index> indexes_[kIndexes];
  alignas(64) Arena arena_;
  std::vector<std::shared_ptr<const Bytes>> retained_;
  size_t retained_bytes_ = 0;
  size_t hash_bytes_ = 0;
  // Guards totals_, and all of an Index but its hash.
  alignas(64) mutable Mutex mutex_;
  Totals totals_;
};

}  // namespace quorate::storage
