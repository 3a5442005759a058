#include "fmt/format.h"
#include "runtime/sync.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/set_rows.h"
#include "sql/exec/row_group.h"
#include "sql/plan/nodes/compute.h"
#include "values/types/record.h"

namespace quorate::sql {
namespace {

// One row of expressions, or none where the condition does not hold.
class ResultRow : public OperatorOf<ResultNode> {
 public:
  using OperatorOf::OperatorOf;
  runtime::Task<Status> open() override {
    done_ = false;
    co_return Status();
  }
  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (done_) co_return Status();
    done_ = true;
    out->add();
    co_return Status();
  }

 private:
  bool done_ = false;
};

class ValuesRows : public OperatorOf<ValuesNode> {
 public:
  using OperatorOf::OperatorOf;
  runtime::Task<Status> open() override {
    position_ = 0;
    co_return Status();
  }
  void want(uint64_t rows) override { wanted_ = rows; }
  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    const size_t rows = std::min(node_.value_rows.size() - position_, RowBatch::kRows);
    RowGroup group(context_.row_group, context_.calls_routines ? 1 : rows);
    for (; position_ < node_.value_rows.size() && !out->full(); ++position_) {
      const auto& exprs = node_.value_rows[position_];
      if (out->rows() > 0 && needs_single_rows(exprs)) break;
      if (out->rows() >= wanted_ && std::ranges::any_of(exprs, &CompiledExpr::has_subquery)) break;
      std::span<Datum> row = out->add();
      for (size_t i = 0; i < exprs.size(); ++i) {
        CO_RETURN_IF_ERROR(evaluate(exprs[i], frame({}), &row[i]));
      }
    }
    co_return Status();
  }

 private:
  size_t position_ = 0;
  uint64_t wanted_ = UINT64_MAX;
};

class FunctionRows : public OperatorOf<FunctionScanNode> {
 public:
  using OperatorOf::OperatorOf;
  runtime::Task<Status> open() override {
    generator_.reset();
    ordinal_ = 0;
    done_ = false;
    if (node_.calls.empty()) co_return Status();
    const SetCall& call = node_.calls[0];
    args_.assign(call.args.size(), Datum());
    bool null = false;
    for (size_t i = 0; i < args_.size(); ++i) {
      CO_RETURN_IF_ERROR(evaluate(call.args[i], frame({}), &args_[i]));
      null |= args_[i].is_null();
    }
    if (null && call.function->strict) {
      done_ = true;
      co_return Status();
    }
    context_.eval->arg_types = call.arg_types;
    context_.eval->result_type = call.result;
    context_.eval->result_fields = node_.fields.get();
    context_.eval->collation = call.collation;
    auto made = SetRows::start(*call.function, args_, *context_.eval, context_.memory);
    if (!made.ok()) co_return made.status();
    generator_ = std::move(*made);
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    const uint32_t ordinal_slot = node_.width - 1;
    if (generator_ == nullptr) {
      // A function that gives one value stands in FROM.
      if (done_ || node_.exprs.empty()) co_return Status();
      done_ = true;
      std::span<Datum> row = out->add();
      Datum value;
      CO_RETURN_IF_ERROR(evaluate(node_.exprs[0], frame({}), &value));
      if (node_.fields)
        CO_RETURN_IF_ERROR(spread(value, row));
      else
        row[0] = std::move(value);
      if (node_.with_ordinality) row[ordinal_slot] = Datum::of_int(1);
      co_return Status();
    }
    CO_RETURN_IF_ERROR(co_await breathe());
    std::vector<Datum> values;
    while (!done_ && !out->full()) {
      auto more = generator_->next(&values);
      if (!more.ok()) co_return more.status();
      if (!*more) {
        done_ = true;
        break;
      }
      std::span<Datum> row = out->add();
      if (node_.fields)
        CO_RETURN_IF_ERROR(spread(values[0], row));
      else
        for (size_t i = 0; i < values.size() && i < row.size(); ++i) row[i] = values[i].own();
      if (node_.with_ordinality) row[ordinal_slot] = Datum::of_int(++ordinal_);
    }
    co_return Status();
  }

 private:
  // Makes columns of a record's fields.
  static bool is_read_as(Oid given, Oid wanted) {
    if (given == wanted) return true;
    const auto cast = find_cast(given, wanted, CastContext::kImplicit);
    return cast && cast->binary();
  }
  Status spread(const Datum& record, std::span<Datum> row) const {
    std::ranges::fill(row, Datum::null());
    if (record.is_null()) return {};
    const TypeScope scope(context_.eval->io);
    const auto mismatch = [](const std::string& detail) {
      return invalid_argument("function return row and query-specified return row do not match",
                              sqlstate::kDatatypeMismatch)
          .with_detail(detail);
    };
    const RowFields& wanted = *node_.fields;
    const std::vector<RecordField> given = open_record(record);
    const Type type = node_.calls.empty() ? node_.exprs[0].type() : node_.calls[0].result;
    if (type.oid == oid::kRecord && given.size() != wanted.size())
      return mismatch(fmt::format("Returned row contains {} attribute{}, but query expects {}.",
                                  given.size(), given.size() == 1 ? "" : "s", wanted.size()));
    for (size_t i = 0; i < std::min(given.size(), wanted.size()); ++i) {
      if (!is_read_as(given[i].type, wanted[i].type.oid))
        return mismatch(
            fmt::format("Returned type {} at ordinal position {}, but query expects {}.",
                        format_type(given[i].type), i + 1, format_type(wanted[i].type.oid)));
      row[i] = given[i].value.own();
    }
    return {};
  }

  std::unique_ptr<SetRows> generator_;
  std::vector<Datum> args_;
  int64_t ordinal_ = 0;
  bool done_ = false;
};

// ROWS FROM: a row of each function, and nulls for those that have ended.
class ZippedFunctionRows : public OperatorOf<FunctionScanNode> {
 public:
  ZippedFunctionRows(const FunctionScanNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer) {
    for (const PlanPtr& child : node.children)
      parts_.emplace_back().rows = make_operator(*child, context, outer);
  }
  runtime::Task<Status> open() override {
    ordinal_ = 0;
    for (Part& part : parts_) {
      part.next = part.batch.rows();
      part.ended = false;
      CO_RETURN_IF_ERROR(co_await part.rows->open());
    }
    co_return Status();
  }
  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (!out->full()) {
      for (Part& part : parts_) {
        if (part.ended || part.next < part.batch.rows()) continue;
        part.next = 0;
        CO_RETURN_IF_ERROR(co_await part.rows->next(&part.batch));
        part.ended = part.batch.rows() == 0;
      }
      if (std::ranges::all_of(parts_, &Part::ended)) break;
      zip(out->add());
    }
    co_return Status();
  }

 private:
  struct Part {
    OperatorPtr rows;
    RowBatch batch;
    size_t next = 0;  // in the batch
    bool ended = false;
  };

  void zip(std::span<Datum> row) {
    size_t slot = 0;
    for (Part& part : parts_) {
      if (!part.ended) {
        const std::span<Datum> from = part.batch.row(part.next++);
        for (size_t i = 0; i < from.size(); ++i) row[slot + i] = from[i].own();
      }
      slot += part.batch.width();
    }
    if (node_.with_ordinality) row[slot] = Datum::of_int(++ordinal_);
  }

  std::vector<Part> parts_;
  int64_t ordinal_ = 0;
};

}  // namespace

OperatorPtr make_rows_source(const PlanNode& node, ExecContext& context, const Frame* outer) {
  switch (node.kind) {
    case NodeKind::kResult:
      return make_as<ResultRow>(node, context, outer);
    case NodeKind::kValues:
      return make_as<ValuesRows>(node, context, outer);
    case NodeKind::kFunctionScan:
      if (!node.children.empty()) return make_as<ZippedFunctionRows>(node, context, outer);
      return make_as<FunctionRows>(node, context, outer);
    default:
      return make_system_scan(node, context, outer);
  }
}

}  // namespace quorate::sql
