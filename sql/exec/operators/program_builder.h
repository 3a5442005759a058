// Completes pushed expressions (sql/plan/pushed_expr.h) for one execution and one index: it computes
// their constants, and finds their columns in the index's entries.
#pragma once

#include "sql/catalog/row_codec.h"
#include "sql/plan/pushdown.h"

namespace quorate::sql {

class ProgramBuilder {
 public:
  // Bound the size of a request, and the leaseholder's work for a row.
  static constexpr size_t kStepsMax = 256, kValueBytesMax = 1024;

  ProgramBuilder(const RowCodec& codec, size_t index, const Frame& frame)
      : codec_(codec), index_(index), frame_(frame) {}

  // These give nothing, or false, where a column is not in the entry, a constant is too large or fails,
  // or the steps are too many. SQL then does that work.
  std::optional<range::ColumnTest> test(const PushedExpr& condition);
  bool add_aggregation(const Pushdown& pushed, range::ScanProgram* program);
  // `position` is the column that `key` sorts by.
  std::optional<range::FirstRowsOnly> first_rows(uint32_t position, const SortKey& key,
                                                 uint64_t count);
  // Fails for the rows that come after `last`.
  std::optional<range::ColumnTest> test_up_to(uint32_t position, const SortKey& key,
                                              const Datum& last);
  // Fails for the rows that do not come before `row`. `positions` are the columns of the first `keys`.
  // Rows that tie on those pass, unless they decide the whole order.
  std::optional<range::ColumnTest> test_before(std::span<const uint32_t> positions,
                                               std::span<const SortKey> keys, bool is_whole_order,
                                               std::span<const Datum> row);

 private:
  std::optional<range::ScanExpression> complete(const PushedExpr& pushed);
  bool add_step(const PushedStep& pushed, range::ScanExpression* out) const;
  bool add_column(uint32_t position, range::ValueForm form, range::ScanExpression* out) const;
  bool add_sorted_column(uint32_t position, const SortKey& key, range::ScanExpression* out) const;

  const RowCodec& codec_;
  const size_t index_;
  const Frame& frame_;
  size_t steps_ = 0;
};

}  // namespace quorate::sql
