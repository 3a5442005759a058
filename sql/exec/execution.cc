#include "sql/exec/execution.h"

#include "base/defect.h"
#include "base/work_meter.h"
#include "sql/exec/operator.h"
#include "sql/exec/routines.h"
#include "sql/exec/with_state.h"

namespace quorate::sql {
namespace {

class ExecutionImpl : public Execution {
 public:
  ExecutionImpl(PlanRef plan, ExecContext& context)
      : plan_(std::move(plan)),
        context_(context),
        with_(share_ctes()),
        root_(make_operator(*plan_->root, context_, nullptr)) {}

  runtime::Task<Status> next(RowBatch* out) override {
    try {
      const Interruptible scope;
      if (!open_) {
        open_ = true;
        CO_RETURN_IF_ERROR(co_await run_init_plans());
        CO_RETURN_IF_ERROR(co_await root_->open());
      }
      CO_RETURN_IF_ERROR(context_.cancel.status());
      CO_RETURN_IF_ERROR(co_await root_->next(out));
    } catch (const Refusal& refusal) {
      co_return refusal.status();
    }
    rows_ += out->rows();
    finished_ = out->rows() == 0 || (plan_->at_most_one_row && rows_ > 0);
    co_return Status();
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
  std::unique_ptr<WithState> share_ctes() {
    context_.with = nullptr;
    if (plan_->shared_ctes == 0) return nullptr;
    auto state = std::make_unique<WithState>();
    state->ctes.resize(plan_->shared_ctes);
    state->writing = plan_->writes_in_with;
    context_.with = state.get();
    return state;
  }

  // In order: a later one may use an earlier one's value.
  runtime::Task<Status> run_init_plans() {
    context_.init_values.assign(plan_->init_plans.size(), Datum());
    for (size_t i = 0; i < plan_->init_plans.size(); ++i) {
      OperatorPtr root = make_operator(*plan_->init_plans[i].plan, context_, nullptr);
      auto value = co_await run_subplan(plan_->init_plans[i], context_, *root);
      if (!value.ok()) co_return value.status();
      context_.init_values[i] = *value;
    }
    co_return Status();
  }

  PlanRef plan_;
  ExecContext& context_;
  std::unique_ptr<WithState> with_;
  OperatorPtr root_;
  uint64_t rows_ = 0;
  bool open_ = false, finished_ = false;
};

// Of a statement that calls routines or runs inside one.
class NestingExecution final : public ExecutionImpl {
 public:
  NestingExecution(const PlanRef& plan, ExecContext& context)
      : ExecutionImpl(plan, context), active_(std::in_place, *plan, context) {}
  runtime::Task<Status> next(RowBatch* out) override { return on_fiber(step(out)); }

 private:
  runtime::Task<Status> step(RowBatch* out) {
    const Status done = co_await ExecutionImpl::next(out);
    if (!done.ok() || out->rows() == 0) active_.reset();
    co_return done;
  }

  std::optional<ActiveExecution> active_;
};

}  // namespace

std::unique_ptr<Execution> Execution::create(PlanRef plan, ExecContext& context) {
  context.calls_routines = plan->calls_routines;
  if (context.routines != nullptr && (plan->calls_routines || context.routines->depth > 0))
    return std::make_unique<NestingExecution>(plan, context);
  return std::make_unique<ExecutionImpl>(std::move(plan), context);
}

}  // namespace quorate::sql
