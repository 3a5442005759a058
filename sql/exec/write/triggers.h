// The triggers of one table during one statement. Everything here runs on a fiber.
#pragma once

#include "sql/exec/routines.h"
#include "sql/exec/spill/kept_rows.h"

namespace quorate::sql {

class TableTriggers {
 public:
  using Row = std::span<const Datum>;
  // What the parts of a WITH that write one table in the same way have in common. Its statement
  // triggers fire once, and its transition tables hold the rows of all parts.
  struct Statement {
    uint8_t begun = 0;    // events
    int other_parts = 0;  // that have not finished
    std::map<TriggerEvent, TriggerCall::Rows> old_rows, new_rows;
  };
  using Statements =
      std::map<std::pair<Oid, uint8_t>, std::shared_ptr<Statement>>;  // by table and events

  TableTriggers(const TableWrite& write, ExecContext& context);
  // Before begin(), for a part of a WITH.
  void join(Statements* statements);

  // Fires BEFORE STATEMENT, once for each event. `assigned`: positions, for UPDATE OF.
  Status begin(uint8_t events, const std::vector<uint32_t>& assigned);
  void set_assigned(const std::vector<uint32_t>& assigned);
  // BEFORE ROW or INSTEAD OF, which may change `row`. False: the row is to be skipped.
  Result<bool> before(TriggerEvent event, Row old, std::span<Datum> row);
  // Notes a change for finish(), or for the end of the transaction.
  Status after(TriggerEvent event, Row old, Row row);
  // Makes finish() fire what a partition has noted so far, so that rows keep their order.
  Status follow(TableTriggers* partition);
  // Fires the AFTER ROW triggers that PostgreSQL orders before the actions of foreign keys.
  Status fire_before_actions();
  // Fires AFTER ROW, then AFTER STATEMENT.
  Status finish();

  // Whether a routine may run between two inserted rows.
  bool interrupts_inserts() const;

 private:
  Result<bool> applies(const TriggerStep& step, TriggerEvent event, Row old, Row row) const;
  Status fire_statement(TriggerTiming timing, TriggerEvent event);
  bool precedes_action(const TriggerDescriptor& trigger, TriggerEvent event, Row old,
                       Row row) const;
  Status fire_rows(uint64_t end);
  Status fire_entries(const RowBatch& batch);
  Status check_not_moved(const TriggerDescriptor& trigger, Row row) const;
  TriggerCall call(const TriggerStep& step, TriggerEvent event, Row old, Row row);
  Status keep(Row row, TriggerCall::Rows* rows);

  const TableWrite& write_;
  ExecContext& context_;
  const uint32_t width_;
  std::shared_ptr<Statement> statement_ = std::make_shared<Statement>();
  std::set<ColumnId> assigned_;
  KeptRows queue_;  // the old row, the new row, the trigger's position, the event
  std::unique_ptr<KeptRows> before_actions_;                     // likewise; null if there are none
  uint64_t fired_ = 0, followed_ = 0;                            // of queue_
  std::vector<std::pair<TableTriggers*, uint64_t>> partitions_;  // with an end in its queue
  HeldMemory held_;
};

}  // namespace quorate::sql
