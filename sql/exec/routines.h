// What the executor needs of the routines of users (sql/routine).
//
// A routine is called like any function, and may wait in there. So a statement that can reach one
// runs on a fiber (runtime/fiber.h), as does one with a sub-query or a function that waits.
#pragma once

#include <absl/functional/function_ref.h>

#include "runtime/fiber.h"
#include "sql/exec/execution.h"

namespace quorate::sql {

// Runs the task within Fiber::wait(), on the present fiber or else on a new one.
runtime::Task<Status> on_fiber(runtime::Task<Status> task);

// Rows have the table's columns, dropped ones included; empty where the event has none.
struct TriggerCall {
  using Rows = std::vector<std::vector<Datum>>;
  const TableDescriptor* table = nullptr;
  const TriggerDescriptor* trigger = nullptr;
  TriggerEvent event = TriggerEvent::kInsert;
  std::span<const Datum> old_row = {}, new_row = {};
  const Rows *old_rows = nullptr, *new_rows = nullptr;  // transition tables
  const std::set<ColumnId>* assigned = nullptr;         // by an UPDATE; for BEFORE triggers
};

// One a session.
class Routines : public RoutineCalls {
 public:
  // False if the function returned null. Else its row is put into `result`, if that has room.
  virtual Result<bool> fire(const TriggerCall& call, std::span<Datum> result) = 0;
  // See RunsAsOwner. Gives what restores the role.
  virtual Oid begin_key_action(Oid owner) = 0;
  virtual void end_key_action(Oid before) = 0;
  // Runs an owner's expressions for another role, as that owner. Their functions can leave nothing
  // in the session (SessionRoles::Restriction).
  virtual Status restricted(Oid owner, absl::FunctionRef<Status()> work) = 0;

  size_t depth = 0;            // calls in progress
  size_t unchecked_depth = 0;  // see WithoutExecuteCheck
  Oid filled_table = 0;        // by the innermost CREATE TABLE AS
  // How many statements inside routines have written each table.
  std::map<Oid, uint64_t> writers;
  // Unfinished executions that call routines or run in one.
  std::vector<std::pair<const Plan*, ExecContext*>> executions;
  // The execution whose expressions are being evaluated. Null between the statements of a routine.
  ExecContext* running = nullptr;
  // While EvalContext::rehearses: the context of that rehearsal.
  ExecContext* rehearsal = nullptr;
  bool on_trial = false;  // see RoutinesOnTrial

  bool uses_table(Oid table) const;
};

// Sets Routines::running while it lives. Without routines it does nothing.
class RunningExecution {
 public:
  RunningExecution(Routines* routines, ExecContext* context)
      : routines_(routines),
        before_(routines != nullptr ? std::exchange(routines->running, context) : nullptr) {}
  ~RunningExecution() {
    if (routines_ != nullptr) routines_->running = before_;
  }
  RunningExecution(const RunningExecution&) = delete;

 private:
  Routines* const routines_;
  ExecContext* const before_;
};

// While it lives, routines can only compute. As in a rehearsal (look_ahead.h), they fail before they have
// any effect, and here also before they read or send a notice. So a call that succeeds would have done
// the same at any other point of its statement, and one that fails can be made again.
class RoutinesOnTrial {
 public:
  RoutinesOnTrial(Routines* routines, EvalContext* eval) : routines_(routines), eval_(eval) {
    routines_->on_trial = eval_->rehearses = true;
  }
  ~RoutinesOnTrial() { routines_->on_trial = eval_->rehearses = false; }
  RoutinesOnTrial(const RoutinesOnTrial&) = delete;

 private:
  Routines* const routines_;
  EvalContext* const eval_;
};

// While it lives, the table's owner is the current role. Null: does nothing.
class RunsAsOwner {
 public:
  RunsAsOwner(Routines* routines, const TableDescriptor& table)
      : routines_(routines),
        before_(routines != nullptr ? routines->begin_key_action(table.ownership.owner) : 0) {}
  ~RunsAsOwner() {
    if (routines_ != nullptr) routines_->end_key_action(before_);
  }
  RunsAsOwner(const RunsAsOwner&) = delete;

 private:
  Routines* const routines_;
  const Oid before_;
};

// While it lives, an expression's own calls need no EXECUTE. For the index entries of an old row,
// which PostgreSQL does not compute. Null: does nothing.
class WithoutExecuteCheck {
 public:
  explicit WithoutExecuteCheck(Routines* routines)
      : routines_(routines),
        before_(routines != nullptr ? std::exchange(routines->unchecked_depth, routines->depth + 1)
                                    : 0) {}
  ~WithoutExecuteCheck() {
    if (routines_ != nullptr) routines_->unchecked_depth = before_;
  }
  WithoutExecuteCheck(const WithoutExecuteCheck&) = delete;

 private:
  Routines* const routines_;
  const size_t before_;
};

// An entry of Routines::executions.
class ActiveExecution {
 public:
  ActiveExecution(const Plan& plan, ExecContext& context) : entry_(&plan, &context) {
    context.routines->executions.push_back(entry_);
  }
  ~ActiveExecution() { std::erase(entry_.second->routines->executions, entry_); }
  ActiveExecution(const ActiveExecution&) = delete;

 private:
  const std::pair<const Plan*, ExecContext*> entry_;
};

// While it lives, reads see all that the transaction has written so far. Null: does nothing.
class NewestRows {
 public:
  explicit NewestRows(txn::Transaction* txn) : txn_(txn) {
    if (txn_ != nullptr) txn_->suspend_statement(true);
  }
  ~NewestRows() {
    if (txn_ != nullptr) txn_->resume_statement();
  }
  NewestRows(const NewestRows&) = delete;

 private:
  txn::Transaction* txn_;
};

// While it lives, reads at READ COMMITTED see what others have committed by now.
class NewSnapshot {
 public:
  explicit NewSnapshot(txn::Transaction* txn)
      : txn_(txn->isolation() == txn::Isolation::kReadCommitted ? txn : nullptr) {
    if (txn_ == nullptr) return;
    txn_->suspend_statement(false);
    txn_->renew_snapshot();
  }
  ~NewSnapshot() {
    if (txn_ != nullptr) txn_->resume_statement();
  }
  NewSnapshot(const NewSnapshot&) = delete;

 private:
  txn::Transaction* txn_;
};

}  // namespace quorate::sql
