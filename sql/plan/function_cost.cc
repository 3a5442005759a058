#include "sql/plan/function_cost.h"

#include "sql/analyze/routines.h"
#include "values/functions/extension.h"
#include "values/types/search/ts_vector.h"

namespace quorate::sql::cost {
namespace {

constexpr double kCallOfQuery = 100;
// A call's cost is multiplied by this for each of three reasons.
constexpr double kDearer = 4;

bool is_document(Oid type) {
  return type == oid::kJson || type == oid::kJsonb || type == oid::kXml || type == oid::kTsvector ||
         type == oid::kTsquery;
}

// There are thousands of built-in functions, so their costs follow from their declarations.
double of_call(const Expr& call) {
  const auto has_type = [&call](auto test) {
    return test(call.type.oid) || std::ranges::any_of(call.args, [&](const ExprPtr& arg) {
             return arg != nullptr && test(arg->type.oid);
           });
  };
  const auto has_no_fixed_size = [](Oid type) {
    const TypeInfo* const info = find_type(type);
    return info != nullptr && info->len < 0;
  };
  double cost = 1;
  if (call.op == nullptr && has_type(has_no_fixed_size)) cost *= kDearer;
  if (has_type(is_document)) cost *= kDearer;
  if (call.function->name.starts_with("regexp_") || extension_of(call.function->oid) != nullptr)
    cost *= kDearer;
  return cost;
}

}  // namespace

double of_expression(const Expr& e) {
  double sum = 0;
  walk(e, [&sum](const Expr& x) {
    if (x.subquery != nullptr)
      sum += kCallOfQuery;
    else if (x.kind == ExprKind::kCall && x.function != nullptr)
      sum += called_routine(x) != 0 ? kCallOfQuery : of_call(x);
  });
  return sum;
}

}  // namespace quorate::sql::cost
