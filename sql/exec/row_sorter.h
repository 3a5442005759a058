// Puts rows in an order, however many there are.
//
// What outgrows `share` bytes goes to temporary files in sorted parts, which are merged while the
// rows are given out; where there are very many parts, some are merged into larger ones before.
// Equal rows keep the order in which they came, in memory and on disk alike. Long sorts and merges
// let others run now and then.
//
//   sorter.add(row); if (sorter.full()) co_await sorter.relieve();   // for each row
//   co_await sorter.finish();
//   co_await sorter.next(&batch);                                    // until nothing is added
#pragma once

#include "base/work_meter.h"
#include "sql/exec/operator.h"
#include "sql/exec/temporary_rows.h"

namespace quorate::sql {

// A row's place in an order, with its first sort key as a number of the same order, as far as that
// goes: rows with different numbers are in their order, others must be compared.
struct RankedRow {
  uint64_t rank = 0;
  uint32_t row = 0;
};
// Ascending, nulls apart; 0 where the type has no such number.
uint64_t rank_of(const SortKey& key, const Datum& v);

// The order of rows in a RowBatch or RowStore.
template <class Rows>
class RowOrder {
 public:
  // `order` becomes the first `count` rows as they stand.
  RowOrder(const std::vector<SortKey>& keys, const Rows& rows, size_t count,
           std::vector<RankedRow>* order)
      : keys_(keys), rows_(rows) {
    const SortKey& key = keys[0];
    order->resize(count);
    for (uint32_t i = 0; i < count; ++i) {
      const Datum& v = rows.row(i)[key.slot];
      count_work(kByteWork);
      ranked_ = ranked_ && !v.is_null();
      const uint64_t rank = ranked_ ? rank_of(key, v) : 0;
      (*order)[i] = {key.descending ? ~rank : rank, i};
    }
  }
  bool operator()(const RankedRow& a, const RankedRow& b) const {
    if (ranked_ && a.rank != b.rank) return a.rank < b.rank;
    return compare_rows(keys_, rows_.row(a.row), rows_.row(b.row)) < 0;
  }

 private:
  const std::vector<SortKey>& keys_;
  const Rows& rows_;
  bool ranked_ = true;  // no null stands in the way
};

class RowSorter {
 public:
  // `keys` outlive it. Only the first `bound` rows are wanted.
  RowSorter(ExecContext& context, const std::vector<SortKey>& keys, uint32_t width, size_t share,
            uint64_t bound = UINT64_MAX);
  ~RowSorter();
  void clear();  // to begin anew

  void add(std::span<const Datum> row);
  bool full() const { return held_.exceeds(share_) || rows_.rows() >= most_; }
  runtime::Task<Status> relieve();
  runtime::Task<Status> finish();
  // Adds rows to `out` until it is full or there are no more.
  runtime::Task<Status> next(RowBatch* out);

 private:
  class Merge;
  runtime::Task<Status> sort();
  void keep_first();
  runtime::Task<Status> write_part();
  size_t parts_at_once(size_t from) const;
  runtime::Task<Status> merge_parts();

  ExecContext& context_;
  const std::vector<SortKey>& keys_;
  const uint32_t width_;
  const size_t share_;
  const uint64_t bound_;
  const size_t most_;  // rows in memory, of which `bound_` are kept
  HeldMemory held_;
  RowStore rows_;
  std::vector<RankedRow> order_;
  uint64_t given_ = 0;
  TemporaryRows::FilePtr file_;
  std::vector<std::unique_ptr<TemporaryRows>> parts_;  // in the order in which their rows came
  std::unique_ptr<Merge> merge_;
};

}  // namespace quorate::sql
