// Sort keys as numbers of the same order, which are cheaper to sort than values are to compare.
#pragma once

#include "runtime/stepped_sort.h"
#include "sql/exec/operators/operator.h"

namespace quorate::sql {

// Values with different ranks are in the order of those. `offset`: bytes that all of the compared
// strings share. Nothing where the type or the value has no rank.
std::optional<uint64_t> rank_of(const SortKey& key, const Datum& v, size_t offset = 0);

// The order of kept rows, for runtime::ranked_sort().
class RowRanks {
 public:
  struct Level {
    uint32_t key = 0, offset = 0;
  };
  RowRanks(const std::vector<SortKey>& keys, const RowStore& rows, const ExecContext& context)
      : keys_(keys), rows_(rows), context_(context) {}

  std::optional<uint64_t> rank(uint32_t row, Level level) const {
    return rank_of(keys_[level.key], rows_.row(row)[keys_[level.key].slot], level.offset);
  }
  runtime::Tie break_tie(uint64_t rank, Level* level) const;
  bool before(uint32_t a, uint32_t b) const {
    return compare_rows(keys_, rows_.row(a), rows_.row(b)) < 0;
  }

 private:
  const std::vector<SortKey>& keys_;
  const RowStore& rows_;
  const ExecContext& context_;
};

// The order of the rows of one batch.
void sort_batch(const std::vector<SortKey>& keys, const RowBatch& rows,
                std::vector<runtime::Ranked>* order);

}  // namespace quorate::sql
