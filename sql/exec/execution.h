// Running a plan: one Execution a statement or portal.
//
// Rows come in batches; a portal with a row limit simply stops asking. Everything the execution
// reads and writes goes through one transaction; it holds no lock on anything else. Sorts, hash
// tables and kept rows are counted (sql/exec/memory_budget.h); what outgrows its share goes to
// temporary files.
#pragma once

#include <map>
#include <memory>

#include "runtime/cancel.h"
#include "sql/exec/memory_budget.h"
#include "sql/plan/plan.h"
#include "txn/transaction.h"

namespace quorate::sql {

// Rows, one after another in one vector.
class RowBatch {
 public:
  static constexpr size_t kRows = 256;
  void reset(uint32_t width) {
    width_ = width;
    rows_ = 0;
    values_.clear();
    pins_.clear();
  }
  uint32_t width() const { return width_; }
  size_t rows() const { return rows_; }
  bool full() const { return rows_ >= kRows; }
  std::span<const Datum> row(size_t i) const { return {values_.data() + i * width_, width_}; }
  std::span<Datum> row(size_t i) { return {values_.data() + i * width_, width_}; }
  // Where the rows from `begin` on that are worked on at a time end: before their values exceed
  // limits::kBatchBytesMax, but for one row.
  size_t piece_end(size_t begin) const {
    size_t bytes = 0, end = begin;
    for (; end < rows_ && (end == begin || bytes < limits::kBatchBytesMax); ++end) {
      for (const Datum& d : row(end)) bytes += d.holds_bytes() ? d.as_bytes().size() : 0;
    }
    return end;
  }
  // Null values; valid until the next add.
  std::span<Datum> add() {
    values_.resize(values_.size() + width_);
    ++rows_;
    return row(rows_ - 1);
  }
  void drop_last() {
    values_.resize(values_.size() - width_);
    --rows_;
  }
  // Keeps alive what the rows' views look at.
  void pin(std::shared_ptr<const void> memory) {
    if (pins_.empty() || pins_.back() != memory) pins_.push_back(std::move(memory));
  }
  const std::vector<std::shared_ptr<const void>>& pins() const { return pins_; }

 private:
  uint32_t width_ = 0;
  size_t rows_ = 0;
  std::vector<Datum> values_;
  std::vector<std::shared_ptr<const void>> pins_;
};

class DeferredChecks;  // sql/exec/deferred_checks.h
class Routines;        // sql/exec/routines.h
class TemporaryFiles;  // sql/exec/temporary_rows.h
struct TemporaryUse;
struct WithState;  // sql/exec/with_state.h

// Counted by EXPLAIN ANALYZE, one a plan node.
struct NodeCounters {
  uint64_t rows = 0, loops = 0;
  uint64_t at_leaseholder = 0;  // of a scan's rows: those removed or aggregated there
  runtime::Duration startup_time{0}, time{0};  // until the first batch, and in all
};

struct ExecContext {
  txn::Transaction* txn = nullptr;
  EvalContext* eval = nullptr;
  runtime::Executor* executor = nullptr;
  std::span<const Datum> params;
  runtime::CancelToken cancel;
  SystemTableContext system;
  txn::Client* client = nullptr;  // its clock, which never repeats, gives hidden row ids
  // Awaits what an expression found missing (a sequence's next values): see SessionFunctions.
  std::function<runtime::Task<Status>()> await_missing;
  StatementMemory memory;
  // What an operator may hold before it goes on in temporary files (work_mem; for hash tables with
  // hash_mem_multiplier). Without files it holds what the memory above allows.
  size_t sort_share = SIZE_MAX, hash_share = SIZE_MAX;
  TemporaryFiles* files = nullptr;
  TemporaryUse* temporary_use = nullptr;
  DeferredChecks* deferred = nullptr;  // of the transaction; null: nothing is deferred
  Routines* routines = nullptr;
  bool calls_routines = false;  // as the plan says
  uint64_t rows_written = 0;    // by the statement itself (PlanNode::counted)
  std::vector<Datum> init_values;
  WithState* with = nullptr;  // the Execution's, where its plan has shared WITH queries
  std::map<const PlanNode*, NodeCounters> counters;
  bool skips_damaged_rows = false;
  bool instrument = false;  // EXPLAIN ANALYZE
};

class Execution {
 public:
  virtual ~Execution() = default;
  // `plan` and what `context` points to outlive it.
  static std::unique_ptr<Execution> create(PlanRef plan, ExecContext& context);
  // The next rows of the result; an empty batch at the end. Statements that return nothing do all
  // their work in the first call.
  virtual runtime::Task<Status> next(RowBatch* out) = 0;
  // Whether next() has nothing more to give: spares the call that only says so. May be false at
  // the end.
  virtual bool finished() const = 0;
  virtual uint64_t rows_affected() const = 0;
  virtual const std::map<const PlanNode*, NodeCounters>& counters() const = 0;
};

}  // namespace quorate::sql
