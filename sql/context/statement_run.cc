#include "sql/context/statement_run.h"

#include "base/mark.h"
#include "sql/context/context.h"

namespace quorate::sql {

using runtime::Task;

namespace {

enum class Remedy : uint8_t {
  kNewPlan,
  kNewSnapshot,  // the statement is undone, and keeps its locks
  kSavepoint,    // its writes are undone, so that it can wait for a table lock
  kNewTransaction,
};
struct RestartRule {
  Remedy remedy;
  int limit;  // past it, or if the remedy is not allowed, only a new transaction helps
};

constexpr RestartRule restart_rule(RestartReason reason) {
  switch (reason) {
    case RestartReason::kConflict:
      return {Remedy::kNewSnapshot, 10};
    // Rows that it has waited for stay locked, so only others can make it start over again.
    case RestartReason::kMovedRow:
      return {Remedy::kNewSnapshot, 100};
    case RestartReason::kWrongGuess:
      return {Remedy::kNewTransaction, 0};
    // Each of these two is caused by another schema change or another locked partition.
    case RestartReason::kChangedCatalog:
      return {Remedy::kNewPlan, 1000};
    case RestartReason::kFurtherPartition:
      return {Remedy::kSavepoint, 1000};
  }
  return {Remedy::kNewTransaction, 0};
}

class RestartingExecution final : public Execution, StatementRun {
 public:
  RestartingExecution(SessionContext& session, PlanRef plan, ExecContext& context)
      : StatementRun(session),
        plan_(std::move(plan)),
        context_(context),
        inner_(Execution::create(plan_, context)) {}

  Task<Status> next(RowBatch* out) override {
    out_ = out;
    if (!std::exchange(has_begun_, true)) allow_if_own_snapshot();
    return run();
  }
  Task<Status> read_ahead() override {
    out_ = nullptr;
    has_begun_ = true;
    forbid_new_snapshot();
    // Only a plan with late calls reads ahead within its own statement.
    if (plan_->calls_routines) allow_if_own_snapshot();
    const Status done = co_await run();
    forbid_new_snapshot();  // it would undo the statement that comes next
    co_return done;
  }
  void want(uint64_t rows) override {
    wanted_ = rows;
    inner_->want(rows);
  }
  bool finished() const override { return inner_->finished(); }
  uint64_t rows_affected() const override { return inner_->rows_affected(); }
  const std::map<const PlanNode*, NodeCounters>& counters() const override {
    return context_.attempt.counters;
  }

 private:
  // A query in a routine may share its caller's snapshot. Then the caller starts over.
  void allow_if_own_snapshot() {
    if (!plan_->read_only || !s_.in_routine()) allow_new_snapshot();
  }

  Task<Status> attempt() override {
    if (inner_ == nullptr) {
      inner_ = Execution::create(plan_, context_);
      inner_->want(wanted_);
    }
    return out_ != nullptr ? inner_->next(out_) : inner_->read_ahead();
  }
  Status judge(Status outcome) override {
    has_given_rows_ |= outcome.ok() && out_ != nullptr && out_->rows() > 0;
    return outcome;
  }
  bool take_back() override {
    const bool taken_back = context_.take_back_output && context_.take_back_output();
    if (has_given_rows_ && !taken_back) return false;
    has_given_rows_ = false;
    inner_.reset();
    renew(context_.attempt);
    return true;
  }

  const PlanRef plan_;
  ExecContext& context_;
  std::unique_ptr<Execution> inner_;
  RowBatch* out_ = nullptr;  // null: it reads ahead
  uint64_t wanted_ = UINT64_MAX;
  bool has_begun_ = false, has_given_rows_ = false;
};

}  // namespace

std::unique_ptr<Execution> make_restarting_execution(SessionContext& session, PlanRef plan,
                                                     ExecContext& context) {
  return std::make_unique<RestartingExecution>(session, std::move(plan), context);
}

Task<Status> StatementRun::run() {
  for (;;) {
    s_.statement.restart_reason = RestartReason::kConflict;
    Status outcome = co_await attempt();
    outcome = judge(std::move(outcome));
    if (outcome.code() != StatusCode::kAborted) {
      release_savepoint();
      co_return outcome;
    }
    CO_RETURN_IF_ERROR(co_await start_over(std::move(outcome)));
  }
}

Task<Status> StatementRun::start_over(Status failure) {
  const RestartReason reason = s_.statement.restart_reason;
  const RestartRule rule = restart_rule(reason);
  const bool has_tries = restarts_[static_cast<size_t>(reason)]++ < rule.limit;
  bool undone = false;
  switch (has_tries ? rule.remedy : Remedy::kNewTransaction) {
    case Remedy::kNewPlan:
      release_savepoint();
      return plan_again(std::move(failure));
    case Remedy::kNewSnapshot:
      // Only a conflict has made the transaction fail.
      undone = renew_snapshot(reason == RestartReason::kConflict ? failure : Status());
      break;
    case Remedy::kSavepoint:
      undone = roll_back_to_savepoint();
      break;
    case Remedy::kNewTransaction:
      break;
  }
  release_savepoint();
  return undone ? StatementRun::restart_transaction(Status())
                : restart_transaction(std::move(failure));
}

// --- undoing ---

StatementRun::Mark StatementRun::present() const {
  const TransactionState& t = s_.transaction;
  // Changes when a cursor is opened, moved or closed, but not by one that has come and gone.
  size_t cursors = 0;
  for (const auto& [name, portal] : s_.portals.open) cursors += portal->used_at.packed;
  return {.settings = s_.settings.mark(),
          .warnings = s_.statement.warnings.size(),
          .participants = t.participants.mark(),
          .deferred = t.deferred.mark(),
          .irreversible_calls = s_.statement.irreversible_calls,
          .schema_changes = t.writer != nullptr ? t.writer->mark() + 1 : 0,
          .cursors = cursors};
}

void StatementRun::mark() { mark_ = present(); }

void StatementRun::allow_new_snapshot() {
  if (s_.transaction.txn == nullptr) return;
  mark();
  renewable_ = s_.transaction.txn->id();
}

void StatementRun::set_savepoint() { savepoint_ = s_.transaction.txn->savepoint(); }

void StatementRun::release_savepoint() {
  if (savepoint_ && s_.transaction.txn != nullptr) s_.transaction.txn->release(*savepoint_);
  savepoint_.reset();
}

bool StatementRun::has_irreversible_effects() const {
  return s_.statement.irreversible_calls != mark_.irreversible_calls;
}

// A new snapshot must not be read by a plan whose tables may have been replaced.
bool StatementRun::can_undo() const {
  if (s_.transaction.txn == nullptr || !s_.versions.catalog_fits()) return false;
  const Mark now = present();
  return !has_irreversible_effects() && now.schema_changes == mark_.schema_changes &&
         now.cursors == mark_.cursors;
}

bool StatementRun::renew_snapshot(const Status& failure) {
  txn::Transaction* const txn = s_.transaction.txn.get();
  // A procedure may have ended the transaction.
  if (!can_undo() || txn->id() != renewable_ || !txn->can_retry_statement(failure) || !take_back())
    return false;
  MARK("sql: a statement starts over");
  txn->retry_statement();
  undo_statement();
  return true;
}

bool StatementRun::roll_back_to_savepoint() {
  if (!savepoint_ || !can_undo() || !take_back() ||
      !s_.transaction.txn->rollback_to(*savepoint_).ok())
    return false;
  MARK("sql: a statement is undone to wait for a partition");
  undo_statement();
  return true;
}

void StatementRun::undo_statement() {
  undo_effects();
  s_.transaction.deferred.rollback_to(mark_.deferred);
}

void StatementRun::undo_effects() {
  s_.transaction.participants.undo_statement(mark_.participants);
  if (s_.settings.mark() != mark_.settings) s_.undo_settings(mark_.settings);
  auto& warnings = s_.statement.warnings;
  warnings.resize(std::min(warnings.size(), mark_.warnings));
  ++s_.meter.cost.retries;
}

}  // namespace quorate::sql
