// The triggers of one table during one statement. Everything here runs on a fiber.
#pragma once

#include "sql/exec/kept_rows.h"
#include "sql/exec/routines.h"

namespace quorate::sql {

class TableTriggers {
 public:
  using Row = std::span<const Datum>;
  TableTriggers(const TableWrite& write, ExecContext& context);

  // Fires BEFORE STATEMENT, once for each event. `assigned`: positions, for UPDATE OF.
  Status begin(uint8_t events, const std::vector<uint32_t>& assigned);
  void set_assigned(const std::vector<uint32_t>& assigned);
  // BEFORE ROW or INSTEAD OF, which may change `row`. False: the row is to be skipped.
  Result<bool> before(TriggerEvent event, Row old, std::span<Datum> row);
  // Notes a change for finish(), or for the end of the transaction.
  Status after(TriggerEvent event, Row old, Row row);
  // Makes finish() fire what a partition has noted so far, so that rows keep their order.
  Status follow(TableTriggers* partition);
  // Fires AFTER ROW, then AFTER STATEMENT.
  Status finish();

  // Whether a routine may run between two inserted rows.
  bool interrupts_inserts() const;

 private:
  Result<bool> applies(const TriggerStep& step, TriggerEvent event, Row old, Row row) const;
  Status fire_statement(TriggerTiming timing, TriggerEvent event);
  Status fire_rows(uint64_t end);
  Status check_not_moved(const TriggerDescriptor& trigger, Row row) const;
  TriggerCall call(const TriggerStep& step, TriggerEvent event, Row old, Row row);
  Status keep(Row row, TriggerCall::Rows* rows);

  const TableWrite& write_;
  ExecContext& context_;
  const uint32_t width_;
  uint8_t begun_ = 0;
  std::set<ColumnId> assigned_;
  KeptRows queue_;  // the old row, the new row, the trigger's position, the event
  std::map<TriggerEvent, TriggerCall::Rows> old_rows_, new_rows_;
  uint64_t fired_ = 0, followed_ = 0;                            // of queue_
  std::vector<std::pair<TableTriggers*, uint64_t>> partitions_;  // with an end in its queue
  HeldMemory held_;
};

}  // namespace quorate::sql
