// Reads the partitions that pruning leaves: one after another, or merged in the order that all give.
#include <algorithm>

#include "base/mark.h"
#include "sql/catalog/inheritance.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/pushdown.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/partition_tree.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// Whether the plan of a partition has no effect, and runs no sub-query.
bool only_reads(const PlanNode& node) {
  if (const auto* scan = node.get_if<ScanNode>())
    return scan->lock == range::LockMode::kNone && node.children.empty();
  const auto* filter = node.get_if<FilterNode>();
  const auto may_act = [](const CompiledExpr& e) { return e.has_effects() || e.has_subquery(); };
  return filter != nullptr && std::ranges::none_of(filter->exprs, may_act) &&
         only_reads(*node.children[0]);
}

class Append : public OperatorOf<AppendNode> {
 public:
  using OperatorOf::OperatorOf;

  runtime::Task<Status> open() override {
    for (const Input& input : inputs_) unaccount(input.bytes);
    inputs_.clear();
    first_rows_.reset();
    heap_.clear();
    started_ = 0;
    held_error_ = Status();
    drained_ = nullptr;
    later_inputs_.renew();
    const Frame f = frame({});
    if (context_.lock_partition && locked_.empty() && !is_family(*node_.table))
      locked_ = step_.filter.tables_at_start(*step_.tree, f);
    for (uint32_t leaf : step_.filter.leaves(*step_.tree, &f)) {
      // Pruning by more conditions may keep a leaf that fewer have shown to hold no match.
      if (!locked_.empty() &&
          !std::ranges::binary_search(locked_, step_.tree->leaves()[leaf].table->oid))
        continue;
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

  void send_partials_to(PartialSink* sink) override { sink_ = sink; }
  void keep_first(const SortKey& key, uint64_t rows) override { first_rows_ = {key, rows}; }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    return merges_ ? merge(out) : concatenate(out);
  }

  void want(uint64_t rows) override { wanted_ = rows; }

 private:
  static constexpr size_t kGatheredRows = RowBatch::kRows / 2;

  // Whether the first sort key is what the table is partitioned by, in ranges. Then a partition is
  // read only when the earlier ones have run out. A default partition may have rows of any range.
  bool bounds_give_order() const {
    const PartitionKey& key = *node_.table->partition_key;
    if (key.strategy == PartitionStrategy::kInheritance) return false;
    const PartitionColumn& by = key.columns[0];
    const uint32_t sorted = node_.columns[node_.sort[0].slot];
    const PartitionLeaf& last = step_.tree->leaves()[step_.children[inputs_.back().child].leaf];
    return key.strategy == PartitionStrategy::kRange && key.columns.size() == 1 &&
           step_.tree->levels().size() == 1 && by.operator_class == 0 &&
           collation_of_order(by.order) == node_.sort[0].order &&
           by.column == node_.table->columns[sorted].id && !last.table->bound.is_default;
  }

  struct Input {
    size_t child = 0;
    OperatorPtr scan;
    RowBatch rows;  // when merging
    size_t at = 0, bytes = 0;
  };

  runtime::Task<Status> open_child(size_t child, Operator* scan, PartialSink* sink) {
    if (sink != nullptr) scan->send_partials_to(sink);
    CO_RETURN_IF_ERROR(co_await scan->open());
    if (!first_rows_) co_return Status();
    SortKey key = first_rows_->first;
    key.slot = step_.children[child].slots[key.slot];
    if (key.slot != PartitionLeaf::kNone) scan->keep_first(key, first_rows_->second);
    co_return Status();
  }

  runtime::Task<Status> rehearse_child(ExecContext* rehearsal, size_t child) {
    IgnoredPartials partials;
    const OperatorPtr scan = make_operator(*node_.children[child], *rehearsal, base_.outer);
    CO_RETURN_IF_ERROR(
        co_await open_child(child, scan.get(), sink_ != nullptr ? &partials : nullptr));
    co_return co_await rehearse_rows(scan.get());
  }

  runtime::Task<Status> read(Input* input, RowBatch* out) {
    constexpr uint64_t kLikelyPartitions = 64;  // where the caller may stop early
    const auto number = static_cast<size_t>(input - inputs_.data());
    const Foresight::Scope foreseen = later_inputs_.after(
        number, number == started_ ? inputs_.size() : 0, merges_ ? UINT64_MAX : kLikelyPartitions);
    if (!input->scan) {
      if (tired(RowBatch::kRows)) CO_RETURN_IF_ERROR(co_await breathe());
      input->scan = make_operator(*node_.children[input->child], context_, base_.outer);
      CO_RETURN_IF_ERROR(co_await open_child(input->child, input->scan.get(), sink_));
    }
    CO_RETURN_IF_ERROR(co_await input->scan->next(&batch_));
    if (batch_.rows() == 0) input->scan.reset();
    co_return convert(step_.children[input->child], out);
  }

  Status convert(const AppendStep::Child& child, RowBatch* out) {
    const PartitionLeaf& leaf = step_.tree->leaves()[child.leaf];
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
    if (!held_error_.ok()) co_return std::exchange(held_error_, Status());
    while (started_ < inputs_.size() && (out->rows() == 0 || gathers(*out))) {
      const Status s = co_await read(&inputs_[started_], out);
      if (!s.ok() && (out->rows() == 0 || !s.sqlstate().view().starts_with("22"))) co_return s;
      held_error_ = s;
      if (!s.ok()) break;
      if (inputs_[started_].scan == nullptr) ++started_;
    }
    co_return Status();
  }

  // The few rows of many partitions leave in one batch, so that a join above needs one round trip for
  // all. An error in the data of a later one still comes after the rows before it.
  bool gathers(const RowBatch& out) const {
    return reads_remotely(context_) && out.rows() < std::min<uint64_t>(wanted_, kGatheredRows) &&
           out.pinned_bytes() < limits::kScanBytesMax &&
           only_reads(*node_.children[inputs_[started_].child]);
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
    input->rows.reset(node_.width);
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
  std::vector<Oid> locked_;  // empty: the statement holds all partitions
  std::vector<Input> inputs_;
  PartialSink* sink_ = nullptr;
  std::optional<std::pair<SortKey, uint64_t>> first_rows_;  // see keep_first()
  bool merges_ = false;
  size_t started_ = 0;
  std::vector<Input*> heap_;
  Input* drained_ = nullptr;  // is read again only if more rows are asked for
  RowBatch batch_;
  uint64_t wanted_ = UINT64_MAX;
  Status held_error_;
  Foresight later_inputs_{context_, [this](ExecContext* rehearsal, size_t input) {
                            return rehearse_child(rehearsal, inputs_[input].child);
                          }};
};

}  // namespace

OperatorPtr make_append(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<Append>(node, context, outer);
}

}  // namespace quorate::sql
