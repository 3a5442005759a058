// WITH queries that run once, that write, or that are recursive.
#include <absl/container/flat_hash_set.h>

#include "sql/exec/operators/with_state.h"
#include "sql/plan/nodes/with.h"

namespace quorate::sql {
namespace {

runtime::Task<Status> keep_batch(const RowBatch* batch, KeptRows* kept) {
  for (size_t r = 0; r < batch->rows(); ++r) {
    kept->add(batch->row(r));
    if (kept->full()) CO_RETURN_IF_ERROR(co_await kept->relieve());
  }
  co_return Status();
}

class CteScan : public OperatorOf<CteScanNode> {
 public:
  using OperatorOf::OperatorOf;
  runtime::Task<Status> open() override {
    position_ = 0;
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    std::unique_ptr<WithState::Rows>& rows = context_.attempt.with->ctes[node_.cte];
    if (rows == nullptr) {
      rows = std::make_unique<WithState::Rows>(context_, node_.width);
      rows->source = make_operator(*node_.cte_plan, context_, base_.outer);
      CO_RETURN_IF_ERROR(co_await rows->source->open());
    }
    if (position_ < rows->kept.rows()) {
      CO_RETURN_IF_ERROR(co_await rows->kept.read(position_, out));
    } else if (!rows->ended) {
      CO_RETURN_IF_ERROR(co_await rows->source->next(out));
      rows->ended = out->rows() == 0;
      // Another reader may move the source on while these rows are in use.
      for (size_t r = 0; r < out->rows(); ++r)
        for (Datum& d : out->row(r)) d = d.own();
      CO_RETURN_IF_ERROR(co_await keep_batch(out, &rows->kept));
    }
    position_ += out->rows();
    if (tired(out->rows())) CO_RETURN_IF_ERROR(co_await breathe());
    co_return Status();
  }

 private:
  uint64_t position_ = 0;
};

// Each start is for another outer row: the WITH queries that depend on it run again.
class CorrelatedWith : public OperatorOf<WithNode> {
 public:
  CorrelatedWith(const WithNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer), body_(make_operator(*node.children[0], context, outer)) {}
  runtime::Task<Status> open() override {
    for (uint32_t number : node_.ctes) context_.attempt.with->ctes[number].reset();
    return body_->open();
  }
  runtime::Task<Status> next(RowBatch* out) override { return body_->next(out); }

 private:
  OperatorPtr body_;
};

// All parts run, and all constraints are checked, before the first row leaves.
class WritingWith : public OperatorOf<WithNode> {
 public:
  WritingWith(const WithNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        body_(make_operator(*node.children[0], context, outer)),
        result_(context, node.width) {}

  runtime::Task<Status> open() override {
    CO_RETURN_IF_ERROR(co_await body_->open());
    RowBatch batch;
    do {
      CO_RETURN_IF_ERROR(co_await body_->next(&batch));
      CO_RETURN_IF_ERROR(co_await keep_batch(&batch, &result_));
    } while (batch.rows() > 0);
    // A write does all its work for its first batch.
    for (size_t i = 1; i < node_.children.size(); ++i) {
      OperatorPtr part = make_operator(*node_.children[i], context_, base_.outer);
      CO_RETURN_IF_ERROR(co_await part->open());
      CO_RETURN_IF_ERROR(co_await part->next(&batch));
    }
    context_.attempt.with->writing = false;
    const std::span<StatementWrites* const> writers = context_.attempt.with->unfinished;
    if (writers.empty()) co_return Status();
    const NewestRows newest(context_.txn);  // foreign keys see what all parts have written
    co_return co_await writers[0]->finish(writers.subspan(1));
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    CO_RETURN_IF_ERROR(co_await result_.read(position_, out));
    position_ += out->rows();
    co_return Status();
  }

 private:
  OperatorPtr body_;
  KeptRows result_;
  uint64_t position_ = 0;
};

// The frame that a recursive term sees one level out.
struct RecursionFrame : Frame {
  std::unique_ptr<KeptRows> work_table;
};

// Rows leave as they are found, so that a LIMIT ends a recursion that has no end of its own.
class RecursiveUnion : public OperatorOf<RecursiveUnionNode> {
 public:
  RecursiveUnion(const RecursiveUnionNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        first_(make_operator(*node.children[0], context, outer)),
        step_(make_operator(*node.children[1], context, &frame_)) {
    frame_.outer = outer;
  }

  runtime::Task<Status> open() override {
    seen_.clear();
    held_.clear();
    found_ = std::make_unique<KeptRows>(context_, node_.width);
    side_ = first_.get();
    return side_->open();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (out->rows() == 0 && side_ != nullptr) {
      CO_RETURN_IF_ERROR(co_await side_->next(&batch_));
      if (tired(batch_.rows() + kRoundCost)) CO_RETURN_IF_ERROR(co_await breathe());
      if (batch_.rows() > 0) {
        CO_RETURN_IF_ERROR(take_new_rows(out));
      } else if (found_->rows() == 0) {
        side_ = nullptr;
      } else {
        frame_.work_table =
            std::exchange(found_, std::make_unique<KeptRows>(context_, node_.width));
        side_ = step_.get();
        CO_RETURN_IF_ERROR(co_await side_->open());
      }
    }
    co_return co_await keep_batch(out, found_.get());
  }

 private:
  static constexpr size_t kRoundCost = 32;  // in rows

  Status take_new_rows(RowBatch* out) {
    for (size_t r = 0; r < batch_.rows(); ++r) {
      const std::span<const Datum> row = batch_.row(r);
      if (!node_.set_all) {
        bool null = false;
        hash_key(node_.types, row, &key_, &null);
        if (!seen_.insert(key_).second) continue;
        RETURN_IF_ERROR(account(key_.size() + 48));
      }
      const std::span<Datum> to = out->add();
      for (size_t i = 0; i < to.size(); ++i) {
        to[i] = row[i].own();
        tired(to[i].heap_bytes() / 64);  // paths grow with each round
      }
    }
    return Status();
  }

  RecursionFrame frame_;
  OperatorPtr first_, step_;
  Operator* side_ = nullptr;         // null: the end
  std::unique_ptr<KeptRows> found_;  // in this round
  absl::flat_hash_set<Bytes> seen_;
  RowBatch batch_;
  Bytes key_;
};

class WorkTableScan : public OperatorOf<WorkTableScanNode> {
 public:
  using OperatorOf::OperatorOf;
  runtime::Task<Status> open() override {
    position_ = 0;
    co_return Status();
  }
  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    const Frame* f = &base_;
    for (uint32_t i = 0; i < node_.recursion_level; ++i) f = f->outer;
    KeptRows* rows = static_cast<const RecursionFrame*>(f)->work_table.get();
    CO_RETURN_IF_ERROR(co_await rows->read(position_, out));
    position_ += out->rows();
    if (tired(out->rows())) CO_RETURN_IF_ERROR(co_await breathe());
    co_return Status();
  }

 private:
  uint64_t position_ = 0;
};

}  // namespace

OperatorPtr make_with(const PlanNode& node, ExecContext& context, const Frame* outer) {
  switch (node.kind) {
    case NodeKind::kCteScan:
      return make_as<CteScan>(node, context, outer);
    case NodeKind::kRecursiveUnion:
      return make_as<RecursiveUnion>(node, context, outer);
    case NodeKind::kWorkTableScan:
      return make_as<WorkTableScan>(node, context, outer);
    default:
      if (node.children.size() > 1) return make_as<WritingWith>(node, context, outer);
      return make_as<CorrelatedWith>(node, context, outer);
  }
}

}  // namespace quorate::sql
