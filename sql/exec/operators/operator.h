// The executor's operators: one a plan node, pulling batches of rows from those below. A wait (and
// so a coroutine) is per batch, never per row.
#pragma once

#include "base/limits.h"
#include "sql/exec/execution.h"

namespace quorate::sql {

// For loops that may go on for long without a wait of their own: now and then lets others run, and
// tells whether the statement is cancelled.
runtime::Task<Status> breathe(ExecContext& context);

class PartialSink;  // sql/exec/operators/pushdown.h

class Operator {
 public:
  Operator(ExecContext& context, const Frame* outer);
  virtual ~Operator() = default;
  // Starts, or starts again from the beginning (the outer row may have changed).
  virtual runtime::Task<Status> open() = 0;
  // Fills `out` (reset by the callee); no rows: the end.
  virtual runtime::Task<Status> next(RowBatch* out) = 0;
  // Lets the scan at or below this operator give partial aggregates to `sink` in place of rows.
  virtual void send_partials_to(PartialSink*) {}
  // From now on a call of next() need give no more than so many rows (at least 1), and locks no more.
  virtual void want(uint64_t /*rows*/) {}
  // After open(): leaves out the first so many rows. Only for a LimitNode with `scan_skips`.
  virtual void skip(uint64_t /*rows*/) { UNREACHABLE("an operator that cannot skip rows"); }
  // Until open(), rows that come after `last` in this order may be left out.
  virtual void skip_beyond(const SortKey&, const Datum& /*last*/) {}
  // Until open(), a row may be left out if so many others come strictly before it in this order.
  virtual void keep_first(const SortKey&, uint64_t /*rows*/) {}
  // After open(): the caller will lock the first so many rows, so a scan may do that as it reads them.
  virtual void will_lock(range::LockMode, uint64_t /*rows*/) {}
  // See Execution::read_ahead().
  virtual runtime::Task<Status> read_ahead() { co_return Status(); }

  // NOWAIT's error names the relation, as PostgreSQL's does; others stay as they are.
  static Status of_relation(Status s, const TableDescriptor& table);

 protected:
  // Rows that an operator works on before it lets other work run: a millisecond or a few.
  static constexpr size_t kRestRows = 16 * limits::kScanYieldRows;

  // A frame for a row of this node's input.
  Frame frame(std::span<const Datum> row) const {
    Frame f = base_;
    f.row = row;
    return f;
  }
  bool needs_single_rows(const std::vector<CompiledExpr>& exprs) const {
    for (size_t i = 0; context_.calls_routines && i < exprs.size(); ++i) {
      if (!exprs[i].needs_single_rows()) continue;
      ++context_.attempt.effects_met;
      return true;
    }
    return false;
  }
  // Grows when an operator meets a volatile routine or a call that waits. Then the row ends the
  // batch, also around a sub-query: WHERE pg_try_advisory_lock(id) LIMIT 1 must not lock more rows.
  uint64_t effects() const { return context_.attempt.effects_met + context_.eval->waits; }
  static Status evaluate(const CompiledExpr& e, const Frame& frame, Datum* out) {
    return e.eval(frame, out) ? Status() : frame.error;
  }
  // For loops that may go on for long without a wait of their own: counts the rows that they have
  // worked on, and tells when it is time for breathe().
  bool tired(size_t rows) {
    unrested_ += rows;
    return unrested_ >= kRestRows;
  }
  // Lets others run, and tells whether the statement is cancelled.
  runtime::Task<Status> breathe() {
    unrested_ = 0;
    return sql::breathe(context_);
  }
  // Counts what can't be put elsewhere: 53200 when the statement, or the node, holds more than it
  // may.
  Status account(size_t bytes) { return held_.need(bytes); }
  void unaccount(size_t bytes) { held_.remove(bytes); }

  ExecContext& context_;
  Frame base_;
  HeldMemory held_;  // by this operator, until it ends or starts again

 private:
  size_t unrested_ = 0;
};
using OperatorPtr = std::unique_ptr<Operator>;

// The base of the operator of one kind of node.
template <class NodeType>
class OperatorOf : public Operator {
 public:
  using Node = NodeType;
  OperatorOf(const Node& node, ExecContext& context, const Frame* outer)
      : Operator(context, outer), node_(node) {}

 protected:
  const Node& node_;
};

template <class Op>
OperatorPtr make_as(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return std::make_unique<Op>(node.as<typename Op::Node>(), context, outer);
}

OperatorPtr make_operator(const PlanNode& node, ExecContext& context, const Frame* outer);

// Rows kept beyond their batch: owned values.
class RowStore {
 public:
  explicit RowStore(uint32_t width) : width_(width) {}
  void add(std::span<const Datum> row);
  std::span<const Datum> row(size_t i) const { return {values_.data() + i * width_, width_}; }
  size_t rows() const { return width_ == 0 ? empty_rows_ : values_.size() / width_; }
  size_t last_bytes() const { return last_bytes_; }  // of the row added last
  void clear() {
    values_.clear();
    empty_rows_ = 0;
  }

 private:
  uint32_t width_;
  size_t empty_rows_ = 0;
  size_t last_bytes_ = 0;
  std::vector<Datum> values_;
};

// A row's values as one string that is equal exactly for equal values (values/types/key_encoding.h).
// *null: one of them is null. Values whose type is given as void are not compared.
void hash_key(std::span<const Type> types, std::span<const Datum> values, Bytes* out, bool* null);
int compare_rows(const std::vector<SortKey>& keys, std::span<const Datum> a,
                 std::span<const Datum> b);

// Constructors of the operators, by file.
OperatorPtr make_table_scan(const PlanNode&, ExecContext&, const Frame*);   // op_scan.cc
OperatorPtr make_append(const PlanNode&, ExecContext&, const Frame*);       // op_append.cc
OperatorPtr make_point_get(const PlanNode&, ExecContext&, const Frame*);    // op_point.cc
OperatorPtr make_lookup_join(const PlanNode&, ExecContext&, const Frame*);  // op_point.cc
OperatorPtr make_system_scan(const PlanNode&, ExecContext&, const Frame*);  // op_system.cc
OperatorPtr make_rows_source(
    const PlanNode&, ExecContext&,
    const Frame*);  // op_source.cc: result, values, functions, system tables
OperatorPtr make_row_operator(const PlanNode&, ExecContext&,
                              const Frame*);  // op_row.cc: filter, project, limit, set-returning
OperatorPtr make_sort(const PlanNode&, ExecContext&,
                      const Frame*);  // op_sort.cc: sort, distinct, set operations
OperatorPtr make_aggregate(const PlanNode&, ExecContext&, const Frame*);  // op_aggregate.cc
OperatorPtr make_join(const PlanNode&, ExecContext&, const Frame*);       // op_join.cc
OperatorPtr make_merge_join(const PlanNode&, ExecContext&, const Frame*);
OperatorPtr make_window(const PlanNode&, ExecContext&, const Frame*);     // op_window.cc
OperatorPtr make_with(const PlanNode&, ExecContext&, const Frame*);       // op_with.cc
OperatorPtr make_lock_rows(const PlanNode&, ExecContext&, const Frame*);  // op_lock.cc
OperatorPtr make_write(const PlanNode&, ExecContext&, const Frame*);      // op_write.cc

}  // namespace quorate::sql
