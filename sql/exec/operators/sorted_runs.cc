#include "sql/exec/operators/sorted_runs.h"

namespace quorate::sql {
namespace {

// Returns one run of its input after each open(). A run ends at the last change of the keys within a
// batch, so the size of the input's batches decides how far it reads ahead.
class RunReader final : public OperatorOf<PlanNode> {
 public:
  RunReader(const PlanNode& input, const std::vector<SortKey>& keys, ExecContext& context,
            const Frame* outer)
      : OperatorOf(input, context, outer),
        keys_(keys),
        input_(make_operator(input, context, outer)) {}

  runtime::Task<Status> rewind() {
    batch_.reset(0);
    position_ = 0;
    exhausted_ = false;
    return input_->open();
  }
  bool exhausted() const { return exhausted_; }

  runtime::Task<Status> open() override {
    run_ended_ = false;
    last_.clear();
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (run_ended_ || exhausted_) co_return Status();
    if (position_ == batch_.rows()) {
      position_ = 0;
      CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
      exhausted_ = batch_.rows() == 0;
      if (exhausted_) co_return Status();
    }
    const size_t end = end_of_run();
    run_ended_ = end < batch_.rows();
    out->pin_input(batch_);
    for (; position_ < end; ++position_)
      std::ranges::move(batch_.row(position_), out->add().begin());
    co_return Status();
  }

 private:
  // The rows that tie with the batch's last one may go on in the next batch. They are left for the
  // next run, unless this run has nothing else.
  size_t end_of_run() {
    const std::span<const Datum> last = batch_.row(batch_.rows() - 1);
    size_t ties = batch_.rows() - 1;
    while (ties > position_ && compare_rows(keys_, batch_.row(ties - 1), last) == 0) --ties;
    if (ties > position_ || (!last_.empty() && compare_rows(keys_, last_, last) != 0)) return ties;
    last_.assign(last.size(), Datum());
    for (const SortKey& key : keys_) last_[key.slot] = last[key.slot].own();
    return batch_.rows();
  }

  const std::vector<SortKey>& keys_;
  OperatorPtr input_;
  RowBatch batch_;
  size_t position_ = 0;
  std::vector<Datum> last_;  // the keys of the run's last row so far
  bool run_ended_ = false, exhausted_ = false;
};

class RunByRun final : public OperatorOf<PlanNode> {
 public:
  RunByRun(const PlanNode& node, ExecContext& context, const Frame* outer, RunReader* reader,
           OperatorPtr worker)
      : OperatorOf(node, context, outer), reader_(reader), worker_(std::move(worker)) {}

  runtime::Task<Status> open() override {
    in_run_ = false;
    return reader_->rewind();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (in_run_ || !reader_->exhausted()) {
      if (!std::exchange(in_run_, true)) CO_RETURN_IF_ERROR(co_await worker_->open());
      CO_RETURN_IF_ERROR(co_await worker_->next(out));
      if (out->rows() > 0) break;
      in_run_ = false;
    }
    // The worker drops its rows at the next run, but an operator above may keep this batch.
    for (size_t r = 0; r < out->rows(); ++r)
      for (Datum& value : out->row(r)) value = std::move(value).own();
    co_return Status();
  }

 private:
  RunReader* reader_;  // the worker's input
  OperatorPtr worker_;
  bool in_run_ = false;
};

}  // namespace

OperatorPtr by_sorted_runs(const PlanNode& node, const std::vector<SortKey>& keys,
                           ExecContext& context, const Frame* outer,
                           absl::FunctionRef<OperatorPtr(OperatorPtr input)> make) {
  if (keys.empty()) return make(make_operator(*node.children[0], context, outer));
  auto input = std::make_unique<RunReader>(*node.children[0], keys, context, outer);
  RunReader* const reader = input.get();
  return std::make_unique<RunByRun>(node, context, outer, reader, make(std::move(input)));
}

}  // namespace quorate::sql
