// GROUP BY and aggregates, by hash.
//
// A table that outgrows its share takes no more groups. Rows of others are brought together by key
// (keyed_rows.h) and aggregated after it, a few groups at a time; what states would go on gathering
// (string_agg, DISTINCT) waits on disk until its group is given out. The groups come in the order in
// which they were met all the same.
#include "base/mark.h"
#include "base/work_meter.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/group_states.h"
#include "sql/exec/operators/key_numbers.h"
#include "sql/exec/operators/pushdown.h"
#include "sql/exec/operators/sorted_runs.h"
#include "sql/exec/spill/keyed_rows.h"
#include "sql/plan/nodes/aggregate.h"

namespace quorate::sql {
namespace {

// As in PostgreSQL, where DISTINCT sorts: the sum of floats, a list.
bool order_decides(const AggregateStep& step) {
  return step.info->order_matters ||
         std::any_of(step.arg_types.begin(), step.arg_types.end(),
                     [](const Type& t) { return t.oid == oid::kFloat4 || t.oid == oid::kFloat8; });
}

// Arguments that one aggregate takes only when a group is given out: by group, then in the order
// that the aggregate wants, or as they came. A row is the group's position, what ORDER BY says, and
// the arguments.
class LateArguments {
 public:
  LateArguments(ExecContext& context, const AggregateStep& step)
      : step_(step),
        keys_(keys_of(step)),
        row_(1 + step.order_by.size() + step.args.size()),
        sorter_(context, keys_, static_cast<uint32_t>(row_.size()), context.sort_share) {}

  void add(size_t group, std::span<const Datum> order, std::span<const Datum> args) {
    row_[0] = Datum::of_int(static_cast<int64_t>(group));
    std::copy(args.begin(), args.end(), std::copy(order.begin(), order.end(), row_.begin() + 1));
    sorter_.add(row_);
  }
  RowSorter& sorter() { return sorter_; }

  // The next of the group's arguments; empty after the last one. With DISTINCT each once.
  runtime::Task<Status> next(size_t group, std::span<const Datum>* args) {
    *args = {};
    for (;; ++at_) {
      if (at_ == batch_.rows()) {
        batch_.reset(static_cast<uint32_t>(row_.size()));
        at_ = 0;
        CO_RETURN_IF_ERROR(co_await sorter_.next(&batch_));
        if (batch_.rows() == 0) co_return Status();
      }
      const std::span<const Datum> row = batch_.row(at_);
      if (row[0].as_int() != static_cast<int64_t>(group)) co_return Status();
      const std::span<const Datum> found = row.subspan(1 + step_.order_by.size());
      if (step_.distinct && !is_new(group, found)) continue;
      *args = found;
      ++at_;
      co_return Status();
    }
  }

 private:
  static std::vector<SortKey> keys_of(const AggregateStep& step) {
    std::vector<SortKey> keys{{.slot = 0, .type = {oid::kInt8, -1}}};
    for (SortKey key : step.order_keys) {
      ++key.slot;
      keys.push_back(key);
    }
    for (uint32_t i = 0; step.distinct && i < step.args.size(); ++i) {
      keys.push_back({.slot = static_cast<uint32_t>(1 + step.order_by.size()) + i,
                      .type = step.arg_types[i],
                      .order = step.arg_types[i].order});
    }
    return keys;
  }
  bool is_new(size_t group, std::span<const Datum> args) {
    bool null = false;
    hash_key(step_.arg_types, args, &key_, &null);
    if (last_group_ == group && key_ == last_) return false;
    last_group_ = group;
    last_.swap(key_);
    return true;
  }

  const AggregateStep& step_;
  const std::vector<SortKey> keys_;
  std::vector<Datum> row_;
  RowSorter sorter_;
  RowBatch batch_;
  size_t at_ = 0;
  Bytes key_, last_;
  std::optional<size_t> last_group_;
};

class Aggregate : public OperatorOf<AggregateNode>, PartialSink {
 public:
  Aggregate(const AggregateNode& node, ExecContext& context, const Frame* outer, OperatorPtr input)
      : OperatorOf(node, context, outer), input_(std::move(input)) {
    if (node.pushdown) input_->send_partials_to(this);
  }

  runtime::Task<Status> open() override {
    drop_groups();
    late_groups_.reset();
    results_.reset();
    number_ = 0;
    CO_RETURN_IF_ERROR(co_await input_->open());
    if (node_.groups.empty()) add_group({}, 0);
    add_grand_totals();
    size_t batches = 0;
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await input_->next(&batch));
      if (batch.rows() == 0) break;
      if (++batches % 16 == 0) CO_RETURN_IF_ERROR(co_await breathe());
      if (integer_slot_) find_groups(batch);
      Frame f = frame({});
      size_t r = 0;
      Foresight later_rows(context_, [this, &batch](ExecContext* rehearsal, size_t row) {
        return rehearse_row(rehearsal, batch.row(row));
      });
      const Foresight::Scope foreseen = later_rows.along(&r, batch.rows());
      for (; r < batch.rows(); ++r) {
        f.row = batch.row(r);
        const uint32_t known = known_group(r);
        if (known == KeyNumbers::kNone) CO_RETURN_IF_ERROR(group_values(f));
        CO_RETURN_IF_ERROR(take(f, known));
        if (is_crowded()) CO_RETURN_IF_ERROR(co_await relieve());
      }
    }
    co_return co_await sort_late();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    for (; position_ < groups_.size() && !out->full(); ++position_) {
      if (has_late_) CO_RETURN_IF_ERROR(co_await feed_late(position_));
      CO_RETURN_IF_ERROR(finish(position_, out->add()));
    }
    if (out->rows() > 0) co_return Status();
    if (late_groups_ != nullptr) CO_RETURN_IF_ERROR(co_await aggregate_late_groups());
    if (results_ != nullptr) co_return co_await results_->next(out);
    co_return Status();
  }

 private:
  runtime::Task<Status> rehearse_row(ExecContext* rehearsal, std::span<const Datum> values) const {
    RehearsedRow row(rehearsal, frame(values));
    for (const CompiledExpr& e : node_.groups) row.compute(e);
    for (const AggregateStep& step : node_.aggregates) {
      row.compute(step.filter);
      for (const CompiledExpr& e : step.args) row.compute(e);
    }
    return row.outcome();
  }

  void set_types(const AggregateStep& step) {
    context_.eval->collation = step.collation;
    if (!step.info->wants_types) return;
    context_.eval->arg_types = step.arg_types;
    context_.eval->result_type = step.result;
  }

  void add_group(std::span<const Datum> values, int64_t number) {
    keys_.add(values);
    if (results_ != nullptr) first_rows_.push_back(number);
    groups_.add();
    held_.add(keys_.last_bytes() + sizeof number + groups_.group_bytes());
  }

  void find_groups(const RowBatch& batch) {
    if (context_.client != nullptr && context_.client->planted.has<"batch_groups_stale">() &&
        known_.size() > batch.rows())
      return;
    index_.find_all(batch, *integer_slot_, &known_);
    for (uint32_t group : known_)
      if (group != KeyNumbers::kNone) groups_.prefetch(group);
  }
  uint32_t known_group(size_t row) const {
    if (integer_slot_) return known_[row];
    return node_.groups.empty() ? 0 : KeyNumbers::kNone;
  }

  // An empty grouping set has its row even without input.
  void add_grand_totals() {
    for (uint32_t set = 0; set < node_.omitted_keys.size(); ++set) {
      if (node_.omitted_keys[set].size() + 1 < node_.groups.size()) continue;
      scratch_.assign(node_.groups.size(), Datum());
      scratch_.back() = Datum::of_int(set);
      bool null = false;
      hash_key(node_.group_types, scratch_, &key_, &null);
      index_.add(key_);
      add_group(scratch_, 0);
    }
  }
  size_t set_of(std::span<const Datum> keys) const {
    return node_.omitted_keys.empty() ? 0 : static_cast<size_t>(keys.back().as_int());
  }

  Status group_values(const Frame& f) {
    scratch_.resize(node_.groups.size());
    for (size_t i = 0; i < scratch_.size(); ++i) {
      if (!node_.groups[i].eval(f, &scratch_[i])) return f.error;
    }
    if (!node_.omitted_keys.empty())
      for (uint32_t key : node_.omitted_keys[set_of(scratch_)]) scratch_[key] = Datum::null();
    return Status();
  }

  // Adds a row whose group, or else whose group_values(), are known.
  Status take(const Frame& f, uint32_t group) {
    ++number_;
    if (group != KeyNumbers::kNone) return step_all(group, f);
    bool null = false;
    hash_key(node_.group_types, scratch_, &key_, &null);
    if (full_) {
      group = index_.find(key_);
      if (group != KeyNumbers::kNone) return step_all(group, f);
      // The keys' values go along, since a volatile one must not be computed again.
      const size_t width = scratch_.size() + node_.children[0]->width;
      if (late_groups_ == nullptr) late_groups_ = std::make_unique<KeyedRows>(context_, width);
      scratch_.insert(scratch_.end(), f.row.begin(), f.row.end());
      late_groups_->add(key_, number_, scratch_);
      late_is_full_ |= late_groups_->full();
      return Status();
    }
    return step_all(group_of_key(), f);
  }

  // Finds or adds the group that key_ and scratch_ describe.
  size_t group_of_key() {
    const auto [group, fresh] = index_.add(key_);
    if (fresh) {
      held_.add(KeyNumbers::bytes_of(key_));
      add_group(scratch_, number_);
    }
    return group;
  }

  bool takes_partials() const override { return !full_ && !is_crowded(); }
  Status add_partial(std::span<const Datum> group, std::span<const Value> values) override {
    scratch_.assign(group.begin(), group.end());
    bool null = false;
    hash_key(node_.group_types, scratch_, &key_, &null);
    const size_t at = group.empty() ? 0 : group_of_key();
    for (size_t a = 0; a < values.size(); ++a) {
      if (values[a].count == 0) continue;
      const AggregateStep& step = node_.aggregates[a];
      set_types(step);
      RETURN_IF_ERROR(step.info->ops.add_partial(*context_.eval, groups_.state(at, a),
                                                 values[a].count, values[a].result));
    }
    return Status();
  }

  Status step_all(size_t group, const Frame& f) {
    for (size_t a = 0; a < node_.aggregates.size(); ++a) RETURN_IF_ERROR(step_one(a, group, f));
    return Status();
  }

  Status step_one(size_t a, size_t group, const Frame& f) {
    const AggregateStep& step = node_.aggregates[a];
    if (step.filter.valid()) {
      Datum wanted;
      if (!step.filter.eval(f, &wanted)) return f.error;
      if (wanted.is_null() || !wanted.as_bool()) return Status();
    }
    args_.resize(step.args.size());
    bool null = false;
    for (size_t i = 0; i < args_.size(); ++i) {
      if (!step.args[i].eval(f, &args_[i])) return f.error;
      null |= args_[i].is_null();
    }
    if (null && step.info->skips_nulls) return Status();
    order_.resize(step.order_by.size());
    for (size_t i = 0; i < order_.size(); ++i) {
      if (!step.order_by[i].eval(f, &order_[i])) return f.error;
    }
    bool late = !step.order_by.empty() || (full_ && step.info->order_matters);
    if (step.distinct && !order_decides(step)) {
      GroupStates::Seen& seen = groups_.seen(group, a);
      Bytes key;
      hash_key(step.arg_types, args_, &key, &null);
      if (full_ ? seen.contains(key) : !seen.insert(key).second) return Status();
      late |= full_;
      if (!full_) held_.add(key.size() + 48);
    } else {
      late |= step.distinct;
    }
    if (!late) return step_state(step, groups_.state(group, a), args_);
    if (late_.empty()) late_.resize(node_.aggregates.size());
    if (late_[a] == nullptr) late_[a] = std::make_unique<LateArguments>(context_, step);
    has_late_ = true;
    late_[a]->add(group, order_, args_);
    late_is_full_ |= late_[a]->sorter().full();
    return Status();
  }

  Status step_state(const AggregateStep& step, void* state, std::span<const Datum> args) {
    set_types(step);
    const size_t before = step.info->ops.memory(state);
    count_work(kItemWork);
    RETURN_IF_ERROR(step.info->ops.step(*context_.eval, state, args));
    const size_t after = step.info->ops.memory(state);
    if (after <= before) return Status();
    held_.add(after - before);
    if (step.info->ordered_set && after > limits::kShareLeast) return context_.memory.check();
    // Nothing else makes room for a state: past twice the share it is refused where memory is short.
    return held_.bytes() / 2 > std::max(held_when_full_, limits::kShareLeast)
               ? context_.memory.check()
               : Status();
  }

  // --- beyond the share ---

  bool is_crowded() const {
    return late_is_full_ || (!full_ && held_.exceeds(context_.hash_share));
  }
  runtime::Task<Status> relieve() {
    if (!full_ && held_.exceeds(context_.hash_share)) {
      if (context_.files == nullptr) co_return context_.memory.check();
      MARK("sql: a table of groups is full");
      full_ = true;
      held_when_full_ = held_.bytes();
    }
    late_is_full_ = false;
    for (auto& late : late_) {
      if (late != nullptr && late->sorter().full())
        CO_RETURN_IF_ERROR(co_await late->sorter().relieve());
    }
    if (late_groups_ != nullptr && late_groups_->full())
      CO_RETURN_IF_ERROR(co_await late_groups_->relieve());
    co_return Status();
  }

  runtime::Task<Status> sort_late() {
    for (auto& late : late_) {
      if (late != nullptr) CO_RETURN_IF_ERROR(co_await late->sorter().finish());
    }
    co_return Status();
  }

  runtime::Task<Status> feed_late(size_t group) {
    for (size_t a = 0; a < late_.size(); ++a) {
      if (late_[a] == nullptr) continue;
      for (std::span<const Datum> args;;) {
        CO_RETURN_IF_ERROR(co_await late_[a]->next(group, &args));
        if (args.data() == nullptr) break;
        CO_RETURN_IF_ERROR(step_state(node_.aggregates[a], groups_.state(group, a), args));
      }
    }
    co_return Status();
  }

  // Gives a group's row; what it held goes.
  Status finish(size_t group, std::span<Datum> row) {
    std::ranges::copy(keys_.row(group), row.begin());
    for (size_t a = 0; a < node_.aggregates.size(); ++a) {
      const AggregateStep& step = node_.aggregates[a];
      set_types(step);
      auto value = step.info->ops.finish(*context_.eval, groups_.state(group, a));
      if (!value.ok()) return value.status();
      row[node_.groups.size() + a] = step.by_set.empty()
                                         ? std::move(*value).own()
                                         : Datum::of_int(step.by_set[set_of(keys_.row(group))]);
    }
    held_.remove(std::min(groups_.drop(group), held_.bytes()));
    return Status();
  }

  runtime::Task<Status> aggregate_late_groups() {
    const std::unique_ptr<KeyedRows> rows = std::move(late_groups_);
    CO_RETURN_IF_ERROR(co_await rows->finish());
    results_ = std::make_unique<NumberedRows>(context_, node_.width);
    drop_groups();
    Bytes key;
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await rows->next(&batch));
      if (batch.rows() == 0) break;
      CO_RETURN_IF_ERROR(co_await breathe());
      for (size_t r = 0; r < batch.rows(); ++r) {
        const std::span<const Datum> row = batch.row(r);
        const std::span<const Datum> keys = row.subspan(KeyedRows::kRow, node_.groups.size());
        Frame f = frame(row.subspan(KeyedRows::kRow + keys.size()));
        if (groups_.size() == 0 || row[KeyedRows::kKey].as_bytes() != key) {
          if (full_ || held_.exceeds(context_.hash_share))
            CO_RETURN_IF_ERROR(co_await store_groups());
          key = row[KeyedRows::kKey].as_bytes();
          scratch_.assign(keys.begin(), keys.end());
          add_group(scratch_, row[KeyedRows::kNumber].as_int());
        }
        CO_RETURN_IF_ERROR(step_all(groups_.size() - 1, f));
        if (is_crowded()) CO_RETURN_IF_ERROR(co_await relieve());
      }
    }
    CO_RETURN_IF_ERROR(co_await store_groups());
    co_return co_await results_->finish();
  }

  runtime::Task<Status> store_groups() {
    CO_RETURN_IF_ERROR(co_await sort_late());
    std::vector<Datum> row(node_.width);
    for (size_t g = 0; g < groups_.size(); ++g) {
      if (has_late_) CO_RETURN_IF_ERROR(co_await feed_late(g));
      CO_RETURN_IF_ERROR(finish(g, row));
      results_->add(first_rows_[g], row);
      if (results_->full()) CO_RETURN_IF_ERROR(co_await results_->relieve());
    }
    drop_groups();
    co_return Status();
  }

  void drop_groups() {
    keys_.clear();
    first_rows_.clear();
    groups_.clear();
    index_.clear();
    late_.clear();
    has_late_ = late_is_full_ = full_ = false;
    held_when_full_ = SIZE_MAX;
    position_ = 0;
    held_.clear();
  }

  OperatorPtr input_;
  GroupStates groups_{node_.aggregates};  // in the order in which they were met
  RowStore keys_{static_cast<uint32_t>(node_.groups.size())};
  std::vector<int64_t> first_rows_;  // their numbers, for results_
  KeyNumbers index_;
  const std::optional<uint32_t> integer_slot_ =
      KeyNumbers::integer_slot(node_.groups, node_.group_types);
  std::vector<uint32_t> known_;  // by that slot: the groups of the batch's rows
  std::vector<Datum> scratch_, args_, order_;
  Bytes key_;
  int64_t number_ = 0;  // of the input's row
  size_t position_ = 0;

  bool full_ = false;  // the table takes no more groups, nor sets and lists more values
  size_t held_when_full_ = SIZE_MAX;
  std::vector<std::unique_ptr<LateArguments>> late_;  // one an aggregate, where it has any
  bool has_late_ = false, late_is_full_ = false;
  std::unique_ptr<KeyedRows> late_groups_;  // rows of groups that are not in the table
  std::unique_ptr<NumberedRows> results_;   // what became of them
};

}  // namespace

OperatorPtr make_aggregate(const PlanNode& node, ExecContext& context, const Frame* outer) {
  const auto& groups = node.as<AggregateNode>();
  return by_sorted_runs(node, groups.presorted, context, outer, [&](OperatorPtr input) {
    return std::make_unique<Aggregate>(groups, context, outer, std::move(input));
  });
}

}  // namespace quorate::sql
