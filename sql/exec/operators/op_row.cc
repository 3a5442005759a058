#include <absl/container/flat_hash_set.h>

#include "base/memory.h"
#include "sql/exec/late_calls.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/set_rows.h"
#include "sql/exec/row_group.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/sort.h"
#include "sql/plan/pushdown.h"
#include "values/types/record.h"

namespace quorate::sql {
namespace {

// How many rows an operator with these expressions computes at a time, if `wanted` are asked for.
// No sub-query or volatile function must run for a row beyond a LIMIT or a cursor's fetch.
uint64_t rows_to_compute(const std::vector<CompiledExpr>& exprs, uint64_t wanted) {
  const auto shows = [](const CompiledExpr& e) { return e.has_subquery() || e.calls_volatile(); };
  return std::ranges::any_of(exprs, shows) ? wanted : UINT64_MAX;
}

// An error in one row's data comes after the earlier rows of its batch, as it would if rows were
// computed one at a time. Other errors end the statement at once, as do those of expressions that
// wait, call routines or run sub-queries, which may have stopped halfway through a change.
class HeldError {
 public:
  // What next() returns after `failed` has given `error`. `out` has only whole rows.
  Status hold(Status error, const CompiledExpr& failed, const RowBatch& out) {
    if (out.rows() == 0 || failed.has_effects() || failed.has_subquery() ||
        !error.sqlstate().view().starts_with("22"))
      return error;
    error_ = std::move(error);
    return Status();
  }
  Status take() { return error_.ok() ? Status() : std::exchange(error_, Status()); }
  void forget() { error_ = Status(); }

 private:
  Status error_;
};

class Filter : public OperatorOf<FilterNode> {
 public:
  Filter(const FilterNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)) {}
  runtime::Task<Status> open() override {
    next_ = batch_.rows();
    held_.forget();
    return input_->open();
  }
  void send_partials_to(PartialSink* sink) override { input_->send_partials_to(sink); }
  void skip_beyond(const SortKey& key, const Datum& last) override {
    if (is_pushed_down()) input_->skip_beyond(key, last);
  }
  void keep_first(const SortKey& key, uint64_t rows) override {
    if (is_pushed_down()) input_->keep_first(key, rows);
  }
  void want(uint64_t rows) override {
    rows_max_ = rows_to_compute(node_.exprs, rows);
    input_->want(rows);
  }
  runtime::Task<Status> read_ahead() override {
    return read_up_to_late_calls(node_.children[0].get(), &input_, &context_, UINT64_MAX);
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    CO_RETURN_IF_ERROR(held_.take());
    const bool single = needs_single_rows(node_.exprs);
    while (out->rows() == 0) {
      if (next_ >= batch_.rows()) {
        next_ = 0;
        later_rows_.renew();
        CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
        if (batch_.rows() == 0) co_return Status();
      }
      out->pin_input(batch_);
      const Foresight::Scope foreseen = later_rows_.along(&next_, batch_.rows(), rows_max_);
      for (; next_ < batch_.rows(); ++next_) {
        const size_t r = next_;
        Frame f = frame(batch_.row(r));
        if (!node_.keys.empty()) {
          CO_ASSIGN_OR_RETURN(const bool listed, is_listed(f));
          if (!listed) continue;
        }
        const uint64_t effects_before = effects();
        bool all = true;
        for (const CompiledExpr& e : node_.exprs) {
          all = e.holds(f);
          if (!f.error.ok()) co_return held_.hold(f.error, e, *out);
          if (!all) break;
        }
        if (!all) continue;
        std::span<Datum> from = batch_.row(r), to = out->add();
        std::move(from.begin(), from.end(), to.begin());
        if (single || effects() != effects_before || out->rows() >= rows_max_) {
          ++next_;
          break;
        }
      }
    }
    co_return Status();
  }

 private:
  // Any other condition may fail, or have an effect, on a row that is left out.
  bool is_pushed_down() const {
    const auto* scan = node_.children[0]->get_if<TableScanNode>();
    return scan != nullptr && scan->pushdown && scan->pushdown->whole_filter == &node_;
  }

  // Whether the row's right_keys equal one of the node's keys (sql/plan/plan_system.cc).
  Result<bool> is_listed(Frame f) {
    std::vector<Datum> values(node_.key_types.size());
    Bytes key;
    bool null = false;
    const auto make_key = [&](const std::vector<CompiledExpr>& exprs) {
      for (size_t i = 0; i < values.size(); ++i)
        if (!exprs[i].eval(f, &values[i])) return false;
      hash_key(node_.key_types, values, &key, &null);
      return true;
    };
    if (listed_.empty()) {
      for (const std::vector<CompiledExpr>& exprs : node_.keys) {
        if (!make_key(exprs)) return f.error;
        listed_.insert(key);
      }
    }
    if (!make_key(node_.right_keys)) return f.error;
    return !null && listed_.contains(key);
  }

  OperatorPtr input_;
  HeldError held_;
  absl::flat_hash_set<Bytes> listed_;
  RowBatch batch_;
  size_t next_ = 0;  // in batch_
  uint64_t rows_max_ = UINT64_MAX;
  Foresight later_rows_{context_, [this](ExecContext* rehearsal, size_t r) {
                          RehearsedRow row(rehearsal, frame(batch_.row(r)));
                          row.test(node_.exprs);
                          return row.outcome();
                        }};
};

// A filter whose conditions are the same for all rows.
class OneTimeFilter : public OperatorOf<FilterNode> {
 public:
  OneTimeFilter(const FilterNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)) {}

  runtime::Task<Status> open() override {
    for (const CompiledExpr& e : node_.exprs) {
      Datum value;
      CO_RETURN_IF_ERROR(evaluate(e, frame({}), &value));
      holds_ = !value.is_null() && value.as_bool();
      if (!holds_) co_return Status();
    }
    co_return co_await input_->open();
  }
  void want(uint64_t rows) override { input_->want(rows); }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (!holds_) co_return Status();
    co_return co_await input_->next(out);
  }

 private:
  OperatorPtr input_;
  bool holds_ = false;
};

// Nothing if the node computes anything, which might fail on a row that is left out.
std::optional<SortKey> key_of_input(const ProjectNode& node, const SortKey& key) {
  SortKey below = key;
  for (uint32_t i = 0; i < node.exprs.size(); ++i) {
    const std::optional<uint32_t> slot = node.exprs[i].plain_slot();
    if (!slot) return std::nullopt;
    if (i == key.slot) below.slot = *slot;
  }
  return below;
}

bool is_above_locks(const PlanNode& node) {
  const PlanNode* below = &node;
  while (below->kind == NodeKind::kProject) below = below->children[0].get();
  return below->kind == NodeKind::kLockRows;
}

// Values of a batch's short strings stand in the input batch, which is replaced only with the
// output. After an error in a row's data, the output has the rows before that one.
class Project : public OperatorOf<ProjectNode> {
 public:
  Project(const ProjectNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)) {}
  runtime::Task<Status> open() override {
    rest_.reset();
    held_.forget();
    return input_->open();
  }
  void want(uint64_t rows) override {
    wanted_ = rows;
    rows_max_ = rows_to_compute(node_.exprs, rows);
    input_->want(rows);
  }
  void skip(uint64_t rows) override { input_->skip(rows); }
  runtime::Task<Status> read_ahead() override {
    if (!context_.calls_routines && is_above_locks(node_)) return input_->read_ahead();
    if (std::ranges::any_of(node_.exprs, &CompiledExpr::reads_snapshot)) return compute_reads();
    return read_up_to_late_calls(node_.children[0].get(), &input_, &context_, wanted_);
  }
  void skip_beyond(const SortKey& key, const Datum& last) override {
    if (const auto below = key_of_input(node_, key)) input_->skip_beyond(*below, last);
  }
  void keep_first(const SortKey& key, uint64_t rows) override {
    if (const auto below = key_of_input(node_, key)) input_->keep_first(*below, rows);
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    CO_RETURN_IF_ERROR(held_.take());
    // The output's views may look into counted values of the input row: the batch is kept with it.
    std::shared_ptr<RowBatch> batch = std::move(rest_);
    if (batch == nullptr) {
      next_ = 0;
      later_rows_.renew();
      batch = std::make_shared<RowBatch>();
      CO_RETURN_IF_ERROR(co_await input_->next(batch.get()));
    }
    if (batch->rows() > 0) out->pin(batch, batch->value_bytes() + batch->pinned_bytes());
    const bool single = needs_single_rows(node_.exprs);
    const uint64_t effects_before = effects();
    size_t bytes = 0;
    RowGroup group(context_.row_group,
                   single ? 1 : std::min<size_t>(batch->rows() - next_, rows_max_));
    input_rows_ = batch.get();
    const Foresight::Scope foreseen = later_rows_.along(&next_, batch->rows(), rows_max_);
    for (; next_ < batch->rows(); ++next_) {
      // A group that has drawn values has waited for nothing else.
      const bool had_effects = effects() != effects_before && group.values == nullptr;
      const bool enough = single || had_effects || out->rows() >= rows_max_;
      if (bytes > limits::kBatchBytesMax || (enough && out->rows() > 0)) {
        rest_ = std::move(batch);
        break;
      }
      std::span<Datum> row = out->add();
      Frame f = frame(batch->row(next_));
      for (size_t i = 0; i < node_.exprs.size(); ++i) {
        if (has_read_ && node_.exprs[i].reads_snapshot()) {
          row[i] = f.row[node_.children[0]->width + i];
        } else if (!node_.exprs[i].eval(f, &row[i])) {
          out->drop_last();
          co_return held_.hold(f.error, node_.exprs[i], *out);
        }
        bytes += row[i].heap_bytes();
      }
    }
    co_return Status();
  }

 private:
  // Keeps the rest of the input, and behind each row its columns that read the snapshot.
  runtime::Task<Status> compute_reads() {
    const size_t width = node_.children[0]->width;
    std::vector<Datum> row(width + node_.exprs.size());
    auto kept = std::make_unique<KeptInput>(context_, static_cast<uint32_t>(row.size()));
    std::shared_ptr<RowBatch> batch = std::move(rest_);
    if (batch == nullptr) batch = std::make_shared<RowBatch>();
    for (; kept->rows.rows() < wanted_; ++next_) {
      if (next_ >= batch->rows()) {
        next_ = 0;
        CO_RETURN_IF_ERROR(co_await breathe());
        CO_RETURN_IF_ERROR(co_await input_->next(batch.get()));
        if (batch->rows() == 0) break;
      }
      const std::span<const Datum> from = batch->row(next_);
      std::ranges::copy(from, row.begin());
      const Frame f = frame(from);
      for (size_t i = 0; i < node_.exprs.size(); ++i) {
        if (node_.exprs[i].reads_snapshot())
          CO_RETURN_IF_ERROR(evaluate(node_.exprs[i], f, &row[width + i]));
      }
      kept->rows.add(row);
      if (kept->rows.full()) CO_RETURN_IF_ERROR(co_await kept->rows.relieve());
    }
    input_ = std::move(kept);
    has_read_ = true;
    co_return Status();
  }

  OperatorPtr input_;
  bool has_read_ = false;  // by compute_reads()
  HeldError held_;
  std::shared_ptr<RowBatch> rest_;  // whose rows from next_ on did not fit into the last output
  size_t next_ = 0;
  uint64_t wanted_ = UINT64_MAX, rows_max_ = UINT64_MAX;
  const RowBatch* input_rows_ = nullptr;  // while they are computed
  Foresight later_rows_{context_, [this](ExecContext* rehearsal, size_t r) {
                          RehearsedRow row(rehearsal, frame(input_rows_->row(r)));
                          for (const CompiledExpr& e : node_.exprs)
                            if (!has_read_ || !e.reads_snapshot()) row.compute(e);
                          return row.outcome();
                        }};
};

// Set-returning functions in the select list run side by side; the shorter ones give nulls at their
// end.
class ProjectSet : public OperatorOf<ProjectSetNode> {
 public:
  ProjectSet(const ProjectSetNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)) {}
  runtime::Task<Status> open() override {
    next_ = 0;
    batch_.reset(0);
    sets_.clear();
    held_.forget();
    return input_->open();
  }
  // One row of the input may give all that is wanted.
  void want(uint64_t rows) override { input_->want(rows == UINT64_MAX ? rows : 1); }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    CO_RETURN_IF_ERROR(held_.take());
    RowGroup group(context_.row_group, context_.calls_routines ? 1 : RowGroup::kUnknownRows);
    while (!out->full()) {
      if (sets_.empty()) {
        if (next_ >= batch_.rows()) {
          if (out->rows() > 0) break;
          RowGroup apart(context_.row_group, 1);  // the input may lock rows
          CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
          next_ = 0;
          if (batch_.rows() == 0) break;
        }
        CO_RETURN_IF_ERROR(start(batch_.row(next_++)));
      }
      CO_RETURN_IF_ERROR(advance_sets());
      if (sets_.empty()) continue;
      const Frame f = frame(row_);
      std::span<Datum> to = out->add();
      for (size_t c = 0; c < node_.exprs.size(); ++c) {
        if (!node_.exprs[c].eval(f, &to[c])) {
          out->drop_last();
          co_return held_.hold(f.error, node_.exprs[c], *out);
        }
        to[c] = to[c].own();
      }
    }
    if (out->full()) co_return co_await breathe();
    co_return Status();
  }

 private:
  // In a select list several columns are one record.
  static Datum value_of(const FunctionInfo& f, std::span<const Datum> values) {
    if (f.columns.size() < 2) return values[0].own();
    std::vector<Oid> types;
    std::vector<std::string> names;
    for (const OutColumn& c : f.columns) {
      types.push_back(c.type);
      names.emplace_back(c.name);
    }
    return make_record(types, values, names);
  }

  struct Set {
    std::vector<Datum> args;        // which the rows may look into
    std::unique_ptr<SetRows> rows;  // null: it has ended
  };

  Status start(std::span<const Datum> from) {
    row_.resize(from.size() + node_.calls.size());
    for (size_t i = 0; i < from.size(); ++i) row_[i] = from[i].own();
    for (const SetCall& call : node_.calls) {
      Set& set = sets_.emplace_back();
      set.args.resize(call.args.size());
      Frame f = frame(row_);
      bool null = false;
      for (size_t i = 0; i < set.args.size(); ++i) {
        if (!call.args[i].eval(f, &set.args[i])) return f.error;
        null |= set.args[i].is_null();
      }
      if (null && call.function->strict) continue;
      context_.eval->arg_types = call.arg_types;
      context_.eval->result_type = call.result;
      context_.eval->result_fields = nullptr;
      context_.eval->collation = call.collation;
      ASSIGN_OR_RETURN(set.rows,
                       SetRows::start(*call.function, set.args, *context_.eval, context_.memory));
    }
    return Status();
  }

  // The next of each set; none where all have ended.
  Status advance_sets() {
    bool any = false;
    std::vector<Datum> values;
    for (size_t s = 0; s < sets_.size(); ++s) {
      bool more = false;
      if (sets_[s].rows != nullptr) {
        ASSIGN_OR_RETURN(more, sets_[s].rows->next(&values));
      }
      if (!more) sets_[s].rows.reset();
      row_[node_.calls[s].slot] = more ? value_of(*node_.calls[s].function, values) : Datum::null();
      any |= more;
    }
    if (!any) sets_.clear();
    return Status();
  }

  OperatorPtr input_;
  HeldError held_;
  RowBatch batch_;
  size_t next_ = 0;  // in batch_
  std::vector<Datum> row_;
  std::vector<Set> sets_;  // of the present row; empty: there is none
};

class Limit : public OperatorOf<LimitNode> {
 public:
  Limit(const LimitNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)) {}

  runtime::Task<Status> open() override {
    left_ = UINT64_MAX;
    skip_ = 0;
    last_.clear();
    CO_RETURN_IF_ERROR(
        bound(node_.limit, "LIMIT", sqlstate::kInvalidRowCountInLimitClause, &left_));
    CO_RETURN_IF_ERROR(
        bound(node_.offset, "OFFSET", sqlstate::kInvalidRowCountInResultOffsetClause, &skip_));
    if (left_ == 0) co_return Status();  // opening a sort or a join would already evaluate rows
    CO_RETURN_IF_ERROR(co_await input_->open());
    if (node_.scan_skips && !context_.skips_damaged_rows) input_->skip(std::exchange(skip_, 0));
    co_return Status();
  }
  void want(uint64_t rows) override { wanted_ = rows; }
  runtime::Task<Status> read_ahead() override {
    if (left_ == 0) co_return Status();
    const uint64_t rows = std::min(left_, wanted_);
    co_return co_await read_up_to_late_calls(node_.children[0].get(), &input_, &context_,
                                             rows + std::min(skip_, UINT64_MAX - rows));
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (wants_more() && out->rows() == 0) {
      // WITH TIES must see one row more.
      const uint64_t rows = std::max<uint64_t>(1, std::min(left_, wanted_));
      input_->want(rows + std::min(skip_, UINT64_MAX - rows));
      CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
      if (batch_.rows() == 0) co_return Status();
      out->pin_input(batch_);
      for (size_t r = 0; r < batch_.rows() && wants_more(); ++r) {
        if (skip_ > 0) {
          --skip_;
          continue;
        }
        if (!take(batch_.row(r))) break;
        std::span<Datum> from = batch_.row(r), to = out->add();
        std::move(from.begin(), from.end(), to.begin());
      }
    }
    co_return Status();
  }

 private:
  bool wants_more() const { return left_ > 0 || !last_.empty(); }
  bool take(std::span<const Datum> row) {
    if (left_ == 0) {
      if (compare_rows(node_.sort, last_, row) != 0) last_.clear();
      return !last_.empty();
    }
    if (--left_ == 0 && !node_.sort.empty())
      for (const Datum& d : row) last_.push_back(d.own());
    return true;
  }
  Status bound(const CompiledExpr& e, const char* name, SqlState state, uint64_t* value) {
    if (!e.valid()) return Status();
    Datum v;
    RETURN_IF_ERROR(evaluate(e, frame({}), &v));
    if (v.is_null()) return Status();
    if (v.as_int() < 0) return invalid_argument(std::string(name) + " must not be negative", state);
    *value = static_cast<uint64_t>(v.as_int());
    return Status();
  }
  OperatorPtr input_;
  RowBatch batch_;
  uint64_t left_ = 0, skip_ = 0, wanted_ = UINT64_MAX;
  std::vector<Datum> last_;  // WITH TIES: the last row of the count, while equal ones may follow
};

}  // namespace

OperatorPtr make_row_operator(const PlanNode& node, ExecContext& context, const Frame* outer) {
  switch (node.kind) {
    case NodeKind::kFilter:
      if (node.as<FilterNode>().once) return make_as<OneTimeFilter>(node, context, outer);
      return make_as<Filter>(node, context, outer);
    case NodeKind::kProject:
      return make_as<Project>(node, context, outer);
    case NodeKind::kProjectSet:
      return make_as<ProjectSet>(node, context, outer);
    default:
      return make_as<Limit>(node, context, outer);
  }
}

}  // namespace quorate::sql
