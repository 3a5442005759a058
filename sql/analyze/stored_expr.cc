#include "sql/analyze/stored_expr.h"

#include <algorithm>

#include "base/stack.h"
#include "sql/analyze/function_body.h"
#include "values/functions/text/quote.h"
#include "values/types/array.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

bool is_plain_text(Oid type) { return type == oid::kText || type == oid::kVarchar; }

// Without casts between varchar and text, or arrays of them, which change nothing.
const Expr& without_relabeling(const Expr& e) {
  if (e.kind != ExprKind::kCast || e.coerce_length) return e;
  const Oid from = e.args[0]->type.oid, to = e.type.oid;
  const bool relabels = (is_plain_text(from) && is_plain_text(to)) ||
                        (is_plain_text(element_type(from)) && is_plain_text(element_type(to)));
  return relabels ? without_relabeling(*e.args[0]) : e;
}

// A condition as an expression and the value it must have: `x = false` and `NOT x` give the same.
std::pair<const Expr*, bool> truth_test(const Expr& e) {
  if (e.kind == ExprKind::kNot || e.kind == ExprKind::kIsFalse || e.kind == ExprKind::kIsTrue)
    return {e.args[0].get(), e.kind == ExprKind::kIsTrue};
  if (e.kind == ExprKind::kCall && e.op != nullptr && e.op->comparison == ComparisonKind::kEqual) {
    const Expr& value = *e.args[1];
    if (is_constant(value) && value.type.oid == oid::kBool && !value.value.is_null())
      return {e.args[0].get(), value.value.as_bool()};
  }
  return {&e, true};
}

// The values that args[0] is compared with in `x = a`, `x IN (a, b)` and `x = ANY (array)`; with
// `negated`, in their opposites. Empty for other expressions. An array that is not known yet stands for
// its elements. `made` keeps those of a constant one.
std::span<const ExprPtr> listed_values(const Expr& e, bool negated, std::vector<ExprPtr>* made) {
  const std::span<const ExprPtr> args = e.args;
  if (equality_of_collation(e.input_collation) != nullptr) return {};
  if (e.kind == ExprKind::kInList) return e.negated == negated ? args.subspan(1) : args.first(0);
  if (e.op == nullptr ||
      e.op->comparison != (negated ? ComparisonKind::kNotEqual : ComparisonKind::kEqual))
    return {};
  if (e.kind == ExprKind::kCall) return args.subspan(1);
  if (e.kind != (negated ? ExprKind::kAllOf : ExprKind::kAnyOf)) return {};
  const Expr& array = without_relabeling(*args[1]);
  if (array.kind == ExprKind::kArray) return array.args;
  if (array.kind == ExprKind::kParam) return args.subspan(1);
  if (!is_constant(array) || array.value.is_null()) return {};
  const Array elements = Array::open(array.value);
  for (const Datum& value : elements.values)
    made->push_back(make_const({element_type(array.type.oid), -1}, value.own()));
  return *made;
}

}  // namespace

Result<ExprPtr> bind_stored(std::string_view sql, TablePtr table, CatalogPtr catalog,
                            std::optional<Type> type) {
  const IoContext io;
  AnalyzeContext context;
  context.catalog = std::move(catalog);
  context.io = &io;
  auto bound = bind_table_expression(sql, std::move(table), type, context);
  // A position in the stored text means nothing to the client.
  if (!bound.ok()) return Status(bound.status()).with_position(0);
  mark_immutable_calls(**bound, context.catalog);
  return bound;
}

std::string stored_text(const Expr& e, const TableDescriptor& table) {
  return deparse(
      e, [&](uint32_t, uint32_t column) { return quoted_identifier(table.columns[column].name); });
}

bool is_immutable_cast(Oid from, Oid to) {
  from = stored_as(from);
  to = stored_as(to);
  if (from == to) return true;
  if (type_info(from).is_array() && type_info(to).is_array())
    return is_immutable_cast(element_type(from), element_type(to));
  if (from == oid::kTimestamptz || to == oid::kTimestamptz || to == oid::kTimetz) return false;
  const auto is_string = [](Oid t) { return type_info(t).category == 'S'; };
  if (is_string(from) == is_string(to)) return true;
  // The text of these types depends on settings, the clock or the catalog.
  const Oid other = is_string(from) ? to : from;
  if (type_info(other).category == 'R') return false;
  return other != oid::kDate && other != oid::kTimestamp && other != oid::kInterval &&
         other != oid::kRecord && !is_user_type(other) && to != oid::kTime &&
         !type_info(other).is_array() && !type_info(other).name.starts_with("reg");
}

bool is_immutable(const Expr& e) {
  bool immutable = true;
  walk(e, [&](const Expr& x) {
    if (x.kind == ExprKind::kCast) immutable &= is_immutable_cast(x.args[0]->type.oid, x.type.oid);
    if (x.function == nullptr) return;
    if (x.function->name == "textanycat" || x.function->name == "anytextcat") {
      for (const ExprPtr& a : x.args) immutable &= is_immutable_cast(a->type.oid, oid::kText);
    } else {
      immutable &= x.function->volatility == Volatility::kImmutable;
    }
  });
  return immutable;
}

void add_columns_read(const Expr& e, std::set<uint32_t>* positions) {
  walk(e, [&](const Expr& x) {
    if (x.kind == ExprKind::kColumn) positions->insert(x.index);
  });
}

bool ExprMatcher::same(const Expr& given, const Expr& stored) const {
  std::set<uint32_t> params;
  if (!equal(given, stored, &params)) return false;
  if (assumed_ != nullptr) assumed_->merge(params);
  return true;
}

bool ExprMatcher::equal(const Expr& given, const Expr& stored, std::set<uint32_t>* params) const {
  const Expr& a = without_relabeling(given);
  const Expr& b = without_relabeling(stored);
  if (is_constant(b)) {
    if (is_constant(a)) {
      const bool texts = is_plain_text(a.type.oid) && is_plain_text(b.type.oid) &&
                         !a.value.is_null() && !b.value.is_null();
      return texts ? a.value.as_bytes() == b.value.as_bytes() : same_expr(a, b);
    }
    if (assumed_ == nullptr || !is_stable(a)) return false;
    walk(a, [&](const Expr& x) {
      if (x.kind == ExprKind::kParam) params->insert(x.index);
    });
    return true;
  }
  if (a.kind != b.kind || a.index != b.index) return false;
  if (a.kind == ExprKind::kColumn) return a.levels_up == 0 && a.relation == relation_;
  if (a.type != b.type || a.function != b.function || a.negated != b.negated ||
      a.cast.fn != b.cast.fn || a.coerce_length != b.coerce_length ||
      a.input_collation != b.input_collation || a.args.size() != b.args.size())
    return false;
  for (size_t i = 0; i < a.args.size(); ++i) {
    if (!a.args[i] != !b.args[i]) return false;
    if (a.args[i] && !equal(*a.args[i], *b.args[i], params)) return false;
  }
  return true;
}

bool ExprMatcher::implies(const std::vector<const Expr*>& conditions, const Expr& predicate) const {
  const auto implied = [&](const ExprPtr& part) { return implies(conditions, *part); };
  if (predicate.kind == ExprKind::kAnd) return std::ranges::all_of(predicate.args, implied);
  if (predicate.kind == ExprKind::kOr && std::ranges::any_of(predicate.args, implied)) return true;
  return std::ranges::any_of(conditions, [&](const Expr* c) { return follows(*c, predicate); });
}

bool ExprMatcher::follows(const Expr& condition, const Expr& predicate) const {
  check_stack();
  const auto known = truth_test(condition), wanted = truth_test(predicate);
  if (known.second == wanted.second && same(*known.first, *wanted.first)) return true;
  const auto suffices = [&](const ExprPtr& part) { return follows(*part, predicate); };
  if (condition.kind == ExprKind::kAnd) return std::ranges::any_of(condition.args, suffices);
  if (condition.kind == ExprKind::kOr) return std::ranges::all_of(condition.args, suffices);
  if (predicate.kind == ExprKind::kOr)
    return std::ranges::any_of(predicate.args,
                               [&](const ExprPtr& part) { return follows(condition, *part); });
  if (proof_ != nullptr && proof_(*this, condition, predicate)) return true;
  // A row can be compared and still have null fields.
  if (predicate.kind == ExprKind::kIsNotNull && !is_row_type(predicate.args[0]->type.oid)) {
    const auto tested = [&](const ExprPtr& arg) { return same(*arg, *predicate.args[0]); };
    if (condition.kind == ExprKind::kInList ||
        (condition.kind == ExprKind::kAnyOf && condition.function && condition.function->strict))
      return tested(condition.args[0]);
    return condition.kind == ExprKind::kCall && condition.op != nullptr &&
           condition.function->strict && std::ranges::any_of(condition.args, tested);
  }
  for (const bool negated : {false, true}) {
    std::vector<ExprPtr> given_elements, stored_elements;
    const auto given = listed_values(condition, negated, &given_elements),
               stored = listed_values(predicate, negated, &stored_elements);
    if (given.empty() || stored.empty() || !same(*condition.args[0], *predicate.args[0])) continue;
    // IN follows from a part of its list, NOT IN from a longer list.
    return std::ranges::all_of(negated ? stored : given, [&](const ExprPtr& a) {
      return std::ranges::any_of(negated ? given : stored, [&](const ExprPtr& b) {
        return negated ? same(*b, *a) : same(*a, *b);
      });
    });
  }
  return false;
}

}  // namespace quorate::sql
