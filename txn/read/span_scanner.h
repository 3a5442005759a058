// Scans spans of stored keys chunk by chunk, and lays the transaction's own writes over what the
// ranges give. The public members are those of Transaction.
#pragma once

#include "txn/read/read_parts.h"

namespace quorate::txn {

class SpanScanner {
 public:
  explicit SpanScanner(const ReadParts& txn) : txn_(txn) {}
  SpanScanner(const SpanScanner&) = delete;

  runtime::Task<Result<range::RowSet>> scan(ScanOptions options, KeySpan* rest);
  bool try_scan(const ScanOptions& options, KeySpan* rest, range::RowSet* out);

 private:
  bool should_lock_ahead(const ScanOptions& options) const;
  // One chunk, from the range at the scan's near end.
  runtime::Task<Result<range::RowSet>> scan_range(ScanOptions options, KeySpan* rest);
  // For the part `here` of the scan, which lies in one range.
  range::ScanRequest request_for(const ScanOptions& options, KeySpan here) const;
  // Remembers what a range gave at `at` for its part of the scan, and lays own writes over it.
  Status take(const ScanOptions& options, KeySpan covered, Timestamp at, range::ScanResponse* got,
              KeySpan* rest);

  const ReadParts txn_;
  // Used again by reads in place.
  range::ScanRequest scan_;
  range::ScanResponse scanned_;
};

}  // namespace quorate::txn
