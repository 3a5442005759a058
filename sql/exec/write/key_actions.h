// What follows for their children when a statement deletes or changes referenced rows.
//
// As in PostgreSQL, all such parents stand in one queue, to which the actions add. So they run level by
// level, also across the parts of a WITH, and each sees what was written before it.
#pragma once

#include "sql/exec/write/partition_router.h"
#include "sql/exec/write/referring_rows.h"

namespace quorate::sql {

class KeyActions {
 public:
  explicit KeyActions(StatementWrites& statement, ExecContext& context)
      : statement_(statement), context_(context) {}
  KeyActions(const KeyActions&) = delete;

  // `row`: null if it is deleted. `moves`: to another partition.
  Status note_parent(const TableWrite& write, std::span<const Datum> old,
                     const std::vector<Datum>* row, bool moves);
  // Of every row that is written: it may be a child that a running action has found or will look for.
  void note_change(Oid table, KeyedRow old, KeyedRow row);

  bool empty() const { return queue_.empty(); }
  bool will_write() const { return std::ranges::any_of(queue_, &PendingChild::writes); }
  runtime::Task<Status> run_level();

 private:
  using Way = PartitionRouter::Way;

  Way way_to_child(const ChildStep& step);
  runtime::Task<Status> check_child(const PendingChild* pending,
                                    std::span<const PendingChild> later);
  runtime::Task<Status> act(const PendingChild* pending, PrimaryKeys keys);
  void foresee_action(const PendingChild& pending, const range::RowSet& rows, size_t row);
  Result<std::vector<Datum>> changed_child(const PendingChild& pending, std::span<const Datum> row);
  runtime::Task<Status> act_on_row(const PendingChild* pending, Way way, std::vector<Datum> row,
                                   Timestamp version);

  StatementWrites& statement_;
  ExecContext& context_;
  std::vector<PendingChild> queue_;
  ChildSearch* search_ = nullptr;  // during run_level()
};

}  // namespace quorate::sql
