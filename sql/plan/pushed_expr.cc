#include "sql/plan/pushed_expr.h"

#include "sql/catalog/catalog_store.h"
#include "sql/plan/access_path.h"
#include "values/types/text/collation.h"
#include "values/types/time/interval.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

using range::ColumnTest;
using range::ScanStep;
using range::ScanStepKind;
using range::ValueForm;

// Of one expression. It bounds the recursion too.
constexpr size_t kPushedStepsMax = 192;

// 0: it is no comparison.
uint32_t accepted_orders(ComparisonKind kind) {
  switch (kind) {
    case ComparisonKind::kEqual:
      return ColumnTest::kEqual;
    case ComparisonKind::kNotEqual:
      return ColumnTest::kLess | ColumnTest::kGreater;
    case ComparisonKind::kLess:
      return ColumnTest::kLess;
    case ComparisonKind::kLessEqual:
      return ColumnTest::kLess | ColumnTest::kEqual;
    case ComparisonKind::kGreater:
      return ColumnTest::kGreater;
    case ComparisonKind::kGreaterEqual:
      return ColumnTest::kGreater | ColumnTest::kEqual;
    default:
      return 0;
  }
}

uint32_t mirrored_orders(uint32_t accepts) {
  return (accepts & ColumnTest::kEqual) | (accepts & ColumnTest::kLess ? ColumnTest::kGreater : 0) |
         (accepts & ColumnTest::kGreater ? ColumnTest::kLess : 0);
}

Oid family_of_type(Oid type) {
  const std::optional<StoredFamily> family = stored_family(type);
  return family ? family->type : 0;
}

// The family in which values of the two are compared; 0: there is none.
Oid compared_family(Oid a, Oid b) {
  if (a == b) return a;
  for (const Oid later : {oid::kTimestamp, oid::kTimestamptz}) {
    const auto fits = [later](Oid x) {
      return x == later || x == oid::kDate || x == oid::kTimestamp;
    };
    if (fits(a) && fits(b)) return later;
  }
  return 0;
}

// The greatest value of an integer type, 0 for numeric, and nothing for other types.
std::optional<uint64_t> arithmetic_bound(Oid type) {
  switch (type) {
    case oid::kInt2:
      return INT16_MAX;
    case oid::kInt4:
      return INT32_MAX;
    case oid::kInt8:
      return INT64_MAX;
    case oid::kNumeric:
      return 0;
    default:
      return std::nullopt;
  }
}

}  // namespace

std::optional<StoredFamily> stored_family(Oid type) {
  type = stored_as(type);
  if (is_enum(type)) return StoredFamily{oid::kAnyEnum, ValueForm::kBytes};
  switch (type) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
      return StoredFamily{oid::kNumeric, ValueForm::kInteger};
    case oid::kNumeric:
      return StoredFamily{type, ValueForm::kDecimal};
    case oid::kDate:
    case oid::kTime:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return StoredFamily{type, ValueForm::kInteger};
    case oid::kFloat4:
    case oid::kFloat8:
      return StoredFamily{oid::kFloat8, ValueForm::kFloat};
    case oid::kText:
    case oid::kVarchar:
      return StoredFamily{oid::kText, ValueForm::kBytes};
    case oid::kBpchar:
    case oid::kBool:
    case oid::kBytea:
    case oid::kUuid:
      return StoredFamily{type, ValueForm::kBytes};
    default:
      return std::nullopt;
  }
}

std::optional<PushedExpr> ExprPusher::finish(bool pushed) {
  visits_ = 0;
  PushedExpr out = std::exchange(out_, {});
  return pushed ? std::optional(std::move(out)) : std::nullopt;
}

std::optional<PushedExpr> ExprPusher::condition(const Expr& e) { return finish(add_condition(e)); }

std::optional<PushedExpr> ExprPusher::value(const Expr* e, bool is_compared, const Expr* filter) {
  if (filter != nullptr && !add_condition(*filter)) return finish(false);
  const bool pushed = e == nullptr ? add_number(0) : is_compared ? add_value(*e) : add_stored(*e);
  return finish(pushed && (filter == nullptr ||
                           (add({ScanStepKind::kNull}) && add({ScanStepKind::kChoose}))));
}

bool ExprPusher::add(ScanStep step) {
  out_.push_back({std::move(step)});
  return out_.size() <= kPushedStepsMax;
}

bool ExprPusher::add_number(int64_t number) {
  return add_value(*make_const({oid::kInt8, -1}, Datum::of_int(number)));
}

// Columns of outer rows count as constants, since a scan is opened again for each such row.
bool ExprPusher::is_same_for_all_rows(const Expr& e) const {
  bool same = true;
  walk(e, [&](const Expr& x) {
    if (x.kind == ExprKind::kColumn)
      same = same && find_column_(x) == nullptr && scope_.find(x).has_value();
    else if (x.subquery != nullptr || x.aggregate != nullptr || x.window != nullptr ||
             x.kind == ExprKind::kSetReturning || x.kind == ExprKind::kCurrentOf ||
             is_volatile_call(x))
      same = false;
  });
  return same;
}

bool ExprPusher::add_constant(const Expr& e, ScanStep step, bool trims) {
  if (!is_same_for_all_rows(e)) return false;
  Result<CompiledExpr> compiled = scope_.compile(e);
  if (!compiled.ok() || compiled->has_effects() || !add(std::move(step))) return false;
  out_.back().value = std::move(*compiled);
  out_.back().trims = trims;
  return true;
}

// --- conditions ---

bool ExprPusher::add_condition(const Expr& e) {
  using enum ExprKind;
  if (++visits_ > kPushedStepsMax || e.args.size() > kPushedStepsMax) return false;
  if (is_same_for_all_rows(e)) return add_truth_test(e, true);
  switch (e.kind) {
    case kAnd:
    case kOr:
      return add_connective(e);
    case kNot:
      if (e.args[0]->kind == kColumn) return add_truth_test(*e.args[0], false);
      return add_condition(*e.args[0]) && add({ScanStepKind::kNot});
    case kIsNull:
    case kIsNotNull:
      // A row is null if all its fields are.
      return !is_row_type(stored_as(e.args[0]->type.oid)) && add_stored(*e.args[0]) &&
             add({ScanStepKind::kIsNull}) && (e.kind == kIsNull || add({ScanStepKind::kNot}));
    case kIsTrue:
    case kIsNotTrue:
    case kIsFalse:
    case kIsNotFalse:
      // CASE WHEN [NOT] x THEN 0 END IS [NOT] NULL
      return add_condition(*e.args[0]) &&
             (e.kind == kIsTrue || e.kind == kIsNotTrue || add({ScanStepKind::kNot})) &&
             add_number(0) && add({ScanStepKind::kNull}) && add({ScanStepKind::kChoose}) &&
             add({ScanStepKind::kIsNull}) &&
             (e.kind == kIsNotTrue || e.kind == kIsNotFalse || add({ScanStepKind::kNot}));
    case kCall:
    case kInList:
    case kAnyOf:
    case kAllOf:
      if (e.op == nullptr || e.args.size() < 2) return false;
      return accepted_orders(e.op->comparison) != 0 ? add_comparison(e) : add_like(e);
    default:
      return add_truth_test(e, true);
  }
}

bool ExprPusher::add_connective(const Expr& e) {
  const ScanStepKind kind = e.kind == ExprKind::kAnd ? ScanStepKind::kAnd : ScanStepKind::kOr;
  for (size_t i = 0; i < e.args.size(); ++i)
    if (!add_condition(*e.args[i]) || (i > 0 && !add({kind}))) return false;
  return !e.args.empty();
}

// Of a stored boolean.
bool ExprPusher::add_truth_test(const Expr& e, bool wanted) {
  return family_of_type(e.type.oid) == oid::kBool && add_value(e) &&
         add_value(*make_const({oid::kBool, -1}, Datum::of_bool(wanted))) &&
         add({.kind = ScanStepKind::kCompare, .arity = 2, .number = ColumnTest::kEqual});
}

bool ExprPusher::add_comparison(const Expr& e) {
  constexpr uint32_t kAnyOrder = ColumnTest::kLess | ColumnTest::kEqual | ColumnTest::kGreater;
  const bool has_array = e.kind == ExprKind::kAnyOf || e.kind == ExprKind::kAllOf;
  // Only a comparison with the column on the left can become a plain ColumnTest.
  const size_t first = e.kind == ExprKind::kCall && is_same_for_all_rows(*e.args[0]) ? 1 : 0;
  ScanStep step{.kind = ScanStepKind::kCompare, .number = accepted_orders(e.op->comparison)};
  if (first == 1) step.number = mirrored_orders(static_cast<uint32_t>(step.number));
  if (e.kind == ExprKind::kAllOf) step.number ^= kAnyOrder;  // none compares otherwise
  const bool orders = step.number != mirrored_orders(static_cast<uint32_t>(step.number));
  if ((orders ? order_of_collation : equality_of_collation)(e.input_collation) != nullptr)
    return false;
  Oid family = family_of_type(e.args[0]->type.oid);
  const Oid element = has_array ? family_of_type(element_type(e.args[1]->type.oid)) : 0;
  for (size_t i = 1; i < e.args.size() && !has_array; ++i)
    family = compared_family(family, family_of_type(e.args[i]->type.oid));
  if (family == 0 || (has_array && element != family) || !add_operand(*e.args[first], family))
    return false;
  step.arity = has_array ? 1 : static_cast<uint32_t>(e.args.size());
  for (size_t i = 0; i < e.args.size() && !has_array; ++i)
    if (i != first && !add_operand(*e.args[i], family)) return false;
  if (!(has_array ? add_constant(*e.args[1], step, family == oid::kBpchar) : add(step)))
    return false;
  return e.negated == (e.kind == ExprKind::kAllOf) || add({ScanStepKind::kNot});
}

// Brings a value into the family in which it is compared.
bool ExprPusher::add_operand(const Expr& e, Oid family) {
  const Oid own = family_of_type(e.type.oid);
  if (family == oid::kBpchar) {
    return is_same_for_all_rows(e) ? add_constant(e, {ScanStepKind::kConstant}, true)
                                   : add_value(e) && add({ScanStepKind::kTrim});
  }
  if (own == family) return add_value(e);
  // An infinite date overflows, and is unknown.
  if (family == oid::kTimestamp && !is_same_for_all_rows(e))
    return add_value(e) && add_number(kMicrosPerDay) && add({ScanStepKind::kMultiply});
  // Only the gateway knows the time zone.
  const std::optional<CastPath> path = find_cast(own, family, CastContext::kImplicit);
  if (!path) return false;
  const ExprPtr cast = make_expr(ExprKind::kCast, family, clone(e));
  cast->cast = path->cast;
  return add_constant(*cast, {ScanStepKind::kConstant, ValueForm::kInteger});
}

bool ExprPusher::add_like(const Expr& e) {
  const ComparisonKind kind = e.op->comparison;
  const Oid family = family_of_type(e.args[0]->type.oid);
  if (e.kind != ExprKind::kCall || e.negated ||
      (kind != ComparisonKind::kLike && kind != ComparisonKind::kNotLike) ||
      (family != oid::kText && family != oid::kBpchar) ||
      equality_of_collation(e.input_collation) != nullptr)
    return false;
  return add_value(*e.args[0]) && add_constant(*e.args[1], {ScanStepKind::kLike}) &&
         (kind == ComparisonKind::kLike || add({ScanStepKind::kNot}));
}

// --- values ---

// For uses that don't look into the value.
bool ExprPusher::add_stored(const Expr& e) {
  const Expr* plain = plain_column(e);
  const ColumnDescriptor* column = plain != nullptr ? find_column_(*plain) : nullptr;
  if (column == nullptr || (plain != &e && family_of_type(e.type.oid) != oid::kText))
    return add_value(e);
  if (!add({ScanStepKind::kSlot})) return false;
  out_.back().column = column->id;
  return true;
}

bool ExprPusher::add_value(const Expr& e) {
  const std::optional<StoredFamily> family = stored_family(e.type.oid);
  if (!family || ++visits_ > kPushedStepsMax) return false;
  if (is_same_for_all_rows(e)) return add_constant(e, {ScanStepKind::kConstant, family->form});
  switch (e.kind) {
    case ExprKind::kColumn: {
      const ColumnDescriptor* column = find_column_(e);
      if (column == nullptr || stored_as(column->type.oid) != stored_as(e.type.oid) ||
          !add({ScanStepKind::kSlot, family->form}))
        return false;
      out_.back().column = column->id;
      return true;
    }
    case ExprKind::kCast:
      return add_cast(e);
    case ExprKind::kCall:
      return add_arithmetic(e);
    case ExprKind::kCase:
    case ExprKind::kCoalesce:
      return add_choice(e, 0);
    default:
      return false;
  }
}

// Casts that can't fail. One to a domain has checks.
bool ExprPusher::add_cast(const Expr& e) {
  const Expr& from = *e.args[0];
  const Oid source = stored_as(from.type.oid), target = e.type.oid;
  if (e.coerce_length || is_user_type(target)) return false;
  if (source == oid::kBpchar && family_of_type(target) == oid::kText)
    return add_value(from) && add({ScanStepKind::kTrim});
  const std::optional<uint64_t> before = arithmetic_bound(source), after = arithmetic_bound(target);
  const bool widens = (before && after && *before != 0 && (*after == 0 || *after >= *before)) ||
                      (source == oid::kFloat4 && target == oid::kFloat8);
  const bool relabels =
      source == target || (family_of_type(source) == oid::kText &&
                           (family_of_type(target) == oid::kText || target == oid::kBpchar));
  return (widens || relabels) && add_value(from);
}

bool ExprPusher::add_arithmetic(const Expr& e) {
  if (e.op == nullptr || e.op->oid >= kFirstUserOid) return false;
  const std::optional<uint64_t> bound = arithmetic_bound(e.op->result);
  const std::string_view name = e.op->name;
  const bool negates = e.args.size() == 1 && name == "-";
  if (!bound || (name != "+" && name != "-" && name != "*") || (e.args.size() != 2 && !negates) ||
      (negates && !add_number(0)))
    return false;
  for (const ExprPtr& arg : e.args)
    if (family_of_type(arg->type.oid) != oid::kNumeric || !add_value(*arg)) return false;
  const ScanStepKind kind = name == "+"   ? ScanStepKind::kAdd
                            : name == "-" ? ScanStepKind::kSubtract
                                          : ScanStepKind::kMultiply;
  return add({.kind = kind, .number = *bound});
}

// Of CASE and COALESCE, from that argument on.
bool ExprPusher::add_choice(const Expr& e, size_t from) {
  if (from + 1 >= e.args.size()) return from < e.args.size() && add_value(*e.args[from]);
  const Expr& first = *e.args[from];
  const bool pushed =
      e.kind == ExprKind::kCase
          ? add_condition(first) && add_value(*e.args[from + 1]) && add_choice(e, from + 2)
          : add_value(first) && add({ScanStepKind::kIsNull}) && add_choice(e, from + 1) &&
                add_value(first);
  return pushed && add({ScanStepKind::kChoose});
}

}  // namespace quorate::sql
