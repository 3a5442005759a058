// Where a statement's rows go: into a table (table_writer.h), or through a partitioned table into its
// partitions (partition_router.h). A row is written as a whole image, made from the row as it was read
// under its lock (safety: whole-row).
#pragma once

#include "sql/exec/write/new_row.h"
#include "sql/exec/write/triggers.h"

namespace quorate::sql {

class StatementWrites;

class RowTarget {
 public:
  using Row = std::span<const Datum>;
  using Version = std::optional<Timestamp>;  // of an old row's primary entry

  virtual ~RowTarget() = default;
  RowTarget(const RowTarget&) = delete;

  const TableWrite& write() const { return write_; }
  // Null unless the statement calls routines.
  TableTriggers* triggers() const { return triggers_.get(); }
  // Whether a routine has written this table since the statement began.
  bool is_written_by_routine() const;

  // Fires BEFORE ROW triggers, gives the row its hidden id, checks it, and makes its entries.
  virtual Status prepare(NewRow* row) = 0;
  // Whether a trigger may look for a new row before the next one is prepared.
  bool interrupts_inserts() const {
    return triggers_ && (write_.leaves_interrupt || triggers_->interrupts_inserts());
  }
  // Then this prepares a row although earlier ones are not inserted yet, if the triggers only compute
  // for it. False: nothing has happened.
  virtual bool may_try_prepare() const { return false; }
  virtual bool try_prepare(NewRow* /*row*/) { return false; }
  // After UniqueKeys::probe(); 23505 where a key is taken.
  virtual Status insert(const NewRow& row) = 0;
  // The same for a row of a statement that writes many, and reads none of them: neither probed nor
  // locked, but checked where it goes. Only if StatementWrites::may_load().
  virtual Status load(const NewRow& row) = 0;
  // ON CONFLICT DO NOTHING, right before insert(). True: an exclusion constraint has the row skipped.
  virtual runtime::Task<Result<bool>> is_excluded(const NewRow* row,
                                                  std::span<const uint32_t> arbiters) = 0;

  // `updated->values` replaces `old`. Prepares and probes as needed.
  virtual runtime::Task<Status> update(Row old, Version version, NewRow* updated) = 0;
  virtual runtime::Task<Status> remove(Row old, Version version) = 0;
  // Whether updates of these columns may each cost a round trip, which FutureKeys would save.
  bool may_lock_ahead(std::span<const uint32_t> assigned) const;
  // Notes there the locks that update() would take. It may fail as update() would.
  virtual Status foresee_update(Row old, std::vector<Datum> updated) = 0;

  // A write to a view: fires its INSTEAD OF triggers.
  Status write_view(Row old, std::span<Datum> row);

 protected:
  // `first`: the statement's own target, if this is another.
  RowTarget(StatementWrites& statement, const TableWrite& write, const RowTarget* first);
  // Fires BEFORE ROW triggers. False: the row is skipped.
  Result<bool> before_row(TriggerEvent event, Row old, std::span<Datum> row);

  StatementWrites& statement_;
  ExecContext& context_;
  const TableWrite& write_;
  std::unique_ptr<TableTriggers> triggers_;

 private:
  uint64_t writers_seen_ = 0;  // see Routines::writers
};

}  // namespace quorate::sql
