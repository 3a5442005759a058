// The fast path for simple statements on a few rows. It executes a StraightPlan with plain
// function calls instead of operators, and reuses the session's buffers
// (docs/decisions/0060-straight-writes.md).
//
//   start() ──► kRead ──► resume() ──► ... ──► kReady ──► apply()
//
// Until apply() it only reads and locks, in the same order as the operators would. It can therefore
// decline anything unusual, such as a constraint violation. The operators then run the statement
// and report the error.
#pragma once

#include "sql/exec/operators/operator.h"
#include "sql/plan/straight_plan.h"

namespace quorate::sql {

class StraightRun {
 public:
  enum class Step : uint8_t {
    kReady,
    kRead,  // keys() can't be read without a wait
    kDeclined,
    kFailed,  // a volatile default expression failed; see error()
  };

  // A plan that only fetches needs no transaction, and then reads at a snapshot of its own.
  // `out` receives the result, whose values are valid until end(). Call end() after every start().
  Step start(const StraightPlan& plan, ExecContext& context, RowBatch* out);
  std::span<const Bytes> keys() const { return {keys_.data(), key_count_}; }
  const txn::ReadOptions& options() const { return options_; }
  // At kRead: the reads that will follow, unless the statement declines. They depend on no answer.
  struct Read {
    std::vector<Bytes> keys;
    txn::ReadOptions options;
  };
  std::vector<Read> later_reads();
  Step resume(range::RowSet rows);
  // Buffers the writes. An error fails the statement, because some rows may already have been
  // written.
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
  // Processes the rows in found_. Returns kRead if it has set further keys to read.
  Step take_found();
  bool evaluate(const CompiledExpr& e, std::span<const Datum> row, Datum* out);
  bool give(const std::vector<CompiledExpr>& exprs, std::span<const Datum> row);
  bool satisfies_checks(std::span<const Datum> row);
  Status record_changes() const;
  Bytes& add_key();
  void sort_keys();
  Write& add_write();
  bool add_entry(uint32_t index, std::span<const Datum> row, bool removes);
  std::span<Datum> values_of(size_t row) { return {values_.data() + row * stride_, stride_}; }

  // --- SELECT, UPDATE and DELETE ---
  bool ask_for_rows();
  bool take_rows();
  bool read_range();
  bool select_rows(const ScanNode& node);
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
  bool infer_free_keys();
  // Calls `add()` for the place of each row's key in the parent. False if one cannot be encoded.
  template <class Add>
  bool make_parent_keys(const ParentStep& step, Add add);
  std::vector<Bytes> parent_keys_of(const ParentStep& step);
  bool ask_for_parents(const ParentStep& step);
  Step go_on_inserting();

  const StraightPlan* plan_ = nullptr;
  const TableWrite* write_ = nullptr;
  ExecContext* context_ = nullptr;
  RowBatch* out_ = nullptr;
  Frame frame_;
  uint64_t rows_ = 0;
  size_t bytes_ = 0;  // read and computed

  // Elements beyond key_count_ and write_count_ are unused, and are kept for their memory.
  std::vector<Bytes> keys_;
  std::vector<Write> writes_;
  size_t key_count_ = 0, write_count_ = 0;
  txn::ReadOptions options_;
  txn::ScanOptions scan_;
  range::RowSet found_;
  std::vector<Datum> values_;  // stride_ for each row
  size_t stride_ = 0;
  std::vector<Datum> key_values_, drawn_;
  std::vector<size_t> parents_asked_;  // how many keys, for each foreign key so far
};

struct EndStraightRun {
  void operator()(StraightRun* run) const { run->end(); }
};
// Calls end() when the statement is over.
using StraightUse = std::unique_ptr<StraightRun, EndStraightRun>;

// Whether this execution of a straight plan may take the straight path.
bool may_run_straight(const ExecContext& context);

// Makes the operator for a straight plan that writes. It waits for the reads, and falls back to the
// ordinary operators if the StraightRun declines.
OperatorPtr make_straight(const StraightPlan& plan, ExecContext& context);

}  // namespace quorate::sql
