// Bounds of what a range keeps in memory, and of what one of its commands does. What they are for
// stands in base/limits.h; here, so that simulated nodes can have small ones.
#pragma once

#include <cstddef>

#include "base/limits.h"

namespace quorate::range {

struct RangeLimits {
  size_t uncommitted_bytes = limits::kRangeInflightBytesMax;
  size_t lock_waiters = limits::kLockWaitersMax;
  size_t recent_commits = limits::kRecentCommitsMax;
  size_t refresh_compares = limits::kRefreshComparesMax;
  size_t scan_yield_rows = limits::kScanYieldRows;
  size_t scan_piece_rows = 65'536;  // between two cuts of a scan, at most (ScanResponse::cuts)
  size_t detached_scan_rows = limits::kScanRowsMax;  // a scan for so many leaves the store's thread
  size_t dense_get_keys = 512;  // of a get that is one span in the timestamp cache
  size_t unlock_yield_rows = limits::kUnlockYieldRows;
  size_t packed_locks_least = 64;  // keys of a get that is locked as one block
  size_t runs = limits::kRangeRunsMax;
  size_t publish_bytes = limits::kPublishBytesMax;
  size_t gc_records = limits::kGcRecordsMax;
  size_t cleared_rows = limits::kClearedRowsMax;
  size_t entry_bytes = 8u << 20;  // a larger command goes in pieces (range/store/replica_pieces.cc)
  size_t get_bytes = 4u << 20;    // of a get's answer, without its last row (range/large_gets.h)
  size_t snapshot_rate = 64u << 20;        // bytes a second that a store sends, and receives
  size_t large_snapshot_bytes = 8u << 20;  // a store sends only two of these at a time
  size_t written_key_bytes = 64u << 20;    // of a store (range/concurrency/written_keys.h)
};

}  // namespace quorate::range
