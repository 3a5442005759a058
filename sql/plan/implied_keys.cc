#include "sql/plan/implied_keys.h"

#include "base/stack.h"
#include "sql/plan/conditions.h"
#include "sql/plan/moment_bounds.h"
#include "sql/plan/pattern_prefix.h"
#include "sql/plan/scope.h"

namespace quorate::sql {
namespace {

// A row comparison has one nested OR for each column. Deeper ones only make its bound a little tighter.
constexpr int kNestedOrsMax = 8;

using Origin = ColumnCondition::Origin;

std::shared_ptr<const Expr> call_around(const FunctionInfo& function, const Expr& argument) {
  ExprPtr call = make_expr(ExprKind::kCall, function.result);
  call->function = &function;
  return node_around(std::move(call), argument);
}

std::optional<ColumnCondition> common_list(const std::vector<KeyBranch>& branches,
                                           uint32_t column) {
  ColumnCondition out{.column = column, .kind = ComparisonKind::kEqual};
  for (const KeyBranch& branch : branches) {
    const auto c = std::ranges::find_if(branch.conditions, [column](const ColumnCondition& x) {
      return x.column == column && x.kind == ComparisonKind::kEqual && x.array == nullptr;
    });
    if (c == branch.conditions.end()) return std::nullopt;
    if (out.list.empty()) out.order = c->order;
    if (c->order != out.order) return std::nullopt;
    if (c->value != nullptr) out.list.push_back(c->value);
    out.list.insert(out.list.end(), c->list.begin(), c->list.end());
    out.exact = out.exact && c->exact && branch.complete && branch.conditions.size() == 1;
  }
  out.share = kEqualShare * std::min(5.0, out.list_size());
  return out;
}

const Collation* order_of_bounds(const std::vector<KeyBranch>& branches, uint32_t column) {
  for (const KeyBranch& branch : branches)
    for (const ColumnCondition& c : branch.conditions)
      if (c.column == column && c.order != nullptr) return c.order;
  return nullptr;
}

class KeyFinder {
 public:
  KeyFinder(uint32_t relation, const TableDescriptor& table,
            const std::function<bool(const Expr&)>& usable, const RuleSwitches& rules)
      : relation_(relation), table_(table), usable_(usable), rules_(rules) {}

  void add(const Expr& e, std::vector<ColumnCondition>* out) const {
    if (auto written = column_condition(e, relation_, table_, usable_, true))
      return out->push_back(std::move(*written));
    if (e.kind == ExprKind::kOr) {
      if (rules_.enabled("keys_from_or")) add_common(e, out);
    } else if (is_comparison(e) && is_moment(e.op->left) && is_moment(e.op->right)) {
      if (rules_.enabled("keys_across_date_types")) add_converted(e, out);
    } else if (e.kind == ExprKind::kCall) {
      if (rules_.enabled("keys_from_patterns")) add_prefix(e, out);
    } else if (rules_.enabled("keys_from_tests")) {
      add_tested(e, out);
    }
  }

 private:
  std::optional<uint32_t> column_of(const Expr& e) const {
    const Expr* c = plain_column(e);
    if (c == nullptr || c->relation != relation_ || c->index >= table_.columns.size())
      return std::nullopt;
    return c->index;
  }

  void add_tested(const Expr& e, std::vector<ColumnCondition>* out) const {
    const bool is_false = e.kind == ExprKind::kNot || e.kind == ExprKind::kIsFalse;
    const bool has_operand =
        is_false || e.kind == ExprKind::kIsTrue || e.kind == ExprKind::kIsNotNull;
    const Expr& operand = has_operand ? *e.args[0] : e;
    const std::optional<uint32_t> column = column_of(operand);
    if (!column) return;
    ColumnCondition c{.conjunct = &e, .column = *column, .origin = Origin::kTest};
    if (e.kind == ExprKind::kIsNotNull) {
      if (is_row_type(stored_as(operand.type.oid)) || table_.columns[*column].not_null) return;
      c.is_not_null = true;
      c.share = 1 - kEqualShare;
    } else {
      c.kind = ComparisonKind::kEqual;
      c.own_value = make_const({oid::kBool, -1}, Datum::of_bool(!is_false));
      c.value = c.own_value.get();
      c.share = 0.5;
    }
    out->push_back(std::move(c));
  }

  void add_prefix(const Expr& e, std::vector<ColumnCondition>* out) const {
    const std::optional<uint32_t> column = e.args.empty() ? std::nullopt : column_of(*e.args[0]);
    const Bytes pattern = column ? implied_like_pattern(e) : Bytes();
    if (pattern.empty()) return;
    ColumnCondition c{.conjunct = &e, .column = *column, .kind = ComparisonKind::kLike};
    c.origin = Origin::kPattern;
    c.exact = false;
    c.own_value = make_const({oid::kText, -1}, Datum::of_bytes(pattern));
    c.value = c.own_value.get();
    out->push_back(std::move(c));
  }

  void add_converted(const Expr& e, std::vector<ColumnCondition>* out) const {
    for (size_t side = 0; side < 2; ++side) {
      const std::optional<uint32_t> column = column_of(*e.args[side]);
      const Expr& value = *e.args[1 - side];
      if (!column || !usable_(value)) continue;
      const ComparisonKind kind = side == 0 ? e.op->comparison : commuted(e.op->comparison);
      for (const MomentBound& bound : moment_bounds(e.args[side]->type.oid, kind, value.type.oid)) {
        ColumnCondition c{.conjunct = &e, .column = *column, .kind = bound.kind};
        c.origin = Origin::kDate;
        c.exact = bound.exact;
        c.own_value = call_around(*bound.conversion, value);
        c.value = c.own_value.get();
        if (c.kind != ComparisonKind::kEqual) c.share = kOtherShare;
        out->push_back(std::move(c));
      }
    }
  }

  // Multiplies out the last OR of each AND. `held`: what is known before `e`.
  void add_branches(const Expr& e, const KeyBranch& held, int depth,
                    std::vector<KeyBranch>* out) const {
    check_stack();
    std::vector<const Expr*> alternatives;
    split_disjuncts(e, &alternatives);
    for (const Expr* alternative : alternatives) {
      std::vector<const Expr*> parts;
      split_conjuncts(alternative, &parts);
      const Expr* nested = nullptr;
      if (parts.back()->kind == ExprKind::kOr && depth < kNestedOrsMax) {
        nested = parts.back();
        parts.pop_back();
      }
      KeyBranch branch = held;
      for (const Expr* part : parts) {
        const size_t before = branch.conditions.size();
        if (part->kind != ExprKind::kOr) add(*part, &branch.conditions);
        branch.complete &= branch.conditions.size() > before;
      }
      if (nested != nullptr)
        add_branches(*nested, branch, depth + 1, out);
      else
        out->push_back(std::move(branch));
    }
  }

  // A key's value is computed before any row is read, so an error in it must not be one that an
  // earlier part of the OR would have prevented.
  static void drop_guarded_values(const Expr& either, std::vector<KeyBranch>* branches) {
    const Expr* first = &either;
    while (first->kind == ExprKind::kOr || first->kind == ExprKind::kAnd)
      first = first->args[0].get();
    const auto is_safe = [first](const ExprPtr& operand) {
      const auto same = [&](const ExprPtr& met) { return same_expr(*met, *operand); };
      return cannot_fail(*operand) ||
             (is_comparison(*first) && std::ranges::any_of(first->args, same));
    };
    for (KeyBranch& branch : *branches) {
      branch.complete &=
          std::erase_if(branch.conditions, [&](const ColumnCondition& c) {
            return c.conjunct != first && !std::ranges::all_of(c.conjunct->args, is_safe);
          }) == 0;
    }
  }

  void add_common(const Expr& either, std::vector<ColumnCondition>* out) const {
    const auto branches = std::make_shared<std::vector<KeyBranch>>();
    add_branches(either, {}, 0, branches.get());
    drop_guarded_values(either, branches.get());
    std::set<uint32_t> columns;
    for (const ColumnCondition& c : branches->front().conditions) columns.insert(c.column);
    const auto keep = [&](std::optional<ColumnCondition> c) {
      if (!c) return;
      c->conjunct = &either;
      c->origin = Origin::kOr;
      out->push_back(std::move(*c));
    };
    for (const uint32_t column : columns) {
      if (std::optional<ColumnCondition> list = common_list(*branches, column)) {
        list->branches = branches;
        keep(std::move(list));
        continue;
      }
      const Collation* const order = order_of_bounds(*branches, column);
      keep(common_bound(*branches, column, order, true));
      keep(common_bound(*branches, column, order, false));
    }
  }

  const uint32_t relation_;
  const TableDescriptor& table_;
  const std::function<bool(const Expr&)>& usable_;
  const RuleSwitches& rules_;
};

}  // namespace

void add_column_conditions(const Expr& conjunct, uint32_t relation, const TableDescriptor& table,
                           const std::function<bool(const Expr&)>& usable,
                           const RuleSwitches& rules, std::vector<ColumnCondition>* out) {
  KeyFinder(relation, table, usable, rules).add(conjunct, out);
}

std::optional<ColumnCondition> common_bound(const std::vector<KeyBranch>& branches, uint32_t column,
                                            const Collation* order, bool lower) {
  const auto bounds = [&](const ColumnCondition& c) {
    return c.column == column && !c.is_list() && fits_order(c, order) &&
           (c.kind == ComparisonKind::kEqual || (lower ? c.is_lower() : c.is_upper()));
  };
  if (branches.empty()) return std::nullopt;
  const auto first = std::ranges::find_if(branches[0].conditions, bounds);
  if (first == branches[0].conditions.end()) return std::nullopt;
  const auto at_bound = std::make_shared<std::vector<KeyBranch>>();
  for (const KeyBranch& branch : branches) {
    const auto c = std::ranges::find_if(branch.conditions, [&](const ColumnCondition& x) {
      return bounds(x) && (x.value == first->value || same_expr(*x.value, *first->value));
    });
    if (c == branch.conditions.end()) return std::nullopt;
    if (c->kind != ComparisonKind::kLess && c->kind != ComparisonKind::kGreater)
      at_bound->push_back(branch);
  }
  ColumnCondition out = *first;
  out.kind = lower ? ComparisonKind::kGreaterEqual : ComparisonKind::kLessEqual;
  out.order = order;
  out.exact = false;
  out.share = kOtherShare;
  out.branches = at_bound;
  return out;
}

const ColumnCondition* equality_in(const KeyBranch& branch, const IndexKey& key) {
  const auto c = std::ranges::find_if(branch.conditions, [&key](const ColumnCondition& x) {
    return x.column == key.column && x.kind == ComparisonKind::kEqual && !x.is_list() &&
           fits_order(x, key.order);
  });
  return c != branch.conditions.end() ? &*c : nullptr;
}

}  // namespace quorate::sql
