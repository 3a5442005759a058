// The work that one table scan hands to leaseholders (range/scan_program.h), and what comes back of it.
// It also tells the transaction which rows the scan ignores, so that their changes are no conflict.
#pragma once

#include "sql/exec/execution.h"
#include "sql/exec/operators/pushdown.h"
#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

class ProgramBuilder;

// For a plain read of the node's rows in the primary index: sets what they may lack.
void omit_unused_columns(const ScanNode& node, const ExecContext& context,
                         range::ScanProgram* program);

class LeaseholderWork {
 public:
  struct Read {
    size_t index = 0;
    bool gives_rows = true;  // false: index entries, whose rows are fetched afterwards
    size_t keys = 0;         // of that fetch; 0: a scan
  };

  LeaseholderWork(const TableScanNode& node, ExecContext& context)
      : node_(node), context_(context) {}

  // As those of Operator.
  void open();
  void send_partials_to(PartialSink* sink) { sink_ = sink; }
  void keep_first(const SortKey& key, uint64_t rows);
  void skip_beyond(const SortKey& key, const Datum& last);
  // For a rehearsal, which must send the same requests as `real` would.
  void imitate(const LeaseholderWork& real, IgnoredPartials* sink);
  // Whether the operator above takes all rows before it gives any.
  bool is_drained() const { return sink_ != nullptr || first_rows_ > 0; }

  // These set `tests`, `program` and `summary`, which are good until the next call of either.
  // For a few rows in place, where a program would cost more than it saves.
  void prepare_short(const Read& read, const Frame& frame, txn::ReadOptions* options);
  void prepare(const Read& read, const Frame& frame, txn::ReadOptions* options);
  // After a read that was prepared so, and has returned that many rows. Before any row is passed on.
  Status take(const range::ScanSummary& summary, size_t returned);

 private:
  bool is_allowed(const txn::ReadOptions& options) const;
  bool add_tests(ProgramBuilder& builder);
  void add_order(ProgramBuilder& builder);
  Status deliver(const range::PartialGroup& group);

  const TableScanNode& node_;
  ExecContext& context_;
  PartialSink* sink_ = nullptr;
  bool too_many_groups_ = false;  // for the leaseholder, which has returned most rows
  std::optional<SortKey> order_;
  uint64_t first_rows_ = 0;
  std::optional<Datum> last_;  // see skip_beyond()
  uint64_t opens_ = 0;

  Read read_;
  range::ScanProgram program_;
  std::vector<range::ColumnTest> tests_;
  range::ScanSummary summary_;
};

}  // namespace quorate::sql
