// Decides the parts of WHERE and ON that are the same for all rows, and moves NOT inwards, so that
// what remains can use an index:
//
//   7 IS NULL OR id = 7                                id = 7
//   CASE WHEN 'a' = '' THEN true ELSE s = 'a' END      s = 'a'
//   id = coalesce(7, id)                               id = 7
//   a IN (5), (a = 5) = true                           a = 5
//   f <> true                                          f = false
//   5 IN (a, b)                                        5 = a OR 5 = b
//   NOT (a IS NULL OR a < 5)                           a IS NOT NULL AND a >= 5
//
// Values are not folded here, because the key of an expression index must match as it is written.
#include "base/stack.h"
#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rules/rewrites.h"
#include "sql/plan/rules/simplify.h"

namespace quorate::sql {
namespace {

ExprPtr truth_constant(bool value) { return make_const({oid::kBool, -1}, Datum::of_bool(value)); }

bool is_truth_constant(const Expr& e, bool value) {
  return is_constant(e) && !e.value.is_null() && e.value.as_bool() == value;
}

// Of `condition = true` or `= false`, that constant. Other boolean values could be keys of an index.
std::optional<bool> compared_truth(const Expr& e) {
  if (!is_equality(e) || e.args[1]->type.oid != oid::kBool || !is_constant(*e.args[1]) ||
      e.args[1]->value.is_null())
    return std::nullopt;
  const Expr& tested = *e.args[0];
  const bool is_condition = tested.kind == ExprKind::kAnd || tested.kind == ExprKind::kOr ||
                            tested.kind == ExprKind::kInList || tested.kind == ExprKind::kExists ||
                            tested.kind == ExprKind::kInSubquery ||
                            (is_comparison(tested) && is_stable(*tested.args[1]));
  return is_condition ? std::optional(e.args[1]->value.as_bool()) : std::nullopt;
}

// Puts the branch that is certain to be taken in the place of a CASE. False: there is none.
bool decide_case(ExprPtr& e) {
  if (e->kind != ExprKind::kCase) return false;
  size_t taken = 0;
  for (; taken + 1 < e->args.size(); taken += 2) {
    const std::optional<Datum> when = known_value(*e->args[taken]);
    if (!when) return false;
    if (when->is_null() || !when->as_bool()) continue;
    ++taken;
    break;
  }
  ExprPtr branch =
      taken < e->args.size() ? std::move(e->args[taken]) : make_const(e->type, Datum::null());
  copy_collation(*e, branch.get());
  e = std::move(branch);
  return true;
}

// One statement can serve several orders: ORDER BY CASE WHEN $1 = 'new' THEN created END DESC, ...
bool decide_sort_keys(Query& q) {
  bool changed = false;
  for (const SortItem& item : q.order_by) {
    Target& key = q.targets[item.target];
    while (key.hidden && !q.has_aggregates && !q.has_windows && !q.has_set_returning &&
           decide_case(key.expr))
      changed = true;
  }
  return changed;
}

// An index serves a list of values for one column. A list of columns needs an index for each.
bool is_better_as_equalities(const Expr& in) {
  constexpr size_t kListedColumnsMax = 32, kTestedNodesMax = 16;
  const Expr& tested = *in.args[0];
  const auto items = std::span(in.args).subspan(1);
  const auto fits = [&](const ExprPtr& item) { return hashes_alike(tested.type, item->type); };
  if (in.negated || in.op == nullptr || items.size() > kListedColumnsMax ||
      !std::ranges::all_of(items, fits))
    return false;
  const auto has_column = [](const ExprPtr& item) { return !relations_of(*item).empty(); };
  return items.size() == 1 || (std::ranges::any_of(items, has_column) && !has_subquery(in) &&
                               count_nodes(tested) <= kTestedNodesMax);
}

ExprPtr as_equalities(ExprPtr in) {
  in->kind = ExprKind::kCall;
  if (in->args.size() == 2) return in;
  const std::vector<ExprPtr> args = std::exchange(in->args, {});
  ExprPtr either = make_expr(ExprKind::kOr, oid::kBool);
  for (const ExprPtr& item : std::span(args).subspan(1)) {
    Expr& equality = *either->args.emplace_back(clone(*in));
    equality.args.push_back(clone(*args[0]));
    equality.args.push_back(clone(*item));
  }
  return either;
}

class ConditionFolder {
 public:
  // Returns a condition that is true exactly where `e` is true, or with `negated` where it is false.
  ExprPtr fold(ExprPtr e, bool negated) {
    check_stack();
    switch (e->kind) {
      case ExprKind::kAnd:
      case ExprKind::kOr:
        return fold_parts(std::move(e), negated);
      case ExprKind::kNot:
        return fold(std::move(e->args[0]), !negated);
      case ExprKind::kIsTrue:
        if (negated) break;
        changed = true;
        return fold(std::move(e->args[0]), false);
      case ExprKind::kCase:
        if (!decide_case(e)) break;
        changed = true;
        return fold(std::move(e), negated);
      case ExprKind::kCall:
        if (const std::optional<bool> wanted = compared_truth(*e)) {
          changed = true;
          return fold(std::move(e->args[0]), negated != !*wanted);
        }
        break;
      case ExprKind::kInList:
        if (!is_better_as_equalities(*e)) break;
        changed = true;
        return fold(as_equalities(std::move(e)), negated);
      default:
        break;
    }
    return fold_test(std::move(e), negated);
  }

  bool changed = false;

 private:
  ExprPtr fold_parts(ExprPtr e, bool negated) {
    changed |= negated;
    const bool any = (e->kind == ExprKind::kOr) != negated;
    e->kind = any ? ExprKind::kOr : ExprKind::kAnd;
    for (ExprPtr& arg : std::exchange(e->args, {})) {
      ExprPtr part = fold(std::move(arg), negated);
      changed |= is_constant(*part);
      if (is_truth_constant(*part, any)) return part;
      if (part->kind == e->kind)
        std::ranges::move(part->args, std::back_inserter(e->args));
      else if (!is_constant(*part))
        e->args.push_back(std::move(part));
    }
    if (e->args.empty()) return truth_constant(!any);
    return e->args.size() == 1 ? std::move(e->args[0]) : std::move(e);
  }

  void decide_coalesce(ExprPtr& e) {
    if (e->kind != ExprKind::kCoalesce) return;
    const std::optional<Datum> first = known_value(*e->args[0]);
    if (!first || first->is_null()) return;
    ExprPtr value = std::move(e->args[0]);
    e = std::move(value);
    changed = true;
  }

  // With a value that is not null, IS NOT DISTINCT FROM is true exactly where = is.
  void make_equality(Expr& e) {
    if (e.op == nullptr || is_row_type(e.args[0]->type.oid)) return;
    const auto is_value = [](const ExprPtr& arg) {
      const std::optional<Datum> value = known_value(*arg);
      return value && !value->is_null();
    };
    if (std::ranges::none_of(e.args, is_value)) return;
    e.kind = ExprKind::kCall;
    changed = true;
  }

  ExprPtr fold_test(ExprPtr e, bool negated) {
    if (const std::optional<Datum> value = known_value(*e)) {
      changed |= !is_constant(*e);
      return truth_constant(!value->is_null() && value->as_bool() != negated);
    }
    if (e->kind == (negated ? ExprKind::kDistinct : ExprKind::kNotDistinct)) {
      make_equality(*e);
      negated = negated && e->kind != ExprKind::kCall;
    }
    if (is_comparison(*e)) {
      for (ExprPtr& arg : e->args) {
        while (decide_case(arg)) changed = true;
        decide_coalesce(arg);
      }
    }
    const auto is_null = [](const ExprPtr& arg) {
      return is_constant(*arg) && arg->value.is_null();
    };
    if (e->kind == ExprKind::kCall && e->op != nullptr && e->function->strict &&
        std::ranges::any_of(e->args, is_null)) {
      changed = true;
      return truth_constant(false);
    }
    if (negated && !invert(*e)) return make_expr(ExprKind::kNot, oid::kBool, std::move(e));
    changed |= negated;
    compare_with_other_truth(*e);
    return e;
  }

  // A boolean that differs from one value equals the other.
  void compare_with_other_truth(Expr& e) {
    if (!is_comparison(e) || e.op->comparison != ComparisonKind::kNotEqual ||
        e.args[1]->type.oid != oid::kBool || !is_constant(*e.args[1]) || !invert(e))
      return;
    e.args[1] = truth_constant(!e.args[1]->value.as_bool());
    changed = true;
  }

  // Turns a test into its opposite, if there is one.
  static bool invert(Expr& e) {
    if (e.kind == ExprKind::kIsNull || e.kind == ExprKind::kIsNotNull) {
      // A row with some null fields is neither.
      if (is_row_type(stored_as(e.args[0]->type.oid))) return false;
      e.kind = e.kind == ExprKind::kIsNull ? ExprKind::kIsNotNull : ExprKind::kIsNull;
      return true;
    }
    const OperatorInfo* opposite = is_comparison(e) ? find_operator(e.op->negator) : nullptr;
    const FunctionInfo* function =
        opposite != nullptr ? find_function(opposite->function) : nullptr;
    if (function == nullptr) return false;
    e.op = opposite;
    e.function = function;
    return true;
  }
};

}  // namespace

bool fold_condition(ExprPtr& condition) {
  // Copies of a volatile call, as in BETWEEN, share one result only within one conjunct.
  if (is_volatile(condition)) return false;
  ConditionFolder folder;
  condition = folder.fold(std::move(condition), false);
  return folder.changed;
}

void fold_conditions(Query& q, const PlanContext&) {
  bool changed = decide_sort_keys(q);
  for_each_condition(q, [&changed](ExprPtr& condition) { changed |= fold_condition(condition); });
  MARK_IF(changed, "sql: rule fold_conditions");
  if (q.where && is_truth_constant(*q.where, true)) q.where.reset();
}

}  // namespace quorate::sql
