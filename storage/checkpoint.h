// One transaction of a checkpoint. Runs on a helper thread: everything it reads is its own or frozen.
//
//   rows ─► rows ─► last rows, plain keys, applied indexes, the log's facts ─► sweep ─► sweep
//
// LMDB keeps a copy of each page that a transaction changes, in memory and in the file. So rows and
// sweeps go in parts. Only the one that seals the checkpoint counts for a restart; rows that went
// before it are replayed over themselves (safety: checkpoint-whole).
//
// A row whose stored version is damaged stops nothing, since the replica may be needed until others
// can do without it: its new versions are written above the damaged bytes, which stay in history,
// where whoever comes to them is told, for as long as a read may want what they were.
#pragma once

#include "base/planted.h"
#include "storage/gc_thresholds.h"
#include "storage/lmdb/checkpoint_store.h"
#include "storage/log/durable_log.h"
#include "storage/memtable/memtable.h"
#include "storage/span_statistics.h"

namespace quorate::storage {

struct CheckpointInput {
  std::shared_ptr<const Memtable> memtable;  // frozen
  const MemRow *rows_from = nullptr, *rows_until = nullptr;
  std::optional<DurableLog::Changes> seal;
  size_t sweep_entries = 0;                  // of history, to look at
  const GcThresholds* thresholds = nullptr;  // these two do not change while it runs
  const Buckets* buckets = nullptr;
  bool stores_times = false;  // of buckets
  PlantedBugs planted;
};

struct CheckpointOutput {
  BucketChanges buckets;
  size_t rows_written = 0;
  size_t history_written = 0;  // entries
  uint64_t major_faults = 0;
  std::vector<GcThresholds::Sweep> sweeps;
  std::vector<Bytes> damaged;  // stored rows that were; not all of very many
};

// What a row's entry of history counts for in a sweep, which holds the keys that it will remove.
inline size_t sweep_weight(BytesView key) { return 1 + key.size() / 512; }

Status write_checkpoint(const CheckpointInput& input, CheckpointWriter& writer,
                        CheckpointOutput& output);

// The facts of the log, as part of whatever transaction.
Status write_log_changes(const DurableLog::Changes& changes, CheckpointWriter& writer);

// What a restart starts from. kFailedPrecondition when the store is of a newer format.
struct CheckpointState {
  LogCheckpoint log;
  Buckets buckets;
  std::vector<std::pair<RangeId, KeySpan>> clears;  // begun and not finished
  bool fresh = false;                               // nothing was ever written
};
Status load_checkpoint(CheckpointReader& reader, CheckpointState& state);

}  // namespace quorate::storage
