// Running a plan: one Execution a statement or portal.
//
// Rows come in batches; a portal with a row limit simply stops asking. Everything the execution
// reads and writes goes through one transaction; it holds no lock on anything else. Sorts, hash
// tables and kept rows are counted (sql/exec/spill/statement_memory.h); what outgrows its share goes to
// temporary files.
#pragma once

#include <map>
#include <memory>

#include "runtime/cancel.h"
#include "sql/exec/restart_reason.h"
#include "sql/exec/spill/statement_memory.h"
#include "sql/plan/plan.h"
#include "txn/transaction.h"

namespace quorate::sql {

class RowGroup;

// Rows, one after another in one vector.
class RowBatch {
 public:
  static constexpr size_t kRows = 256;
  void reset(uint32_t width) {
    width_ = width;
    rows_ = measured_ = value_bytes_ = 0;
    values_.clear();
    drop_pins();
  }
  uint32_t width() const { return width_; }
  size_t rows() const { return rows_; }
  // By rows or by bytes. Ask between rows: a row is measured once.
  bool full() const {
    return rows_ >= kRows || (rows_ > 0 && value_bytes() >= limits::kBatchBytesMax);
  }
  size_t value_bytes() const {
    for (; measured_ < values_.size(); ++measured_) value_bytes_ += values_[measured_].byte_size();
    return value_bytes_;
  }
  std::span<const Datum> row(size_t i) const { return {values_.data() + i * width_, width_}; }
  std::span<Datum> row(size_t i) { return {values_.data() + i * width_, width_}; }
  std::span<Datum> values() { return values_; }
  // Where the rows from `begin` on that are worked on at a time end: before their values exceed
  // limits::kBatchBytesMax, but for one row.
  size_t piece_end(size_t begin) const {
    size_t bytes = 0, end = begin;
    for (; end < rows_ && (end == begin || bytes < limits::kBatchBytesMax); ++end) {
      for (const Datum& d : row(end)) bytes += d.byte_size();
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
    measured_ = std::min(measured_, values_.size());
    --rows_;
  }
  // Keeps alive what the rows' views look at.
  void pin(std::shared_ptr<const void> memory, size_t bytes) {
    if (!pins_.empty() && pins_.back() == memory) return;
    pins_.push_back(std::move(memory));
    pinned_bytes_ += kPinBytes + bytes;
  }
  // The same for rows that come from `input`. While there is no row, earlier pins are dropped: an
  // operator may pass over any number of batches, and must not keep them.
  void pin_input(const RowBatch& input) {
    if (rows_ == 0) drop_pins();
    pins_.insert(pins_.end(), input.pins_.begin(), input.pins_.end());
    pinned_bytes_ += input.pinned_bytes_;
  }
  // Memory that is pinned twice may count twice.
  size_t pinned_bytes() const { return pinned_bytes_; }

 private:
  // Added for each pin, so that a limit on the bytes is one on their number too.
  static constexpr size_t kPinBytes = 4096;
  void drop_pins() {
    pins_.clear();
    pinned_bytes_ = 0;
  }

  uint32_t width_ = 0;
  size_t rows_ = 0, pinned_bytes_ = 0;
  mutable size_t measured_ = 0, value_bytes_ = 0;  // how many values, and their bytes
  std::vector<Datum> values_;
  std::vector<std::shared_ptr<const void>> pins_;
};

class ChangeSink;        // sql/exec/write/change_sink.h
class DeferredChecks;    // sql/exec/write/deferred_checks.h
class Foresight;         // sql/exec/look_ahead.h
class LargeValueReader;  // sql/catalog/large_value_reader.h
class LookAhead;         // sql/exec/look_ahead.h
class PartitionTree;     // sql/plan/partition_tree.h
class Routines;          // sql/exec/routines.h
class SessionUsage;      // sql/statistics/usage.h
class CatalogRowCache;   // sql/exec/catalog_row_cache.h
class SkipLockedReads;   // sql/exec/operators/skip_locked_reads.h
class SnapshotCatalog;   // sql/catalog/snapshot_catalog.h
class StraightRun;       // sql/exec/straight_run.h
class TemporaryFiles;    // sql/exec/spill/temporary_rows.h
struct TemporaryUse;
struct WithState;  // sql/exec/operators/with_state.h

// Counted by EXPLAIN ANALYZE, one a plan node.
struct NodeCounters {
  uint64_t rows = 0, loops = 0;
  uint64_t at_leaseholder = 0;  // of a scan's rows: those removed or aggregated there
  runtime::Duration startup_time{0}, time{0};  // until the first batch, and in all
  // Of a traced statement: the node's own requests to ranges, without those of the nodes below it.
  uint64_t round_trips = 0, bytes_received = 0;
  std::vector<NodeId> leaseholders;  // sorted
};

// What an execution tells its session.
class SessionEffects {
 public:
  virtual ~SessionEffects() = default;
  // The reason for the kAborted that it is about to give.
  virtual void note_restart(RestartReason reason) = 0;
  virtual Status require_own_session() = 0;  // see SessionContext
  virtual void note_row_moved(BytesView old_key) = 0;
  // Shows the primary entry of each new row of a statement that inserts many.
  virtual void note_loaded_row(const TablePtr& table, BytesView key, BytesView value) = 0;
  // Appends to `key` what the catalogs' rows depend on in the session. Null: they can't be shared.
  virtual CatalogRowCache* catalog_rows(Bytes* key) = 0;
};

// Of all attempts of one statement that writes or locks at SERIALIZABLE. A long one beside writers would
// always find a row changed that it has read. So its next attempts lock rows as they scan them.
struct ScanLocks {
  static constexpr uint64_t kLongRows = 1000;
  // Locks on rows that are not written stay in their leaseholders' memory.
  static constexpr uint64_t kUnwrittenRowsMax = 500'000;
  uint64_t rows_scanned = 0;  // by this attempt
  bool wanted = false;
  bool for_update = false;  // it has such a clause, so any row may be locked exclusively later
  void start_over() { wanted |= std::exchange(rows_scanned, 0) > kLongRows; }
};

// What the connection lends to its statements.
struct SessionResources {
  txn::Transaction* txn = nullptr;
  bool read_only = false;  // the transaction is
  EvalContext* eval = nullptr;
  runtime::Executor* executor = nullptr;
  runtime::CancelToken cancel;
  SystemTableContext system;
  SnapshotCatalog* snapshot_catalog = nullptr;  // if set, system tables show this one
  txn::Client* client = nullptr;   // its clock, which never repeats, gives hidden row ids
  RowGroup** row_group = nullptr;  // where the session looks for one (sql/exec/row_group.h)
  // What an operator may hold before it goes on in temporary files (work_mem; for hash tables with
  // hash_mem_multiplier). Without files it holds what the statement's memory allows.
  size_t sort_share = SIZE_MAX, hash_share = SIZE_MAX;
  TemporaryFiles* files = nullptr;
  TemporaryUse* temporary_use = nullptr;
  SessionUsage* usage = nullptr;       // null: nothing is counted
  DeferredChecks* deferred = nullptr;  // of the transaction; null: nothing is deferred
  ChangeSink* changes = nullptr;       // null: nothing is recorded
  Routines* routines = nullptr;
  StraightRun* straight = nullptr;    // null: operators do everything
  SessionEffects* effects = nullptr;  // null: there is no session
  bool skips_damaged_rows = false;
};

// What belongs to one attempt of a statement. Starting over destroys it.
struct Attempt {
  uint64_t effects_met = 0;               // see Operator::effects()
  uint64_t rows_scanned = 0;              // and keys that were looked up
  uint64_t rows_written = 0;              // by the statement itself (WriteNode::counted)
  uint64_t rows_inserted = 0;             // into any table
  Subqueries* subqueries = nullptr;       // the Execution's, where its plan has any
  WithState* with = nullptr;              // the Execution's, where its plan has shared WITH queries
  StableValues* stable_values = nullptr;  // the Execution's, where its plan may keep them
  // The values of volatile defaults that the straight path drew before it declined, last first.
  std::vector<Datum> drawn_defaults;
  SkipLockedReads* skip_locked = nullptr;  // of the innermost kLockRows whose input is running
  Foresight* foresight = nullptr;          // the innermost one
  std::shared_ptr<LookAhead> look_ahead;   // made when a read first needs another node
  std::shared_ptr<LargeValueReader> large_values;    // made when a row first has one
  std::map<const PlanNode*, NodeCounters> counters;  // under EXPLAIN ANALYZE, as the next one
  NodeCounters* running_node = nullptr;
};

// What belongs to a statement.
struct ExecContext : SessionResources {
  std::span<const Datum> params;
  StatementMemory memory;
  bool calls_routines = false;  // as the plan says
  bool instrument = false;      // EXPLAIN ANALYZE
  bool follows = false;         // the straight path may: see txn::ReadOptions::follows
  // Takes back the rows and notices that were given so far. False or empty: they have left.
  std::function<bool()> take_back_output;
  // Asks the next call of Execution::next() for Transaction::end_uncertainty(), if that gives rows.
  bool ends_uncertainty = false;
  ScanLocks* scan_locks = nullptr;
  // Set if the statement holds only its plan's named tables, and the partitions that its scans have
  // at their start. It must be called before a row goes to a leaf or looks for its parent there.
  std::function<Status(const PartitionTree&, uint32_t leaf)> lock_partition;
  const CursorPosition* cursor = nullptr;  // of WHERE CURRENT OF, if it has moved since the plan
  LookAhead* rehearsal_of = nullptr;       // null: this is the statement's real execution

  Attempt attempt;
};

// 25006 if the plan writes or locks rows and the transaction is read-only. No execution runs such
// a plan; only who must tell before the first row need ask.
Status check_read_only(const Plan& plan, const ExecContext& context);
// Whether a query's rows come straight from its row locks, so that they can be locked as they are
// fetched. `limited`: also through a LIMIT or OFFSET.
bool locks_as_fetched(const Plan& plan, bool limited);
// Whether a query may read from a further node after it has given its first rows. A single scan
// observes all its nodes first, and a sort has read everything by then.
bool may_meet_nodes_late(const Plan& plan);
// The error of an operator that has missed a row: RestartReason::kMovedRow.
Status run_statement_again(ExecContext& context);

class Execution {
 public:
  virtual ~Execution() = default;
  // `plan` and what `context` points to outlive it.
  static std::unique_ptr<Execution> create(PlanRef plan, ExecContext& context);
  // The next rows of the result; an empty batch at the end. Statements that return nothing do all
  // their work in the first call.
  virtual runtime::Task<Status> next(RowBatch* out) = 0;
  // As Operator::want().
  virtual void want(uint64_t /*rows*/) {}
  // Where locks_as_fetched(): reads all that is left to read, and locks none of it yet. Other statements
  // may then run between the calls of next().
  virtual runtime::Task<Status> read_ahead() { co_return Status(); }
  // Whether next() has nothing more to give: spares the call that only says so. May be false at
  // the end.
  virtual bool finished() const = 0;
  virtual uint64_t rows_affected() const = 0;
  virtual const std::map<const PlanNode*, NodeCounters>& counters() const = 0;
};

}  // namespace quorate::sql
