#include <absl/container/flat_hash_set.h>

#include "base/work_meter.h"
#include "sql/exec/operator.h"
#include "sql/exec/subquery_guard.h"
#include "sql/plan/nodes/compute.h"
#include "values/types/array.h"

namespace quorate::sql {

// ARRAY(SELECT array): one more dimension.
static Result<Datum> stack_arrays(Oid element, const std::vector<Datum>& parts) {
  Array out;
  out.element = element;
  for (const Datum& part : parts) {
    if (part.is_null())
      return invalid_argument("cannot accumulate null arrays", sqlstate::kNullValueNotAllowed);
    const Array a = Array::open(part);
    if (out.values.empty()) out.dimensions = a.dimensions;
    if (out.dimensions.empty())
      return invalid_argument("cannot accumulate empty arrays", sqlstate::kArraySubscriptError);
    if (a.dimensions != out.dimensions)
      return invalid_argument("cannot accumulate arrays of different dimensionality",
                              sqlstate::kArraySubscriptError);
    out.values.insert(out.values.end(), a.values.begin(), a.values.end());
  }
  if (std::ssize(out.dimensions) == kArrayDimensionsMax)
    return invalid_argument("number of array dimensions (7) exceeds the maximum allowed (6)",
                            sqlstate::kProgramLimitExceeded);
  if (!parts.empty())
    out.dimensions.insert(out.dimensions.begin(),
                          ArrayDimension{static_cast<int32_t>(parts.size()), 1});
  return out.to_datum();
}

runtime::Task<Result<Datum>> run_subplan(const SubPlan& plan, ExecContext& context,
                                         Operator& root) {
  CO_RETURN_IF_ERROR(context.cancel.status());
  CO_RETURN_IF_ERROR(co_await root.open());
  std::vector<Datum> values;
  for (RowBatch batch;;) {
    CO_RETURN_IF_ERROR(co_await root.next(&batch));
    if (batch.rows() == 0) break;
    if (plan.kind == SubqueryKind::kExists) co_return Datum::of_bool(true);
    for (size_t r = 0; r < batch.rows(); ++r) values.push_back(batch.row(r)[0].own());
    if (plan.kind == SubqueryKind::kScalar && values.size() > 1) {
      co_return Status(StatusCode::kInvalidArgument, sqlstate::kCardinalityViolation,
                       "more than one row returned by a subquery used as an expression");
    }
  }
  switch (plan.kind) {
    case SubqueryKind::kExists:
      co_return Datum::of_bool(false);
    case SubqueryKind::kArray:
      if (plan.plan->types[0].oid == plan.type.oid)
        co_return stack_arrays(element_type(plan.type.oid), values);
      co_return Array::of(element_type(plan.type.oid), std::move(values)).to_datum();
    case SubqueryKind::kScalar:
    case SubqueryKind::kIn:
      break;
  }
  co_return values.empty() ? Datum::null() : values[0];
}

namespace {

// Appends the value of each sub-query to each row.
class Apply : public OperatorOf<ApplyNode> {
 public:
  Apply(const ApplyNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer), input_(make_operator(*node.children[0], context, outer)) {
    row_frame_ = base_;
    for (const SubPlan& sub : node.subplans) {
      sides_.emplace_back().root = make_operator(*sub.plan, context, &row_frame_);
    }
  }

  runtime::Task<Status> open() override {
    // What does not depend on the outer row may depend on rows further out: it is read anew at each
    // start.
    for (Side& s : sides_) s.loaded = false;
    next_ = batch_.rows();
    return input_->open();
  }

  void want(uint64_t rows) override { input_->want(rows); }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (next_ >= batch_.rows()) {
      next_ = 0;
      CO_RETURN_IF_ERROR(co_await input_->next(&batch_));
    }
    out->pin_input(batch_);
    const size_t width = batch_.width();
    const uint64_t effects_before = effects();
    while (next_ < batch_.rows() && !out->full() && effects() == effects_before) {
      const size_t r = next_++;
      std::vector<Datum> values;
      if (tired(kRunCost * sides_.size())) CO_RETURN_IF_ERROR(co_await breathe());
      row_frame_ = frame(batch_.row(r));
      for (size_t i = 0; i < sides_.size(); ++i) {
        const SubPlan& sub = node_.subplans[i];
        CO_ASSIGN_OR_RETURN(const bool wanted, is_wanted(sub, frame(batch_.row(r))));
        if (!wanted) {
          values.emplace_back();
          continue;
        }
        Datum value;
        if (sub.kind == SubqueryKind::kIn) {
          auto in = co_await is_in(sub, sides_[i]);
          if (!in.ok()) co_return in.status();
          value = *in;
        } else {
          auto v = co_await run_subplan(sub, context_, *sides_[i].root);
          if (!v.ok()) co_return v.status();
          value = *v;
        }
        values.push_back(std::move(value));
      }
      std::span<Datum> row = out->add();
      std::span<Datum> from = batch_.row(r);
      std::move(from.begin(), from.end(), row.begin());
      std::move(values.begin(), values.end(), row.begin() + static_cast<std::ptrdiff_t>(width));
    }
    co_return Status();
  }

 private:
  // Starting a sub-query costs about as much as so many rows.
  static constexpr size_t kRunCost = 16;

  struct Side {
    OperatorPtr root;
    // kIn: what the sub-query gave.
    bool loaded = false, empty = true, has_null = false;
    absl::flat_hash_set<Bytes> keys;  // of rows without nulls
    std::unique_ptr<RowStore> rows;   // all, where there are several columns: some may be null
    size_t held = 0;
  };

  runtime::Task<Status> load(const SubPlan& sub, Side& side) {
    unaccount(std::exchange(side.held, 0));
    side.keys.clear();
    side.rows = sub.left.size() > 1 ? std::make_unique<RowStore>(sub.plan->width) : nullptr;
    side.empty = true;
    side.has_null = false;
    CO_RETURN_IF_ERROR(co_await side.root->open());
    Bytes key;
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await side.root->next(&batch));
      if (batch.rows() == 0) break;
      side.empty = false;
      for (size_t r = 0; r < batch.rows(); ++r) {
        bool null = false;
        size_t bytes = 0;
        hash_key(sub.plan->types, batch.row(r), &key, &null);
        side.has_null = side.has_null || null;
        if (!null && side.keys.insert(key).second) bytes += key.size() + 40;
        if (side.rows != nullptr) {
          side.rows->add(batch.row(r));
          bytes += side.rows->last_bytes();
        }
        side.held += bytes;
        CO_RETURN_IF_ERROR(account(bytes));
      }
      if (tired(batch.rows())) CO_RETURN_IF_ERROR(co_await breathe());
    }
    side.loaded = true;
    co_return Status();
  }

  // SQL's IN over rows: true when one is equal, unknown when one might be (a null is in the way),
  // else false.
  runtime::Task<Result<Datum>> is_in(const SubPlan& sub, Side& side) {
    if (sub.correlated || !side.loaded) CO_RETURN_IF_ERROR(co_await load(sub, side));
    std::vector<Datum> left(sub.left.size());
    for (size_t i = 0; i < left.size(); ++i) {
      if (!sub.left[i].eval(row_frame_, &left[i])) co_return row_frame_.error;
    }
    if (side.empty) co_return Datum::of_bool(sub.negated);
    Bytes key;
    bool null = false;
    hash_key(sub.plan->types, left, &key, &null);
    if (!null && side.keys.contains(key)) co_return Datum::of_bool(!sub.negated);
    bool unknown = null || side.has_null;
    if (unknown && side.rows != nullptr) unknown = may_equal(sub, *side.rows, left);
    co_return unknown ? Datum::null() : Datum::of_bool(sub.negated);
  }

  // Whether a row differs from `left` nowhere but for nulls.
  static bool may_equal(const SubPlan& sub, const RowStore& rows, std::span<const Datum> left) {
    for (size_t r = 0; r < rows.rows(); ++r) {
      count_work(kItemWork);
      bool differs = false;
      for (size_t i = 0; i < left.size() && !differs; ++i) {
        const Datum& d = rows.row(r)[i];
        differs = !d.is_null() && !left[i].is_null() && sub.compare[i](d, left[i]) != 0;
      }
      if (!differs) return true;
    }
    return false;
  }

  OperatorPtr input_;
  Frame row_frame_;
  std::vector<Side> sides_;
  RowBatch batch_;
  size_t next_ = 0;  // in batch_
};

}  // namespace

OperatorPtr make_apply(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<Apply>(node, context, outer);
}

}  // namespace quorate::sql
