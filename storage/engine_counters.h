// The engine's metrics (docs/monitoring.md).
#pragma once

#include "base/metrics.h"

namespace quorate::storage {

struct EngineCounters {
  // Without a registry nobody sees them.
  explicit EngineCounters(Metrics* registry) : all(registry != nullptr ? *registry : unseen) {
    failures();
  }

  Counter& failures() {
    return all.counter("quorate_checkpoint_failures_total",
                       "Writes to LMDB that found no space and will be repeated");
  }

  Metrics unseen;
  Metrics& all;
  Counter& checkpoints = all.counter("quorate_checkpoints_total", "Memtables written to LMDB");
  Counter& rows = all.counter("quorate_checkpoint_rows_total", "Rows written by checkpoints");
  Counter& history =
      all.counter("quorate_checkpoint_history_rows_total", "Old versions written by checkpoints");
  Counter& memtable_bytes = all.counter("quorate_memtable_bytes", "Memory of both memtables");
  Counter& slowed = all.counter("quorate_writes_slowed_microseconds_total",
                                "Time for which writes waited to keep a checkpoint's pace");
  Counter& stalled = all.counter("quorate_writes_stalled_microseconds_total",
                                 "Time for which writes waited at a full memtable");
  Counter& prefetches =
      all.counter("quorate_prefetches_total", "Requests whose rows a reader thread touched first");
  Counter& detached_reads =
      all.counter("quorate_detached_scans_total", "Parts of large scans that a reader thread read");
  Counter& checkpoint_faults =
      all.counter("quorate_checkpoint_major_faults_total",
                  "Times that the writer of checkpoints waited for a page from the disk");
  Counter& major_faults = all.counter("quorate_store_major_faults_total",
                                      "Waits of the store's thread for a page from the disk");
};

}  // namespace quorate::storage
