// tablefunc: pivot tables, walks of trees, and normally distributed numbers.
#include <numbers>

#include "values/extensions/available.h"
#include "values/extensions/tablefunc/tables.h"

namespace quorate::sql {
namespace tablefunc {
namespace {

using Args = std::span<const Datum>;
using oid::kFloat8, oid::kInt4, oid::kText;

// By the Box-Muller transform.
class NormalNumbers final : public RowGenerator {
 public:
  NormalNumbers(SessionFunctions* session, Args a)
      : session_(session),
        left_(a[0].as_int()),
        mean_(a[1].as_double()),
        deviation_(a[2].as_double()) {}

  Result<bool> next(std::vector<Datum>* row) override {
    if (left_ == 0) return false;
    --left_;
    const double radius = std::sqrt(-2 * std::log(1 - session_->random_double()));
    const double angle = 2 * std::numbers::pi * session_->random_double();
    row->assign(1, Datum::of_double(mean_ + deviation_ * radius * std::cos(angle)));
    return true;
  }

 private:
  SessionFunctions* const session_;
  int64_t left_;
  const double mean_, deviation_;
};

Rows normal_rand(EvalContext& ctx, Args a) {
  if (a[0].as_int() < 0) return invalid_argument("number of rows cannot be negative");
  return Rows(std::make_unique<NormalNumbers>(ctx.session, a));
}

constexpr OutColumn kCrosstabColumns[] = {{"row_name", kText},
                                          {"category_1", kText},
                                          {"category_2", kText},
                                          {"category_3", kText},
                                          {"category_4", kText}};

// 0 columns: those that the caller declares.
template <size_t kColumns>
Rows crosstab(EvalContext& ctx, Args a) {
  return crosstab_by_position(ctx, a[0].as_bytes(), {kCrosstabColumns, kColumns});
}

template <bool kOrdered>
Rows connectby(EvalContext& ctx, Args a) {
  return walk_tree(ctx, a, kOrdered);
}

constexpr FunctionInfo over_query(Oid oid, std::string_view name, TypeList args, SetFn fn,
                                  size_t columns = 0) {
  return {.oid = oid,
          .name = name,
          .result = oid::kRecord,
          .args = args,
          .volatility = Volatility::kVolatile,
          .set_fn = fn,
          .wants_types = true,
          .columns = {kCrosstabColumns, columns},
          .runs_queries = true};
}

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    {15700, "normal_rand", kFloat8, {kInt4, kFloat8, kFloat8}, Volatility::kVolatile, true, nullptr, normal_rand},
    over_query(15701, "crosstab", {kText}, crosstab<0>),
    over_query(15702, "crosstab", {kText, kInt4}, crosstab<0>),
    over_query(15703, "crosstab", {kText, kText}, crosstab_by_category),
    over_query(15704, "crosstab2", {kText}, crosstab<3>, 3),
    over_query(15705, "crosstab3", {kText}, crosstab<4>, 4),
    over_query(15706, "crosstab4", {kText}, crosstab<5>, 5),
    over_query(15707, "connectby", {kText, kText, kText, kText, kInt4}, connectby<false>),
    over_query(15708, "connectby", {kText, kText, kText, kText, kInt4, kText}, connectby<false>),
    over_query(15709, "connectby", {kText, kText, kText, kText, kText, kInt4}, connectby<true>),
    over_query(15710, "connectby", {kText, kText, kText, kText, kText, kInt4, kText}, connectby<true>),
};

constexpr LibrarySymbol kSymbols[] = {
    {"crosstab", 15701}, {"crosstab", 15702}, {"crosstab_hash", 15703},
    {"connectby_text", 15707}, {"connectby_text", 15708},
    {"connectby_text_serial", 15709}, {"connectby_text_serial", 15710}};
// clang-format on

}  // namespace
}  // namespace tablefunc

ExtensionInfo tablefunc_extension() {
  return {.name = "tablefunc",
          .version = "1.0",
          .comment = "functions that manipulate whole tables, including crosstab",
          .first_oid = 15700,
          .last_oid = 15749,
          .functions = tablefunc::kFunctions,
          .symbols = tablefunc::kSymbols};
}

}  // namespace quorate::sql
