// What hash tables turn to when they outgrow their share: rows are brought together by key in a
// sort instead, and what comes of them is put back into the order that the table would have given.
#pragma once

#include <absl/container/flat_hash_set.h>

#include "sql/exec/spill/row_sorter.h"

namespace quorate::sql {

// Rows by key (see hash_key()): equal keys follow one another, in no order that means anything, and
// the rows of one key as they came. Each carries a number. Used like a RowSorter.
class KeyedRows {
 public:
  // Of the rows that next() gives: their own values begin at kRow.
  static constexpr uint32_t kKey = 1, kNumber = 2, kRow = 3;

  KeyedRows(ExecContext& context, uint32_t width);
  void add(BytesView key, int64_t number, std::span<const Datum> row);
  bool full() const { return sorter_.full(); }
  runtime::Task<Status> relieve() { return sorter_.relieve(); }
  runtime::Task<Status> finish() { return sorter_.finish(); }
  runtime::Task<Status> next(RowBatch* out);

 private:
  std::vector<Datum> row_;
  RowSorter sorter_;
};

// Rows in the order of their numbers.
class NumberedRows {
 public:
  NumberedRows(ExecContext& context, uint32_t width);
  void add(int64_t number, std::span<const Datum> row);
  bool full() const { return sorter_.full(); }
  runtime::Task<Status> relieve() { return sorter_.relieve(); }
  runtime::Task<Status> finish() { return sorter_.finish(); }
  // Without the numbers. Adds nothing at the end.
  runtime::Task<Status> next(RowBatch* out);

 private:
  std::vector<Datum> row_;
  RowBatch batch_;
  RowSorter sorter_;
};

// Tells the first row of each key. Where there are more keys than its share of memory holds, it
// knows some of these rows only after the last one has been seen.
class FirstRows {
 public:
  FirstRows(ExecContext& context, uint32_t width)
      : context_(context), width_(width), held_(context.memory) {}
  void clear();
  // Whether the row is known to be its key's first.
  bool add(const Bytes& key, std::span<const Datum> row);
  // As of a RowSorter: after each row.
  bool full() const;
  runtime::Task<Status> relieve();
  // After the last row; then next() gives the first rows that add() did not tell, in the order in
  // which they came.
  runtime::Task<Status> finish();
  runtime::Task<Status> next(RowBatch* out);

 private:
  ExecContext& context_;
  const uint32_t width_;
  HeldMemory held_;
  absl::flat_hash_set<Bytes> seen_;
  int64_t number_ = 0;
  std::unique_ptr<KeyedRows> late_;  // whose keys are not in `seen_`, which grows no more
  std::unique_ptr<NumberedRows> found_;
};

}  // namespace quorate::sql
