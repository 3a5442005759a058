// Runs a StraightPlan by plain calls, in memory that the session uses again
// (docs/decisions/0060-straight-writes.md).
//
//   start() ──► kRead ──► resume() ──► ... ──► kReady ──► apply()
//
// Before apply() it only reads and locks, as operators would and in their order. So it declines
// whatever is unusual, such as a violated constraint: operators then run the statement, and tell.
#pragma once

#include "sql/exec/operator.h"
#include "sql/plan/straight_plan.h"

namespace quorate::sql {

class StraightRun {
 public:
  enum class Step : uint8_t {
    kReady,
    kRead,  // keys() can't be read without a wait
    kDeclined,
    kFailed,  // a volatile default has: error()
  };

  // `out` gets the result. Its values are valid until end(), which follows each start().
  Step start(const StraightPlan& plan, ExecContext& context, RowBatch* out);
  std::span<const Bytes> keys() const { return {keys_.data(), key_count_}; }
  const txn::ReadOptions& options() const { return options_; }
  Step resume(range::RowSet rows);
  // An error is the statement's: some rows may have been written.
  Status apply();
  void end();

  uint64_t rows() const { return rows_; }
  const Status& error() const { return frame_.error; }
  // See ExecContext::drawn_defaults.
  std::vector<Datum> drawn_defaults() const { return {drawn_.rbegin(), drawn_.rend()}; }

 private:
  struct Write {
    Bytes key, value;
    range::ColumnSet changed = range::kAllColumns;
    std::optional<Timestamp> base;
    bool removes = false;
    bool probed = false;  // the key must be free
  };

  Step read();
  // Uses found_. kRead: the next keys are set.
  Step take_found();
  bool evaluate(const CompiledExpr& e, std::span<const Datum> row, Datum* out);
  bool give(const std::vector<CompiledExpr>& exprs, std::span<const Datum> row);
  bool satisfies_checks(std::span<const Datum> row);
  Bytes& add_key();
  void sort_keys();
  Write& add_write();
  bool add_entry(uint32_t index, std::span<const Datum> row, bool removes);
  std::span<Datum> values_of(size_t row) { return {values_.data() + row * stride_, stride_}; }

  // --- SELECT, UPDATE and DELETE ---
  bool ask_for_rows();
  bool take_rows();
  bool select_row(size_t i);
  bool change_row(size_t i);
  bool update_row(size_t i, std::span<const Datum> old, std::span<Datum> row);
  bool update_entry(uint32_t index, std::span<const Datum> old, std::span<const Datum> row,
                    range::ColumnSet changed);

  // --- straight_insert.cc ---
  Step make_rows();
  Step fill_row(std::span<Datum> row, std::span<Datum> given);
  bool insert_row(std::span<Datum> row);
  bool ask_for_free_keys();
  bool take_free_keys();
  bool ask_for_parents(const ParentStep& step);
  Step go_on_inserting();

  const StraightPlan* plan_ = nullptr;
  const TableWrite* write_ = nullptr;
  ExecContext* context_ = nullptr;
  RowBatch* out_ = nullptr;
  Frame frame_;
  uint64_t rows_ = 0;
  size_t bytes_ = 0;  // read and computed

  // Those beyond the counts keep their memory.
  std::vector<Bytes> keys_;
  std::vector<Write> writes_;
  size_t key_count_ = 0, write_count_ = 0;
  txn::ReadOptions options_;
  range::RowSet found_;
  std::vector<Datum> values_;  // stride_ for each row
  size_t stride_ = 0;
  std::vector<Datum> key_values_, drawn_;
  std::vector<size_t> parents_asked_;  // how many keys, for each foreign key so far
};

struct EndStraightRun {
  void operator()(StraightRun* run) const { run->end(); }
};
// Of one statement.
using StraightUse = std::unique_ptr<StraightRun, EndStraightRun>;

// Whether this execution of a straight plan may take the straight path.
bool may_run_straight(const ExecContext& context);

// For a plan that writes: waits for the reads, and runs the operators where the run declines.
OperatorPtr make_straight(const StraightPlan& plan, ExecContext& context);

}  // namespace quorate::sql
