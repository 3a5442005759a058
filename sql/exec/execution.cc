#include "sql/exec/execution.h"

#include "base/conflicts.h"
#include "base/defect.h"
#include "base/work_meter.h"
#include "sql/catalog/large_value_reader.h"
#include "sql/eval/stable_values.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/with_state.h"
#include "sql/exec/routines.h"
#include "sql/exec/row_group.h"
#include "sql/exec/straight_run.h"
#include "sql/exec/subquery_runner.h"
#include "sql/plan/custom_plans.h"
#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/nodes/sort.h"

namespace quorate::sql {
namespace {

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
  ~ExecutionImpl() override { context_.attempt.look_ahead.reset(); }

  runtime::Task<Status> next(RowBatch* out) override {
    try {
      const Interruptible scope;
      const RowGroup::Apart apart(plan_->reads_rows ? context_.row_group : nullptr);
      CO_RETURN_IF_ERROR(held_error_);
      Status s;
      if (!std::exchange(open_, true)) {
        CO_RETURN_IF_ERROR(check_read_only(*plan_, context_));
        s = co_await root_->open();
      }
      if (s.ok()) s = context_.cancel.status();
      if (s.ok()) {
        s = co_await root_->next(out);
        count_work(0);  // the account is checked if reading the rows has made it grow
        if (comes_after_rows(s, *out)) held_error_ = std::exchange(s, Status());
      }
      if (subqueries_ != nullptr && held_error_.ok()) s = subqueries_->judge(std::move(s));
      CO_RETURN_IF_ERROR(s);
      if (context_.attempt.large_values != nullptr && context_.rehearsal_of == nullptr)
        CO_RETURN_IF_ERROR(co_await context_.attempt.large_values->load(out->values()));
      if (std::exchange(context_.ends_uncertainty, false) && out->rows() > 0)
        CO_RETURN_IF_ERROR(co_await context_.txn->end_uncertainty());
    } catch (const Refusal& refusal) {
      co_return refusal.status();
    }
    if (context_.attempt.rows_scanned > CustomPlans::kRowsWorthPlanning && plan_->custom != nullptr)
      plan_->custom->wanted = true;
    rows_ += out->rows();
    finished_ = out->rows() == 0 || (plan_->at_most_one_row && rows_ > 0);
    if (finished_ && context_.attempt.look_ahead != nullptr && !is_inside_routine())
      context_.txn->forget_fetched();
    co_return Status();
  }

  void want(uint64_t rows) override {
    stable_values_.clear();  // settings may have changed since a cursor's last fetch
    root_->want(rows);
  }

  runtime::Task<Status> read_ahead() override {
    CO_RETURN_IF_ERROR(held_error_);
    try {
      const Interruptible scope;
      const RowGroup::Apart apart(context_.row_group);
      Status s;
      if (!std::exchange(open_, true)) s = co_await root_->open();
      if (s.ok()) s = co_await root_->read_ahead();
      co_return subqueries_ != nullptr ? subqueries_->judge(std::move(s)) : s;
    } catch (const Refusal& refusal) {
      co_return refusal.status();
    }
  }

  bool finished() const override { return finished_; }
  uint64_t rows_affected() const override {
    switch (plan_->command) {
      case Command::kInsert:
      case Command::kUpdate:
      case Command::kDelete:
      case Command::kMerge:
        return context_.attempt.rows_written;
      case Command::kSelect:
      case Command::kValues:
        break;
    }
    return rows_;
  }
  const std::map<const PlanNode*, NodeCounters>& counters() const override {
    return context_.attempt.counters;
  }

 private:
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
    context_.attempt.stable_values = plan_->keeps_stable_values ? &stable_values_ : nullptr;
    if (plan_->straight != nullptr && plan_->straight->write != nullptr &&
        context_.straight != nullptr && may_run_straight(context_))
      return make_straight(*plan_->straight, context_);
    return make_operator(*plan_->root, context_, nullptr);
  }

  std::unique_ptr<WithState> share_ctes() {
    context_.attempt.with = nullptr;
    if (plan_->shared_ctes == 0) return nullptr;
    auto state = std::make_unique<WithState>();
    state->ctes.resize(plan_->shared_ctes);
    state->writing = plan_->writes_in_with;
    context_.attempt.with = state.get();
    return state;
  }

  std::unique_ptr<SubqueryRunner> make_subquery_runner() {
    auto runner =
        plan_->subplans.empty() ? nullptr : std::make_unique<SubqueryRunner>(*plan_, context_);
    context_.attempt.subqueries = runner.get();
    return runner;
  }

  PlanRef plan_;
  ExecContext& context_;
  Status held_error_;
  StableValues stable_values_;
  std::unique_ptr<WithState> with_;
  std::unique_ptr<SubqueryRunner> subqueries_;
  OperatorPtr root_;
  uint64_t rows_ = 0;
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
  if (context.effects != nullptr) context.effects->note_restart(RestartReason::kMovedRow);
  return serialization_failure(ConflictKind::kUpdate);
}

std::unique_ptr<Execution> Execution::create(PlanRef plan, ExecContext& context) {
  context.calls_routines = plan->calls_routines;
  const bool nests = context.routines != nullptr &&
                     (plan->calls_routines || plan->waits || context.routines->depth > 0);
  if (nests || plan->needs_fiber) return std::make_unique<FiberExecution>(plan, context, nests);
  return std::make_unique<ExecutionImpl>(std::move(plan), context);
}

}  // namespace quorate::sql
