// Computes from a sample how the keys of one statistics object vary together.
#pragma once

#include <optional>

#include "sql/statistics/statistics.h"

namespace quorate::sql {

// What a sample shows of the values of one key, or of the combinations of several.
struct SampledValues {
  double rows = 0, values = 0, seen_once = 0;
  double share_of_table = 1;
};
// How many distinct values the whole table has, by the estimator of Haas and Stokes: the values
// that were seen once stand for those that were not seen.
double estimate_distinct(const SampledValues& sample);
// How often a value must occur among so many rows to be more frequent than chance explains.
double least_common(double rows, double distinct);

// It works on one subset of the keys at a time, so that its caller can let other work run.
class GroupSummary {
 public:
  struct Key {
    ColumnId id = 0;
    // One for each row, which outlives this object. Empty: null. None: unlike all others.
    std::vector<std::optional<BytesView>> values;
  };
  // `kinds` has the letters of pg_statistic_ext.stxkind.
  GroupSummary(std::vector<Key> keys, std::string kinds, double share_of_table);

  bool step();  // false: it has finished
  GroupStatistics take() { return std::move(out_); }

 private:
  // For each row a number, which is the same for rows with equal values.
  struct Numbering {
    std::vector<uint32_t> of_row;
    std::vector<uint32_t> rows_with;  // by number
  };
  Numbering number_rows(uint32_t subset) const;
  double distinct_of(const Numbering& combinations) const;
  void add_dependency(uint32_t from, const Numbering& combinations, size_t to);
  void add_common(const Numbering& combinations);

  std::vector<Key> keys_;
  std::string kinds_;
  double share_of_table_;
  std::vector<std::vector<uint32_t>> numbers_;  // by key and row
  uint32_t subset_ = 0;                         // the last one that is done
  GroupStatistics out_;
};

}  // namespace quorate::sql
