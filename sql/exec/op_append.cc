// Reads the partitions that pruning leaves: one after another, or merged in the order that all give.
#include <algorithm>

#include "base/mark.h"
#include "sql/exec/operator.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

class Append : public OperatorOf<AppendNode> {
 public:
  using OperatorOf::OperatorOf;

  runtime::Task<Status> open() override {
    for (const Input& input : inputs_) unaccount(input.bytes);
    inputs_.clear();
    heap_.clear();
    started_ = 0;
    drained_ = nullptr;
    const Frame f = frame({});
    for (uint32_t leaf : step_.filter.leaves(*step_.tree, &f)) {
      const auto child =
          std::ranges::lower_bound(step_.children, leaf, {}, &AppendStep::Child::leaf);
      if (child != step_.children.end() && child->leaf == leaf)
        inputs_.emplace_back().child = static_cast<size_t>(child - step_.children.begin());
    }
    merges_ = !node_.sort.empty() && inputs_.size() > 1;
    if (merges_ && bounds_give_order()) {
      MARK("sql: partitions are read in the order of their bounds");
      merges_ = false;
      if (node_.sort[0].descending) std::ranges::reverse(inputs_);
    }
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    return merges_ ? merge(out) : concatenate(out);
  }

 private:
  // Whether the first sort key is what the table is partitioned by, in ranges. Then a partition is
  // read only when the earlier ones have run out. A default partition may have rows of any range.
  bool bounds_give_order() const {
    const PartitionKey& key = *node_.table->partition_key;
    const PartitionColumn& by = key.columns[0];
    const uint32_t sorted = node_.columns[node_.sort[0].slot];
    const PartitionLeaf& last = step_.tree->leaves()[step_.children[inputs_.back().child].leaf];
    return key.strategy == PartitionStrategy::kRange && key.columns.size() == 1 &&
           step_.tree->levels().size() == 1 && by.collation == 0 && by.operator_class == 0 &&
           by.column == node_.table->columns[sorted].id && !last.table->bound.is_default;
  }

  struct Input {
    size_t child = 0;
    OperatorPtr scan;
    RowBatch rows;  // when merging
    size_t at = 0, bytes = 0;
  };

  runtime::Task<Status> read(Input* input, RowBatch* out) {
    if (!input->scan) {
      if (tired(RowBatch::kRows)) CO_RETURN_IF_ERROR(co_await breathe());
      input->scan = make_operator(*node_.children[input->child], context_, base_.outer);
      CO_RETURN_IF_ERROR(co_await input->scan->open());
    }
    CO_RETURN_IF_ERROR(co_await input->scan->next(&batch_));
    if (batch_.rows() == 0) input->scan.reset();
    co_return convert(step_.children[input->child], out);
  }

  Status convert(const AppendStep::Child& child, RowBatch* out) {
    const PartitionLeaf& leaf = step_.tree->leaves()[child.leaf];
    out->reset(node_.width);
    out->pin_input(batch_);
    std::vector<Datum> values(child.key_slots.size());
    Bytes key;
    for (size_t r = 0; r < batch_.rows(); ++r) {
      const std::span<Datum> from = batch_.row(r), to = out->add();
      if (step_.address_slot) {
        for (size_t i = 0; i < values.size(); ++i) values[i] = from[child.key_slots[i]];
        RETURN_IF_ERROR(leaf.codec->encode_prefix(0, values, &key));
        to[*step_.address_slot] = leaf.address(key);
      }
      for (size_t i = 0; i < to.size(); ++i)
        if (child.slots[i] != PartitionLeaf::kNone) to[i] = std::move(from[child.slots[i]]);
    }
    return {};
  }

  runtime::Task<Status> concatenate(RowBatch* out) {
    for (; started_ < inputs_.size(); ++started_) {
      CO_RETURN_IF_ERROR(co_await read(&inputs_[started_], out));
      if (out->rows() > 0) break;
    }
    co_return Status();
  }

  auto later() const {
    return [this](const Input* a, const Input* b) {
      const int order = compare_rows(node_.sort, a->rows.row(a->at), b->rows.row(b->at));
      return order != 0 ? order > 0 : a->child > b->child;
    };
  }

  runtime::Task<Status> refill(Input* input) {
    unaccount(std::exchange(input->bytes, 0));
    input->at = 0;
    CO_RETURN_IF_ERROR(co_await read(input, &input->rows));
    if (input->rows.rows() == 0) co_return Status();
    heap_.push_back(input);
    std::ranges::push_heap(heap_, later());
    for (size_t r = 0; r < input->rows.rows(); ++r)
      for (const Datum& d : input->rows.row(r))
        input->bytes += sizeof d + (d.holds_bytes() ? d.as_bytes().size() : 0);
    co_return account(input->bytes);
  }

  runtime::Task<Status> merge(RowBatch* out) {
    for (; started_ < inputs_.size(); ++started_)
      CO_RETURN_IF_ERROR(co_await refill(&inputs_[started_]));
    if (drained_ != nullptr) CO_RETURN_IF_ERROR(co_await refill(drained_));
    drained_ = nullptr;
    while (!heap_.empty() && !out->full() && drained_ == nullptr) {
      std::ranges::pop_heap(heap_, later());
      Input* const first = heap_.back();
      out->pin_input(first->rows);
      std::ranges::move(first->rows.row(first->at), out->add().begin());
      if (++first->at < first->rows.rows()) {
        std::ranges::push_heap(heap_, later());
      } else {
        drained_ = first;
        heap_.pop_back();
      }
    }
    co_return Status();
  }

  const AppendStep& step_ = *node_.append;
  std::vector<Input> inputs_;
  bool merges_ = false;
  size_t started_ = 0;
  std::vector<Input*> heap_;
  Input* drained_ = nullptr;  // is read again only if more rows are asked for
  RowBatch batch_;
};

}  // namespace

OperatorPtr make_append(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<Append>(node, context, outer);
}

}  // namespace quorate::sql
