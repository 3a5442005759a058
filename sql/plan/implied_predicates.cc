#include "sql/plan/implied_predicates.h"

#include "sql/plan/conditions.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// `operand kind value` holds for one of the values.
struct ConstantTest {
  const Expr* operand = nullptr;
  ComparisonKind kind = ComparisonKind::kNone;
  Oid type = 0;  // of the values; int8 stands for all integers
  std::vector<Datum> values = {};
};

std::optional<ConstantTest> constant_test(const Expr& e) {
  const bool of_array =
      e.kind == ExprKind::kAnyOf && e.op != nullptr && e.op->comparison == ComparisonKind::kEqual;
  const bool listed = of_array || (e.kind == ExprKind::kInList && !e.negated);
  if ((!listed && !is_comparison(e)) || order_of_collation(e.input_collation) != nullptr)
    return std::nullopt;
  const size_t side = !listed && is_stable(*e.args[0]) ? 1 : 0;
  const auto ordered_as = [](Oid type) {
    return type == oid::kInt2 || type == oid::kInt4 ? oid::kInt8 : type;
  };
  ConstantTest out{e.args[side].get(), side == 0 ? e.op->comparison : commuted(e.op->comparison),
                   ordered_as(e.args[side]->type.oid)};
  if (compare_fn(out.type) == nullptr || is_row_type(out.type) || element_type(out.type) != 0)
    return std::nullopt;
  for (size_t i = 0; i < e.args.size(); ++i) {
    if (i == side) continue;
    const Oid type = e.args[i]->type.oid;
    std::optional<Datum> value = known_value(*e.args[i]);
    if (!value || value->is_null() || ordered_as(of_array ? element_type(type) : type) != out.type)
      return std::nullopt;
    if (!of_array) {
      out.values.push_back(std::move(*value));
      continue;
    }
    const Array array = Array::open(*value);
    for (const Datum& element : array.values)
      if (!element.is_null()) out.values.push_back(element.own());
  }
  return out;
}

// Whether `x given a` implies `x wanted b`, where `order` compares a with b. Only the order of x, a
// and b matters, so it suffices to try each place of x on a scale where a is 0 and b is -2, 0 or 2.
bool order_implies(ComparisonKind given, ComparisonKind wanted, int order) {
  const int b = order < 0 ? 2 : order > 0 ? -2 : 0;
  for (int x = -3; x <= 3; ++x)
    if (holds_for_order(given, x) && !holds_for_order(wanted, x - b)) return false;
  return true;
}

}  // namespace

bool follows_by_order(const ExprMatcher& matcher, const Expr& condition, const Expr& predicate) {
  const std::optional<ConstantTest> given = constant_test(condition);
  const std::optional<ConstantTest> wanted = given ? constant_test(predicate) : std::nullopt;
  if (!wanted || given->type != wanted->type || !matcher.same(*given->operand, *wanted->operand))
    return false;
  const CompareFn compare = compare_fn(given->type);
  return std::ranges::all_of(given->values, [&](const Datum& a) {
    return std::ranges::any_of(wanted->values, [&](const Datum& b) {
      return order_implies(given->kind, wanted->kind, compare(a, b));
    });
  });
}

}  // namespace quorate::sql
