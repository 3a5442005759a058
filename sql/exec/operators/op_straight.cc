#include "base/mark.h"
#include "sql/exec/row_group.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/straight_run.h"

namespace quorate::sql {
namespace {

class Straight final : public Operator {
 public:
  Straight(const StraightPlan& plan, ExecContext& context)
      : Operator(context, nullptr), plan_(plan) {}

  runtime::Task<Status> open() override { co_return Status(); }

  runtime::Task<Status> next(RowBatch* out) override {
    return general_ != nullptr ? general_->next(out) : run_once(out);
  }

 private:
  using Step = StraightRun::Step;

  // No routine is called meanwhile, so nobody else needs the session's StraightRun.
  runtime::Task<Status> run_once(RowBatch* out) {
    if (std::exchange(done_, true)) {
      out->reset(plan_.root->width);
      co_return Status();
    }
    StraightUse run(context_.straight);
    std::optional<RowGroup> group(std::in_place, context_.row_group,
                                  plan_.draws ? plan_.values.size() : 1);
    Step step = run->start(plan_, context_, out);
    group.reset();
    while (step == Step::kRead) {
      Result<range::RowSet> found = co_await read_for(run.get());
      if (!found.ok() && plan_.lookup != nullptr)
        co_return row_lock_error(found.status(), *plan_.lookup->table, true);
      if (!found.ok()) co_return found.status();
      step = run->resume(std::move(*found));
    }
    if (step == Step::kFailed) co_return run->error();
    if (step == Step::kDeclined) {
      context_.attempt.drawn_defaults = run->drawn_defaults();
      run.reset();
      co_return co_await run_operators(out);
    }
    CO_RETURN_IF_ERROR(context_.cancel.status());
    for (size_t r = 0; r < out->rows(); ++r)
      for (Datum& value : out->row(r)) value = value.own();
    CO_RETURN_IF_ERROR(run->apply());
    if (!context_.txn->needs_relief()) co_return Status();
    CO_RETURN_IF_ERROR(co_await context_.txn->relieve());
    co_return co_await context_.txn->settle();
  }

  runtime::Task<Result<range::RowSet>> read_for(StraightRun* run) {
    std::vector<Bytes> keys(run->keys().begin(), run->keys().end());
    if (has_fetched_ || plan_.lookup != nullptr || plan_.write->write->parents.empty())
      return get_or_wait(&context_, std::move(keys), run->options());
    return read_with_later_ones(run, std::move(keys));
  }

  // If the present read needs another node, the later ones travel with it.
  runtime::Task<Result<range::RowSet>> read_with_later_ones(StraightRun* run,
                                                            std::vector<Bytes> keys) {
    txn::ReadOptions options = run->options();
    options.postpone = txn::Postpone::kIfRemote;
    Result<range::RowSet> found = co_await context_.txn->get(keys, options);
    if (found.ok() || !txn::is_postponed(found.status())) co_return std::move(found);
    has_fetched_ = true;
    std::vector<StraightRun::Read> later = run->later_reads();
    for (StraightRun::Read& read : later) {
      read.options.postpone = txn::Postpone::kIfRemote;
      found = co_await context_.txn->get(std::move(read.keys), read.options);
      if (!found.ok() && !txn::is_postponed(found.status())) co_return std::move(found);
    }
    CO_RETURN_IF_ERROR(co_await context_.txn->fetch_postponed(limits::kScanBytesMax));
    options.postpone = txn::Postpone::kNever;
    co_return co_await context_.txn->get(std::move(keys), options);
  }

  runtime::Task<Status> run_operators(RowBatch* out) {
    MARK("sql: the straight path leaves a statement to operators");
    general_ = make_operator(*plan_.root, context_, nullptr);
    Status s = co_await general_->open();
    if (s.ok()) s = co_await general_->next(out);
    context_.attempt.drawn_defaults.clear();
    co_return s;
  }

  const StraightPlan& plan_;
  OperatorPtr general_;
  bool done_ = false, has_fetched_ = false;
};

}  // namespace

OperatorPtr make_straight(const StraightPlan& plan, ExecContext& context) {
  return std::make_unique<Straight>(plan, context);
}

}  // namespace quorate::sql
