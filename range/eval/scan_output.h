// The answer to a scan while it grows. A step of the scan adds to it, on the store's thread or on a
// helper, so it keeps no reference to the request or to the range.
#pragma once

#include "range/eval/program_runner.h"
#include "range/range_limits.h"

namespace quorate::range {

class ScanOutput {
 public:
  // Why a step has ended.
  struct Stop {
    Status status;
    std::optional<Bytes> next;  // the first key that is unread; nothing at the iterator's end
  };

  // `rows` is empty, and only lends its memory.
  ScanOutput(const ScanRequest& request, const RangeLimits& limits, bool is_remote, RowSet rows);

  bool is_full() const { return room() == 0; }
  // Adds rows until it is full or has read about `step_rows`.
  Stop read(storage::RowIterator& rows, size_t step_rows);
  // 53200 if the node has no room for the answer's copies.
  Status add(const storage::RowRef& row) { return add_page({&row, 1}); }
  // How many rows a request like this one can read in one response, by what it has met so far.
  uint64_t rows_of_piece() const;
  void finish(ScanResponse& out);

  bool refuses_large_rows = false;  // as in Evaluation
  // What a step on a helper has found, until the store's thread takes it up.
  std::optional<Stop> detached_stop;
  Timestamp uncertain;

 private:
  // In rows. Never more than the next page may have without passing the request's limit.
  uint64_t room() const;
  uint64_t consumed() const { return program_ ? program_->consumed() : 0; }
  size_t bytes() const { return rows_.bytes() + (program_ ? program_->summary_bytes() : 0); }
  Status add_page(std::span<const storage::RowRef> page);

  uint64_t rows_max_, bytes_max_, piece_rows_max_;
  uint64_t consumed_per_row_ = 1;  // so many rows that the program consumes count as one
  bool keys_only_;
  std::unique_ptr<ProgramRunner> program_;
  RowSet rows_;
};

}  // namespace quorate::range
