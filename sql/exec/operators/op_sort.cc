#include <absl/container/flat_hash_map.h>

#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/sorted_runs.h"
#include "sql/exec/spill/keyed_rows.h"
#include "sql/plan/nodes/sort.h"

namespace quorate::sql {
namespace {

// Rows of a single batch are sorted where they stand.
class Sort : public OperatorOf<SortNode> {
 public:
  Sort(const SortNode& node, ExecContext& context, const Frame* outer, OperatorPtr input)
      : OperatorOf(node, context, outer),
        input_(std::move(input)),
        sorter_(context, node.sort, node.width, context.sort_share,
                node.bound.value_or(UINT64_MAX)) {}

  runtime::Task<Status> open() override {
    sorter_.clear();
    first_.reset(node_.width);
    order_.clear();
    position_ = 0;
    CO_RETURN_IF_ERROR(co_await input_->open());
    if (node_.bound && !node_.sort.empty()) input_->keep_first(node_.sort[0], *node_.bound);
    CO_RETURN_IF_ERROR(co_await input_->next(&first_));
    alone_ = true;
    for (RowBatch batch; first_.rows() > 0;) {
      CO_RETURN_IF_ERROR(co_await input_->next(&batch));
      if (batch.rows() == 0) break;
      if (alone_) CO_RETURN_IF_ERROR(co_await keep(&first_));
      alone_ = false;
      CO_RETURN_IF_ERROR(co_await keep(&batch));
    }
    if (!alone_) co_return co_await sorter_.finish();
    sort_batch(node_.sort, first_, &order_);
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (!alone_) co_return co_await sorter_.next(out);
    out->pin_input(first_);
    for (; position_ < order_.size() && !out->full(); ++position_) {
      std::span<const Datum> from = first_.row(order_[position_].item);
      std::copy(from.begin(), from.end(), out->add().begin());
    }
    co_return Status();
  }

 private:
  runtime::Task<Status> keep(const RowBatch* batch) {
    for (size_t r = 0; r < batch->rows(); ++r) {
      sorter_.add(batch->row(r));
      if (!sorter_.full()) continue;
      CO_RETURN_IF_ERROR(co_await sorter_.relieve());
      if (const Datum* last = sorter_.last_key()) input_->skip_beyond(node_.sort[0], *last);
    }
    co_return Status();
  }

  OperatorPtr input_;
  RowBatch first_;
  bool alone_ = true;  // it is all that there is
  std::vector<runtime::Ranked> order_;
  size_t position_ = 0;
  RowSorter sorter_;  // of more
};

class Distinct : public OperatorOf<DistinctNode> {
 public:
  Distinct(const DistinctNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)),
        first_(context, node.width) {}
  runtime::Task<Status> open() override {
    first_.clear();
    ended_ = false;
    return input_->open();
  }
  void want(uint64_t rows) override { input_->want(rows); }
  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    std::vector<Datum> values(node_.distinct_slots.size());
    Bytes key;
    bool null = false;
    while (out->rows() == 0 && !ended_) {
      CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
      if (batch_.rows() == 0) {
        ended_ = true;
        CO_RETURN_IF_ERROR(co_await first_.finish());
        break;
      }
      out->pin_input(batch_);
      for (size_t r = 0; r < batch_.rows(); ++r) {
        std::span<Datum> from = batch_.row(r);
        for (size_t i = 0; i < values.size(); ++i) values[i] = from[node_.distinct_slots[i]];
        hash_key(node_.distinct_types, values, &key, &null);
        if (first_.add(key, from)) std::move(from.begin(), from.end(), out->add().begin());
        if (first_.full()) CO_RETURN_IF_ERROR(co_await first_.relieve());
      }
    }
    if (ended_) co_return co_await first_.next(out);
    co_return Status();
  }

 private:
  OperatorPtr input_;
  RowBatch batch_;
  bool ended_ = false;
  FirstRows first_;
};

class Union : public OperatorOf<SetOperationNode> {
 public:
  Union(const SetOperationNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        left_(make_operator(*node.children[0], context, outer)),
        right_(make_operator(*node.children[1], context, outer)),
        first_(context, node.width) {}

  runtime::Task<Status> open() override {
    first_.clear();
    side_ = left_.get();
    second_.renew(*node_.children[1]);
    {
      const Foresight::Scope foreseen = second_.follows();
      CO_RETURN_IF_ERROR(co_await left_->open());
    }
    co_return co_await right_->open();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (out->rows() == 0 && side_ != nullptr) {
      const Foresight::Scope foreseen = second_.follows(side_ == left_.get());
      CO_RETURN_IF_ERROR(co_await side_->next(&batch_));
      if (batch_.rows() == 0) {
        side_ = side_ == left_.get() ? right_.get() : nullptr;
        if (side_ == nullptr) CO_RETURN_IF_ERROR(co_await first_.finish());
        continue;
      }
      out->pin_input(batch_);
      for (size_t r = 0; r < batch_.rows(); ++r) {
        std::span<Datum> from = batch_.row(r);
        bool wanted = node_.set_all, null = false;
        if (!node_.set_all) {
          hash_key(node_.types, from, &key_, &null);
          wanted = first_.add(key_, from);
        }
        if (wanted) std::move(from.begin(), from.end(), out->add().begin());
        if (first_.full()) CO_RETURN_IF_ERROR(co_await first_.relieve());
      }
    }
    if (side_ == nullptr) co_return co_await first_.next(out);
    co_return Status();
  }

 private:
  OperatorPtr left_, right_;
  SecondInput second_{context_, base_.outer};
  Operator* side_ = nullptr;  // null: both have ended
  RowBatch batch_;
  Bytes key_;
  FirstRows first_;
};

// INTERSECT and EXCEPT by counting each row on the right, then going over the left. Where the
// counts outgrow their share no keys are added to them: rows of others are brought together by key,
// the right's as the number -1, and what is wanted waits until all is decided.
class CountedSetOp : public OperatorOf<SetOperationNode> {
 public:
  CountedSetOp(const SetOperationNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        left_(make_operator(*node.children[0], context, outer)),
        right_(make_operator(*node.children[1], context, outer)) {}

  runtime::Task<Status> open() override {
    counts_.clear();
    held_.clear();
    keyed_.reset();
    found_.reset();
    number_ = 0;
    ended_ = false;
    CO_RETURN_IF_ERROR(co_await left_->open());
    CO_RETURN_IF_ERROR(co_await right_->open());
    const std::vector<Datum> nothing(node_.width);
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await right_->next(&batch));
      if (batch.rows() == 0) co_return Status();
      for (size_t r = 0; r < batch.rows(); ++r) {
        make_key(batch.row(r));
        if (auto it = counts_.find(key_); it != counts_.end())
          ++it->second;
        else if (keyed_ == nullptr)
          remember(1);
        else
          keyed_->add(key_, -1, nothing);
        if (full()) CO_RETURN_IF_ERROR(co_await relieve());
      }
    }
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (out->rows() == 0 && !ended_) {
      CO_RETURN_IF_ERROR(co_await left_->next(&batch_));
      if (batch_.rows() == 0) {
        ended_ = true;
        if (keyed_ != nullptr) CO_RETURN_IF_ERROR(co_await decide_by_key());
        break;
      }
      out->pin_input(batch_);
      for (size_t r = 0; r < batch_.rows(); ++r) {
        std::span<Datum> from = batch_.row(r);
        const bool wanted = decide_now(from);
        if (wanted && found_ != nullptr)
          found_->add(number_, from);
        else if (wanted)
          std::move(from.begin(), from.end(), out->add().begin());
        ++number_;
        if (full()) CO_RETURN_IF_ERROR(co_await relieve());
      }
    }
    if (ended_ && found_ != nullptr) co_return co_await found_->next(out);
    co_return Status();
  }

 private:
  void make_key(std::span<const Datum> row) {
    bool null = false;
    hash_key(node_.types, row, &key_, &null);
  }
  void remember(int64_t count) {
    counts_.emplace(key_, count);
    held_.add(key_.size() + 56);
  }

  // Whether a row on the left is wanted, of whose key `count` are left on the right.
  bool decide(int64_t* count) const {
    const bool there = *count > 0;
    // ALL matches row by row; without it each row is given once.
    if (node_.set_operation == SetOperation::kIntersect) {
      *count = node_.set_all && there ? *count - 1 : 0;
      return there;
    }
    if (node_.set_all)
      *count -= there ? 1 : 0;
    else
      *count = 1;
    return !there;
  }
  // False also where that must wait.
  bool decide_now(std::span<const Datum> row) {
    make_key(row);
    if (auto it = counts_.find(key_); it != counts_.end()) return decide(&it->second);
    if (keyed_ != nullptr) {
      keyed_->add(key_, number_, row);
      return false;
    }
    int64_t count = 0;
    const bool wanted = decide(&count);
    if (count > 0) remember(count);
    return wanted;
  }

  bool full() const {
    return keyed_ == nullptr ? held_.exceeds(context_.hash_share)
                             : keyed_->full() || found_->full();
  }
  runtime::Task<Status> relieve() {
    if (keyed_ == nullptr) {
      if (context_.files == nullptr) co_return context_.memory.check();
      keyed_ = std::make_unique<KeyedRows>(context_, node_.width);
      found_ = std::make_unique<NumberedRows>(context_, node_.width);
    }
    if (keyed_->full()) CO_RETURN_IF_ERROR(co_await keyed_->relieve());
    if (found_->full()) CO_RETURN_IF_ERROR(co_await found_->relieve());
    co_return Status();
  }

  runtime::Task<Status> decide_by_key() {
    CO_RETURN_IF_ERROR(co_await keyed_->finish());
    int64_t count = 0;
    key_.clear();
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await keyed_->next(&batch));
      if (batch.rows() == 0) break;
      for (size_t r = 0; r < batch.rows(); ++r) {
        const std::span<const Datum> row = batch.row(r);
        if (row[KeyedRows::kKey].as_bytes() != key_) {
          key_ = row[KeyedRows::kKey].as_bytes();
          count = 0;
        }
        const int64_t number = row[KeyedRows::kNumber].as_int();
        if (number < 0)
          ++count;
        else if (decide(&count))
          found_->add(number, row.subspan(KeyedRows::kRow));
        if (found_->full()) CO_RETURN_IF_ERROR(co_await found_->relieve());
      }
      CO_RETURN_IF_ERROR(co_await breathe());
    }
    keyed_.reset();
    co_return co_await found_->finish();
  }

  OperatorPtr left_, right_;
  RowBatch batch_;
  Bytes key_;
  absl::flat_hash_map<Bytes, int64_t> counts_;
  int64_t number_ = 0;
  bool ended_ = false;
  std::unique_ptr<KeyedRows> keyed_;     // of keys that are not in `counts_`
  std::unique_ptr<NumberedRows> found_;  // where `keyed_` is: rows that are wanted
};

}  // namespace

OperatorPtr make_sort(const PlanNode& node, ExecContext& context, const Frame* outer) {
  switch (node.kind) {
    case NodeKind::kSort:
      return by_sorted_runs(
          node, node.as<SortNode>().presorted, context, outer, [&](OperatorPtr input) {
            return std::make_unique<Sort>(node.as<SortNode>(), context, outer, std::move(input));
          });
    case NodeKind::kDistinct:
      return make_as<Distinct>(node, context, outer);
    default:
      if (node.as<SetOperationNode>().set_operation == SetOperation::kUnion)
        return make_as<Union>(node, context, outer);
      return make_as<CountedSetOp>(node, context, outer);
  }
}

}  // namespace quorate::sql
