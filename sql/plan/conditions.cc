#include "sql/plan/conditions.h"

#include "base/stack.h"
#include "sql/catalog/routine.h"
#include "sql/plan/access_path.h"
#include "values/types/text/collation.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

char category_of(const Expr& e) {
  return is_user_type(e.type.oid) ? 'U' : type_info(e.type.oid).category;
}

// Whether this node's value follows from its arguments, without a session or a catalog.
bool is_pure_node(const Expr& e) {
  switch (e.kind) {
    case ExprKind::kConst:
      return e.index == 0;  // any other stands for a routine
    case ExprKind::kParam:
    case ExprKind::kRow:
    case ExprKind::kField:
      return false;
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
      return !is_row_type(e.args[0]->type.oid);
    case ExprKind::kCast: {
      const Expr& from = *e.args[0];
      if (is_user_type(e.type.oid)) return false;
      if (e.cast.fn == nullptr || (is_constant(from) && from.value.is_null())) return true;
      return category_of(e) == category_of(from) &&
             (category_of(e) == 'N' || category_of(e) == 'S');
    }
    default:
      return (e.function == nullptr || e.function->volatility == Volatility::kImmutable) &&
             std::ranges::none_of(
                 e.args, [](const ExprPtr& arg) { return arg && is_user_type(arg->type.oid); });
  }
}

// A built-in function or cast that may read the clock and the time zone.
bool is_clock_node(const Expr& e) {
  return (e.kind == ExprKind::kCall || e.kind == ExprKind::kCast) && category_of(e) == 'D' &&
         (e.function == nullptr || e.function->name != kStoredRoutinePrefix);
}

std::optional<Datum> evaluated(const Expr& e, EvalContext* context, bool reads_clock) {
  bool allowed = is_stable(e);
  if (allowed)
    walk(e,
         [&](const Expr& x) { allowed &= is_pure_node(x) || (reads_clock && is_clock_node(x)); });
  if (!allowed) return std::nullopt;
  const auto compiled = CompiledExpr::compile(e, [](const Expr&) { return std::optional<Slot>(); });
  Frame frame;
  frame.context = context;
  Datum value;
  if (!compiled.ok() || !compiled->eval(frame, &value)) return std::nullopt;
  return value.own();
}

// An element of an array or a field of a row may lack an order.
bool compares_safely(const Expr& e) {
  const Oid type = e.args[0]->type.oid;
  return e.op != nullptr && e.op->comparison >= ComparisonKind::kEqual &&
         e.op->comparison <= ComparisonKind::kGreaterEqual &&
         e.input_collation != kConflictingCollation && !is_row_type(type) &&
         element_type(type) == 0;
}

// A pattern is invalid only if it ends in the escape character.
bool matches_safely(const Expr& e) {
  if (!is_pattern_match(e) || e.op->comparison == ComparisonKind::kRegex) return false;
  const std::optional<Datum> pattern = known_value(*e.args[1]);
  return pattern && (pattern->is_null() || !pattern->as_bytes().ends_with('\\'));
}

bool casts_safely(const Expr& e) {
  if (e.coerce_length || is_domain(e.type.oid) || element_type(e.type.oid) != 0) return false;
  const Oid from = e.args[0]->type.oid, to = e.type.oid;
  const bool small_integer = from == oid::kInt2 || from == oid::kInt4;
  return e.cast.fn == nullptr || (from == oid::kName && to == oid::kText) ||
         (small_integer && (to == oid::kInt4 || to == oid::kInt8)) ||
         ((small_integer || from == oid::kInt8) && (to == oid::kNumeric || to == oid::kFloat8));
}

}  // namespace

bool node_cannot_fail(const Expr& e) {
  switch (e.kind) {
    case ExprKind::kConst:
    case ExprKind::kParam:
    case ExprKind::kColumn:
    case ExprKind::kAnd:
    case ExprKind::kOr:
    case ExprKind::kNot:
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
    case ExprKind::kIsTrue:
    case ExprKind::kIsNotTrue:
    case ExprKind::kIsFalse:
    case ExprKind::kIsNotFalse:
    case ExprKind::kCase:
    case ExprKind::kCoalesce:
      return true;
    case ExprKind::kCast:
      return casts_safely(e);
    case ExprKind::kCall:
      return !e.args.empty() && (compares_safely(e) || matches_safely(e));
    case ExprKind::kInList:
    case ExprKind::kAnyOf:
    case ExprKind::kAllOf:
    case ExprKind::kDistinct:
    case ExprKind::kNotDistinct:
      return compares_safely(e);
    default:
      return false;
  }
}

std::optional<Datum> known_value(const Expr& e) {
  if (is_constant(e)) return e.value;
  EvalContext no_session;
  return evaluated(e, &no_session, false);
}

std::optional<Datum> likely_value(const Expr& e, EvalContext* context) {
  if (std::optional<Datum> value = constant_value(e)) return value;
  return context != nullptr ? evaluated(e, context, true) : known_value(e);
}

bool cannot_fail(const Expr& e) {
  check_stack();
  if (!node_cannot_fail(e)) return known_value(e).has_value();
  return std::ranges::all_of(e.args, [](const ExprPtr& arg) { return cannot_fail(*arg); });
}

bool is_comparison(const Expr& e) {
  return e.kind == ExprKind::kCall && e.op != nullptr && e.args.size() == 2 &&
         e.op->comparison >= ComparisonKind::kEqual &&
         e.op->comparison <= ComparisonKind::kGreaterEqual;
}

bool is_pattern_match(const Expr& e) {
  return e.kind == ExprKind::kCall && e.op != nullptr && e.args.size() == 2 &&
         e.op->comparison >= ComparisonKind::kLike && e.input_collation != kConflictingCollation;
}

bool is_integer_type(Oid type) {
  return type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8;
}

bool is_transitive_equality(const Expr& e) {
  if (!is_equality(e) || !cannot_fail(e)) return false;
  const Oid left = e.args[0]->type.oid, right = e.args[1]->type.oid;
  return left == right || (is_integer_type(left) && is_integer_type(right));
}

ExprPtr equality_like(const Expr& model, const Expr& left, const Expr& right) {
  ExprPtr out = clone(model);
  if (left.type.oid != model.args[0]->type.oid || right.type.oid != model.args[1]->type.oid) {
    out->op = find_operator("=", left.type.oid, right.type.oid);
    out->function = find_function(out->op->function);
  }
  out->args[0] = clone(left);
  out->args[1] = clone(right);
  return out;
}

bool holds_for_order(ComparisonKind kind, int order) {
  switch (kind) {
    case ComparisonKind::kEqual:
      return order == 0;
    case ComparisonKind::kNotEqual:
      return order != 0;
    case ComparisonKind::kLess:
      return order < 0;
    case ComparisonKind::kLessEqual:
      return order <= 0;
    case ComparisonKind::kGreater:
      return order > 0;
    default:
      return order >= 0;
  }
}

ComparisonKind commuted(ComparisonKind kind) {
  switch (kind) {
    case ComparisonKind::kLess:
      return ComparisonKind::kGreater;
    case ComparisonKind::kLessEqual:
      return ComparisonKind::kGreaterEqual;
    case ComparisonKind::kGreater:
      return ComparisonKind::kLess;
    case ComparisonKind::kGreaterEqual:
      return ComparisonKind::kLessEqual;
    default:
      return kind;
  }
}

std::shared_ptr<const Expr> node_around(ExprPtr node, const Expr& argument) {
  node->args.resize(1);
  const std::shared_ptr<Expr> out(node.release(), [](Expr* e) {
    std::ignore = e->args[0].release();
    delete e;
  });
  out->args[0].reset(const_cast<Expr*>(&argument));
  return out;
}

void split_disjuncts(const Expr& e, std::vector<const Expr*>* out) {
  check_stack();
  if (e.kind != ExprKind::kOr) return out->push_back(&e);
  for (const ExprPtr& arg : e.args) split_disjuncts(*arg, out);
}

ExprPtr any_of_conditions(std::vector<ExprPtr> conditions) {
  if (conditions.size() == 1) return std::move(conditions[0]);
  ExprPtr out = make_expr(ExprKind::kOr, oid::kBool);
  out->args = std::move(conditions);
  return out;
}

}  // namespace quorate::sql
