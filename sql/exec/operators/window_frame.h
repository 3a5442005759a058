// Which rows of a partition are in the frame of a row.
#pragma once

#include <array>
#include <vector>

#include "sql/plan/nodes/aggregate.h"

namespace quorate::sql {

// The rows of a partition, as groups that ORDER BY can't tell apart.
struct PeerGroups {
  std::vector<size_t> starts;
  std::vector<Datum> values;  // of the ORDER BY column, where a frame needs them
  size_t rows = 0;

  size_t start(size_t group) const { return group < starts.size() ? starts[group] : rows; }
};

struct RowRun {
  size_t begin = 0, end = 0;
  size_t size() const { return end - begin; }
  bool operator==(const RowRun&) const = default;
};
// In order; any may be empty. Without EXCLUDE only the first is used.
using FrameRuns = std::array<RowRun, 3>;

class FrameFinder {
 public:
  // All arguments outlive it.
  FrameFinder(const WindowFrame& frame, const std::vector<SortKey>& order, const PeerGroups& peers,
              EvalContext& eval)
      : frame_(frame), order_(order), peers_(peers), eval_(eval) {}

  // 22004 for null, 22013 for what is negative.
  Status set_offset(bool end, Datum offset, Oid type);
  // Asked for the rows of each partition in order, from row 0.
  Result<FrameRuns> find(size_t row, size_t group);

 private:
  struct Edge {
    Datum offset;
    ScalarFn shift = nullptr;  // adds or subtracts an interval
    size_t group = 0;          // RANGE: where it was for the row before
  };
  bool subtracts(bool end) const;
  Result<size_t> position(bool end, size_t row, size_t group);
  Result<int> compare_to_edge(bool end, const Datum& value, const Datum& current);

  const WindowFrame& frame_;
  const std::vector<SortKey>& order_;
  const PeerGroups& peers_;
  EvalContext& eval_;
  std::array<Edge, 2> edges_;  // start, end
};

}  // namespace quorate::sql
