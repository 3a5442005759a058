#include "sql/exec/execution.h"

#include "base/defect.h"
#include "base/mark.h"
#include "base/work_meter.h"
#include "sql/eval/stable_values.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/with_state.h"
#include "sql/exec/routines.h"
#include "sql/exec/straight_run.h"
#include "sql/exec/subquery_runner.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/plan/custom_plans.h"
#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/nodes/sort.h"

namespace quorate::sql {
namespace {

// How often a statement starts over: for conflicts, and in all. Rows that it waited for stay locked,
// so only others can make it start over again.
constexpr int kConflictAttemptsMax = 10, kStatementAttemptsMax = 100;

std::string_view refused_command(const Plan& plan) {
  switch (plan.command) {
    case Command::kInsert:
      return "INSERT";
    case Command::kUpdate:
      return "UPDATE";
    case Command::kDelete:
      return "DELETE";
    case Command::kMerge:
      return "MERGE";
    case Command::kSelect:
    case Command::kValues:
      break;
  }
  return "SELECT";
}

class ExecutionImpl : public Execution {
 public:
  ExecutionImpl(PlanRef plan, ExecContext& context)
      : plan_(std::move(plan)),
        context_(context),
        with_(share_ctes()),
        subqueries_(make_subquery_runner()),
        root_(make_root()) {}
  ~ExecutionImpl() override { context_.look_ahead.reset(); }

  runtime::Task<Status> next(RowBatch* out) override {
    try {
      const Interruptible scope;
      CO_RETURN_IF_ERROR(held_error_);
      for (;;) {
        Status s;
        if (!open_) {
          open_ = true;
          CO_RETURN_IF_ERROR(check_read_only(*plan_, context_));
          note_start();
          s = co_await root_->open();
        }
        if (s.ok()) s = context_.cancel.status();
        if (s.ok()) {
          s = co_await root_->next(out);
          count_work(0);  // the account is checked if reading the rows has made it grow
          if (comes_after_rows(s, *out)) held_error_ = std::exchange(s, Status());
        }
        if (subqueries_ != nullptr && held_error_.ok()) s = subqueries_->judge(std::move(s));
        if (s.ok() && std::exchange(context_.ends_uncertainty, false) && out->rows() > 0)
          s = co_await context_.txn->end_uncertainty();
        if (s.ok()) break;
        if (!start_over(s)) co_return s;
      }
    } catch (const Refusal& refusal) {
      co_return refusal.status();
    }
    if (context_.rows_scanned > CustomPlans::kRowsWorthPlanning && plan_->custom != nullptr)
      plan_->custom->wanted = true;
    rows_ += out->rows();
    finished_ = out->rows() == 0 || (plan_->at_most_one_row && rows_ > 0);
    if (finished_ && context_.look_ahead != nullptr && !is_inside_routine())
      context_.txn->forget_fetched();
    co_return Status();
  }

  void want(uint64_t rows) override {
    stable_values_.clear();  // settings may have changed since a cursor's last fetch
    wanted_ = rows;
    root_->want(rows);
  }

  runtime::Task<Status> read_ahead() override {
    CO_RETURN_IF_ERROR(held_error_);
    Status s;
    try {
      const Interruptible scope;
      // Only a plan with late calls reads ahead within its own statement, and may start over.
      start_.reset();
      do {
        if (plan_->calls_routines) note_start();
        s = Status();
        if (!std::exchange(open_, true)) s = co_await root_->open();
        if (s.ok()) s = co_await root_->read_ahead();
        if (subqueries_ != nullptr) s = subqueries_->judge(std::move(s));
      } while (!s.ok() && start_over(s));
    } catch (const Refusal& refusal) {
      s = refusal.status();
    }
    start_.reset();  // it would undo the statement that comes next
    co_return s;
  }

  bool finished() const override { return finished_; }
  uint64_t rows_affected() const override {
    switch (plan_->command) {
      case Command::kInsert:
      case Command::kUpdate:
      case Command::kDelete:
      case Command::kMerge:
        return context_.rows_written;
      case Command::kSelect:
      case Command::kValues:
        break;
    }
    return rows_;
  }
  const std::map<const PlanNode*, NodeCounters>& counters() const override {
    return context_.counters;
  }

 private:
  struct Start {
    TxnId txn;
    SessionEffects::Mark effects;
    DeferredChecks::Mark deferred;
  };

  // An operator cannot hold back the error of a sub-query, which may have stopped halfway through
  // rows that others read too. But after the topmost one, nothing runs any more.
  bool comes_after_rows(const Status& error, const RowBatch& out) const {
    if (error.ok() || plan_->root->kind != NodeKind::kProject || out.rows() == 0) return false;
    return plan_->read_only && !plan_->calls_routines && !plan_->waits &&
           (error.sqlstate() == sqlstate::kCardinalityViolation ||
            error.sqlstate().view().starts_with("22"));
  }

  bool is_inside_routine() const {
    return context_.rehearsal_of != nullptr ||
           (context_.routines != nullptr && context_.routines->depth > 0);
  }

  OperatorPtr make_root() {
    stable_values_.clear();
    context_.stable_values = plan_->keeps_stable_values ? &stable_values_ : nullptr;
    if (plan_->straight != nullptr && plan_->straight->write != nullptr &&
        context_.straight != nullptr && may_run_straight(context_))
      return make_straight(*plan_->straight, context_);
    return make_operator(*plan_->root, context_, nullptr);
  }

  void note_start() {
    if (context_.effects == nullptr || context_.txn == nullptr ||
        context_.txn->isolation() != txn::Isolation::kReadCommitted)
      return;
    // A query in a routine may share its caller's snapshot: then the caller starts over.
    if (plan_->read_only && context_.routines->depth > 0) return;
    start_ = Start{context_.txn->id(), context_.effects->mark_effects(), context_.deferred->mark()};
  }

  bool start_over(const Status& failure) {
    const bool wanted = std::exchange(context_.run_again, false);
    if (!start_ || failure.code() != StatusCode::kAborted ||
        context_.attempt >= (wanted ? kStatementAttemptsMax : kConflictAttemptsMax))
      return false;
    // A procedure may have ended the transaction.
    if (!context_.effects->can_undo_effects(start_->effects) || context_.txn->id() != start_->txn ||
        !context_.txn->can_retry_statement(wanted ? Status() : failure))
      return false;
    const bool taken_back = context_.take_back_output && context_.take_back_output();
    if (rows_ > 0 && !taken_back) return false;
    MARK("sql: a statement starts over");
    root_.reset();
    held_error_ = Status();
    context_.look_ahead.reset();
    context_.running_node = nullptr;
    subqueries_.reset();
    with_.reset();
    context_.txn->retry_statement();
    context_.effects->undo_effects(start_->effects);
    context_.deferred->rollback_to(start_->deferred);
    context_.counters.clear();
    context_.rows_written = rows_ = 0;
    ++context_.attempt;
    with_ = share_ctes();
    subqueries_ = make_subquery_runner();
    root_ = make_root();
    root_->want(wanted_);
    open_ = false;
    return true;
  }

  std::unique_ptr<WithState> share_ctes() {
    context_.with = nullptr;
    if (plan_->shared_ctes == 0) return nullptr;
    auto state = std::make_unique<WithState>();
    state->ctes.resize(plan_->shared_ctes);
    state->writing = plan_->writes_in_with;
    context_.with = state.get();
    return state;
  }

  std::unique_ptr<SubqueryRunner> make_subquery_runner() {
    auto runner =
        plan_->subplans.empty() ? nullptr : std::make_unique<SubqueryRunner>(*plan_, context_);
    context_.subqueries = runner.get();
    return runner;
  }

  PlanRef plan_;
  ExecContext& context_;
  Status held_error_;
  StableValues stable_values_;
  std::unique_ptr<WithState> with_;
  std::unique_ptr<SubqueryRunner> subqueries_;
  OperatorPtr root_;
  std::optional<Start> start_;  // where it may start over
  uint64_t rows_ = 0, wanted_ = UINT64_MAX;
  bool open_ = false, finished_ = false;
};

// Of a statement whose expressions may wait, or that runs inside a routine.
class FiberExecution final : public ExecutionImpl {
 public:
  // `nests`: a routine may run inside it, or it inside a routine.
  FiberExecution(const PlanRef& plan, ExecContext& context, bool nests)
      : ExecutionImpl(plan, context), nesting_(nests ? &context : nullptr) {
    if (nests) active_.emplace(*plan, context);
  }
  runtime::Task<Status> next(RowBatch* out) override { return on_fiber(step(out)); }
  runtime::Task<Status> read_ahead() override { return on_fiber(step_ahead()); }

 private:
  runtime::Task<Status> step_ahead() {
    const RunningExecution running(nesting_ != nullptr ? nesting_->routines : nullptr, nesting_);
    co_return co_await ExecutionImpl::read_ahead();
  }
  runtime::Task<Status> step(RowBatch* out) {
    const RunningExecution running(nesting_ != nullptr ? nesting_->routines : nullptr, nesting_);
    const Status done = co_await ExecutionImpl::next(out);
    if (!done.ok() || out->rows() == 0) active_.reset();
    co_return done;
  }

  ExecContext* const nesting_;
  std::optional<ActiveExecution> active_;
};

}  // namespace

Status check_read_only(const Plan& plan, const ExecContext& context) {
  if (plan.read_only || !context.read_only) return Status();
  std::string what(refused_command(plan));
  if (what == "SELECT" && plan.lock != range::LockMode::kNone)
    what.append(" ").append(lock_clause(plan.lock));
  return failed_precondition("cannot execute " + what + " in a read-only transaction",
                             sqlstate::kReadOnlySqlTransaction);
}

bool locks_as_fetched(const Plan& plan, bool limited) {
  if (plan.read_only || plan.calls_routines || plan.waits || plan.writes_in_with) return false;
  const PlanNode* node = plan.root.get();
  while (node->kind == NodeKind::kProject || (limited && node->kind == NodeKind::kLimit)) {
    // A sub-query above the locks must not see what later statements write.
    const auto* project = node->get_if<ProjectNode>();
    if (project != nullptr && std::ranges::any_of(project->exprs, &CompiledExpr::has_subquery))
      return false;
    node = node->children[0].get();
  }
  return node->kind == NodeKind::kLockRows;
}

bool may_meet_nodes_late(const Plan& plan) {
  if (plan.tables == nullptr) return false;
  if (!plan.subplans.empty()) return true;
  const PlanNode* node = plan.root.get();
  for (;; node = node->children[0].get()) {
    if (const auto* sort = node->get_if<SortNode>(); sort != nullptr && sort->presorted.empty())
      return false;
    if (const auto* groups = node->get_if<AggregateNode>();
        groups != nullptr && groups->presorted.empty())
      return false;
    if (node->children.size() != 1 || node->kind == NodeKind::kLookupJoin) break;
  }
  const auto* scan = node->get_if<TableScanNode>();
  if (scan != nullptr) return !scan->covered;
  // Wide rows of several keys are read in parts.
  const auto* points = node->get_if<PointGetNode>();
  return points == nullptr || points->keys.size() > 1 || points->key_array.valid();
}

Status run_statement_again(ExecContext& context) {
  context.run_again = true;
  return aborted("could not serialize access due to concurrent update");
}

std::unique_ptr<Execution> Execution::create(PlanRef plan, ExecContext& context) {
  context.calls_routines = plan->calls_routines;
  const bool nests = context.routines != nullptr &&
                     (plan->calls_routines || plan->waits || context.routines->depth > 0);
  if (nests || !plan->subplans.empty())
    return std::make_unique<FiberExecution>(plan, context, nests);
  return std::make_unique<ExecutionImpl>(std::move(plan), context);
}

}  // namespace quorate::sql
