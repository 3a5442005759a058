#include "sql/exec/spill/kept_rows.h"

namespace quorate::sql {

using runtime::Task;

KeptRows::KeptRows(ExecContext& context, uint32_t width)
    : context_(context), width_(width), held_(context.memory), rows_(width) {}

void KeptRows::add(std::span<const Datum> row) {
  if (file_rows_) {
    file_rows_->add(row);
    return;
  }
  rows_.add(row);
  held_.add(rows_.last_bytes());
}

Task<Status> KeptRows::relieve() {
  if (file_rows_) co_return co_await file_rows_->write();
  if (context_.files == nullptr) co_return context_.memory.check();
  auto file = co_await context_.files->open(context_.temporary_use);
  if (!file.ok()) co_return file.status();
  TemporaryRows written(std::move(*file), TemporaryRows::block_bytes_of(context_.sort_share));
  for (size_t i = 0; i < rows_.rows(); ++i) {
    written.add(rows_.row(i));
    if (written.full()) CO_RETURN_IF_ERROR(co_await written.write());
  }
  CO_RETURN_IF_ERROR(co_await written.write());
  file_rows_.emplace(std::move(written));
  reader_.emplace(*file_rows_, width_);
  rows_ = RowStore(width_);
  held_.clear();
  co_return Status();
}

Task<Status> KeptRows::give(uint64_t position, RowBatch* out) {
  std::span<const Datum> from;
  if (file_rows_) {
    CO_RETURN_IF_ERROR(co_await file_rows_->write());
    CO_RETURN_IF_ERROR(co_await reader_->seek(position));
    out->pin(reader_->block(), reader_->block()->size());
    from = reader_->row();
  } else {
    from = rows_.row(position);
  }
  std::copy(from.begin(), from.end(), out->add().begin());
  co_return Status();
}

Task<Status> KeptRows::read(uint64_t position, RowBatch* out) {
  for (; position < rows() && !out->full(); ++position) {
    if (file_rows_) {
      CO_RETURN_IF_ERROR(co_await give(position, out));
      continue;
    }
    std::span<const Datum> from = rows_.row(position);
    std::copy(from.begin(), from.end(), out->add().begin());
  }
  co_return Status();
}

namespace {

class KeptExecution : public Execution {
 public:
  KeptExecution(ExecContext& context, uint32_t width)
      : rows(context, width), context_(context), width_(width) {}
  Task<Status> next(RowBatch* out) override {
    out->reset(width_);
    CO_RETURN_IF_ERROR(co_await rows.read(given_, out));
    given_ += out->rows();
    co_return Status();
  }
  bool finished() const override { return given_ == rows.rows(); }
  uint64_t rows_affected() const override { return affected; }
  const std::map<const PlanNode*, NodeCounters>& counters() const override {
    return context_.attempt.counters;
  }

  KeptRows rows;
  uint64_t affected = 0;

 private:
  ExecContext& context_;
  const uint32_t width_;
  uint64_t given_ = 0;
};

}  // namespace

Task<Status> keep_rest(std::unique_ptr<Execution>* execution, ExecContext* context, uint32_t width,
                       RowBatch* batch, size_t from) {
  auto kept = std::make_unique<KeptExecution>(*context, width);
  for (;; from = 0) {
    for (; from < batch->rows(); ++from) {
      kept->rows.add(batch->row(from));
      if (kept->rows.full()) CO_RETURN_IF_ERROR(co_await kept->rows.relieve());
    }
    CO_RETURN_IF_ERROR(co_await (*execution)->next(batch));
    if (batch->rows() == 0) break;
  }
  kept->affected = (*execution)->rows_affected();
  *execution = std::move(kept);
  co_return Status();
}

}  // namespace quorate::sql
