// Runs a program (range/scan_program.h) on the rows of one response, a page at a time. It keeps no
// reference to the program, and any one thread at a time may use it.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <optional>

#include "range/eval/page_evaluator.h"

namespace quorate::range {

// The rows that are known to fail one of the tests.
Lanes rows_failing(const std::vector<ColumnTest>& tests, std::span<const storage::RowRef> rows);

class ProgramRunner {
 public:
  // Of one response. Rows of further groups are returned.
  static constexpr size_t kGroupsMax = 1024, kGroupKeyBytesMax = 255;
  // Longer strings are neither ranked nor kept as a minimum or maximum.
  static constexpr size_t kKeptStringBytesMax = 255;

  enum class Answer : uint8_t {
    kOfScan,  // has only the rows that are returned
    kOfGet,   // has an absent row in the place of each other one
  };
  // `is_remote`: the answer goes to another node, so it pays to leave out even small columns.
  ProgramRunner(const ScanProgram& program, Answer answer, bool is_remote);

  // Adds the rows that must be returned to `out`, which is the same in all calls. Of a get, the rows
  // outside `present` are absent already.
  void run(std::span<const storage::RowRef> rows, Lanes present, RowSet& out);
  uint64_t consumed() const { return summary_.rows(); }
  size_t summary_bytes() const { return summary_bytes_; }
  // The last call. It may remove rows from `out`.
  ScanSummary finish(RowSet& out);

 private:
  struct Column {
    PageEvaluator::NodeId node = 0;
    ValueForm form = ValueForm::kBytes;
  };
  struct Aggregate : Column {
    PartialFunction function = PartialFunction::kCountRows;
  };
  // The place of a row in the order of FirstRowsOnly.
  struct Rank {
    bool is_null = false;
    StoredNumber number = {};
    Bytes string;
    size_t row = 0;  // in the answer
  };

  bool compile_aggregates(const ScanProgram& program);
  // These give the rows that they have consumed.
  Lanes aggregate(Lanes passed);
  Lanes aggregatable(Lanes passed);
  Lanes find_groups(Lanes passed, uint32_t* groups);
  void add_values(size_t aggregate, Lanes rows, const uint32_t* groups);
  void restart_sum(uint32_t group, size_t aggregate);
  uint32_t add_group(BytesView key);
  // Gives the rows that are outranked, and in `*ranked` those that may be so later.
  Lanes outrank(Lanes passed, Lanes* ranked);
  Rank rank_of(size_t lane);
  bool ranks_before(const Rank& a, const Rank& b) const;
  void drop_outranked(RowSet& out);
  void add_row(const storage::RowRef& row, RowSet& out);

  const Answer answer_;
  const bool is_remote_, omits_keys_;
  const uint64_t unused_slots_;
  PageEvaluator evaluator_;
  std::vector<PageEvaluator::NodeId> tests_;
  std::vector<Column> group_columns_;
  std::vector<Aggregate> aggregates_;
  bool aggregates_rows_ = false;

  ScanSummary summary_;
  size_t summary_bytes_ = 0;
  absl::flat_hash_map<Bytes, uint32_t> groups_;  // positions in the summary

  struct Order {
    PageEvaluator::NodeId node = 0;
    uint64_t count = 0;
    bool descending = false, nulls_first = false;
  };
  std::optional<Order> order_;
  std::vector<Rank> ranks_;        // of rows in the answer
  std::optional<Rank> last_rank_;  // `count` of them are not after it
  size_t rows_when_dropped_ = 0;
  Bytes narrowed_;
};

}  // namespace quorate::range
