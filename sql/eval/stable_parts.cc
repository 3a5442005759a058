#include "sql/eval/stable_parts.h"

#include <algorithm>

#include "base/mark.h"
#include "base/work_meter.h"
#include "sql/eval/stable_values.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

using Node = CompiledExpr::Node;

void sort_set(CompareFn compare, std::vector<Datum>* set) {
  std::sort(set->begin(), set->end(), [compare](const Datum& a, const Datum& b) {
    count_work(kItemWork);
    return compare(a, b) < 0;
  });
}

// The set is not empty, or has a null.
bool look_in_set(const Node& n, const Frame& f, std::span<const Datum> set, bool has_null,
                 Datum* out) {
  Datum v;
  if (!run(*n.args[0], f, &v)) return false;
  *out = Datum::null();
  if (v.is_null()) return true;
  auto less = [&](const Datum& a, const Datum& b) { return n.set_compare(a, b) < 0; };
  if (std::binary_search(set.begin(), set.end(), v, less)) {
    *out = Datum::of_bool(!n.negated);
  } else if (!has_null) {
    *out = Datum::of_bool(n.negated);
  }
  return true;
}

bool eval_in_set(const Node& n, const Frame& f, Datum* out) {
  return look_in_set(n, f, n.set, n.set_has_null, out);
}

// A part that is the same for all rows.
bool eval_stable(const Node& n, const Frame& f, Datum* out) {
  StableValues* values = f.stable_values;
  if (values == nullptr || !values->is_worth_keeping()) return run(*n.args[0], f, out);
  const StableValues::Value* known = values->find(&n);
  if (known != nullptr && known->usable) {
    *out = known->value;
    return true;
  }
  if (!run(*n.args[0], f, out)) return false;
  MARK("sql: rule stable_values");
  if (known == nullptr) values->keep(&n, {out->own()});
  return true;
}

// The values of IN, or the elements of the array of ANY or ALL. A short list is not worth sorting.
StableValues::Value stable_set(const Node& n, const Frame& f) {
  constexpr size_t kSortedValuesMin = 5;
  Frame quiet = f;  // a row may never come to the value that fails
  StableValues::Value out{.usable = false};
  for (size_t i = 1; i < n.args.size(); ++i)
    if (!run(*n.args[i], quiet, &out.set.emplace_back())) return {.usable = false};
  if (n.kind != ExprKind::kInList && !out.set[0].is_null()) {
    const Datum array = std::move(out.set[0]);
    out.set = Array::open(array).values;
    for (Datum& element : out.set) element = element.own();
  }
  if (out.set.size() < kSortedValuesMin) return {.usable = false};
  for (Datum& value : out.set) value = std::move(value).own();
  out.set_has_null = std::erase_if(out.set, [](const Datum& v) { return v.is_null(); }) > 0;
  sort_set(n.set_compare, &out.set);
  out.usable = true;
  return out;
}

// IN, = ANY or <> ALL with a list that is the same for all rows.
bool eval_in_stable_set(const Node& n, const Frame& f, Datum* out) {
  StableValues* values = f.stable_values;
  if (values == nullptr || !values->is_worth_keeping()) return n.run_one_by_one(n, f, out);
  const StableValues::Value* known = values->find(&n);
  if (known == nullptr) known = values->keep(&n, stable_set(n, f));
  if (!known->usable) return n.run_one_by_one(n, f, out);
  MARK("sql: a list of values is searched as a set");
  // The tested value may add to the table, which moves `known` but not its elements.
  return look_in_set(n, f, known->set, known->set_has_null, out);
}

// Lets `x IN (...)`, `x = ANY (...)` or `x <> ALL (...)` search its values as a sorted set.
void search_as_set(Node& n, const Expr& e) {
  const bool listed = e.kind == ExprKind::kInList, all = e.kind == ExprKind::kAllOf;
  if ((!listed && !all && e.kind != ExprKind::kAnyOf) || n.run == eval_in_set || e.op == nullptr ||
      e.op->comparison != (all ? ComparisonKind::kNotEqual : ComparisonKind::kEqual))
    return;
  const auto compared_as = [](Oid t) {
    return t == oid::kInt2 || t == oid::kInt4 ? oid::kInt8 : t;
  };
  const Oid type = compared_as(e.args[0]->type.oid);
  for (size_t i = 1; i < n.args.size(); ++i) {
    const Oid given = e.args[i]->type.oid;
    if (!n.args[i]->stable || compared_as(listed ? given : element_type(given)) != type) return;
  }
  if (is_row_type(stored_as(type)) || element_type(stored_as(type)) != 0 ||
      compare_fn(type) == nullptr)
    return;
  n.set_compare = compare_fn(type);
  n.negated = listed ? e.negated : all;
  n.run_one_by_one = std::exchange(n.run, eval_in_stable_set);
}

}  // namespace

void keep_stable_parts(CompiledExpr::Node& n, const Expr& e) {
  search_as_set(n, e);
  for (auto& arg : n.args) {
    if (!arg->stable || arg->given) continue;
    auto kept = std::make_unique<CompiledExpr::Node>();
    kept->run = eval_stable;
    kept->type = arg->type;
    kept->args.push_back(std::move(arg));
    arg = std::move(kept);
  }
}

void sort_constant_list(CompiledExpr::Node& n, const Expr& e) {
  const Oid type = e.args[0]->type.oid;
  if (compare_fn(type) == nullptr || e.args.size() <= 4 ||
      equality_of_collation(e.input_collation) != nullptr ||
      std::ranges::any_of(e.args, [type](const ExprPtr& arg) { return arg->type.oid != type; }))
    return;
  for (const auto& arg : std::span(n.args).subspan(1)) {
    if (arg->value.is_null())
      n.set_has_null = true;
    else
      n.set.push_back(arg->value);
  }
  n.set_compare = compare_fn(type);
  sort_set(n.set_compare, &n.set);
  n.args.resize(1);
  n.run = eval_in_set;
}

}  // namespace quorate::sql
