// Rows that are kept in the order in which they came, to be read by their position: what a cursor
// has given, what RETURNING gives, the rest of a portal's result. Beyond their share of memory they
// stand in a temporary file.
//
//   rows.add(row); if (rows.full()) co_await rows.relieve();   // for each
#pragma once

#include "sql/exec/operators/operator.h"
#include "sql/exec/spill/temporary_rows.h"

namespace quorate::sql {

class KeptRows {
 public:
  KeptRows(ExecContext& context, uint32_t width);

  void add(std::span<const Datum> row);
  bool full() const { return file_rows_ ? file_rows_->full() : held_.exceeds(context_.sort_share); }
  runtime::Task<Status> relieve();
  uint64_t rows() const { return file_rows_ ? file_rows_->rows() : rows_.rows(); }

  // Adds the row at a position to `out`.
  runtime::Task<Status> give(uint64_t position, RowBatch* out);
  // Fills `out` from a position on.
  runtime::Task<Status> read(uint64_t position, RowBatch* out);

 private:
  ExecContext& context_;
  const uint32_t width_;
  HeldMemory held_;
  RowStore rows_;
  std::optional<TemporaryRows> file_rows_;
  std::optional<TemporaryReader> reader_;
};

// Runs `execution` to its end and puts in its place one that gives what is left: rows `from` on of
// `batch`, which was its last, and those that came after.
runtime::Task<Status> keep_rest(std::unique_ptr<Execution>* execution, ExecContext* context,
                                uint32_t width, RowBatch* batch, size_t from);

}  // namespace quorate::sql
