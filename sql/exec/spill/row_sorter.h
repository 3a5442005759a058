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
#include "sql/exec/spill/sort_ranks.h"
#include "sql/exec/spill/temporary_rows.h"

namespace quorate::sql {

class RowSorter {
 public:
  // `keys` outlive it. Only the first `bound` rows are wanted.
  RowSorter(ExecContext& context, const std::vector<SortKey>& keys, uint32_t width, size_t share,
            uint64_t bound = UINT64_MAX);
  ~RowSorter();
  void clear();  // to begin anew

  void add(std::span<const Datum> row);
  bool full() const { return held_.exceeds(share_) || rows_.rows() >= most_; }
  // The first key of a row that no wanted one comes after. Null: none is known.
  const Datum* last_key() const {
    return has_first_ ? &rows_.row(bound_ - 1)[keys_[0].slot] : nullptr;
  }
  runtime::Task<Status> relieve();
  runtime::Task<Status> finish();
  // Adds rows to `out` until it is full or there are no more.
  runtime::Task<Status> next(RowBatch* out);

 private:
  class Merge;
  runtime::Task<Status> sort();
  std::span<const Datum> sorted_row(size_t at) const;
  void keep_first();
  bool is_among_first(std::span<const Datum> row) const;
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
  std::vector<runtime::Ranked> order_;
  bool has_first_ = false;             // rows_ begins with `bound_` sorted rows
  std::optional<uint64_t> last_rank_;  // of the last of them
  uint64_t given_ = 0;
  TemporaryRows::FilePtr file_;
  std::vector<std::unique_ptr<TemporaryRows>> parts_;  // in the order in which their rows came
  std::unique_ptr<Merge> merge_;
};

}  // namespace quorate::sql
