#include "sql/analyze/normal/sameness.h"

#include "base/stack.h"
#include "sql/analyze/routines.h"
#include "sql/analyze/stored_expr.h"

namespace quorate::sql::normal {
namespace {

Result<ExprPtr> bind_over(const std::string& sql, const CatalogPtr& catalog,
                          const Subject& subject) {
  const TableDescriptor none;
  const TablePtr table(TablePtr(), subject.table != nullptr ? subject.table : &none);  // borrowed
  return subject.use == Subject::Use::kTrigger ? bind_trigger_condition(sql, table, catalog)
                                               : bind_stored(sql, table, catalog, subject.type);
}

bool same_result(const Expr& a, const Expr& b) {
  return a.type == b.type && a.collate == b.collate;
}

std::set<Oid> routines_in(const std::string& sql) {
  const std::vector<Oid> called = routines_called(sql);
  return {called.begin(), called.end()};
}

// The two forms differ in shape, in casts and in the types that IN compares in, but not in these.
struct Ingredients {
  explicit Ingredients(const Expr& e) {
    add_columns_read(e, &columns);
    walk(e, [&](const Expr& x) {
      if (x.op != nullptr && x.op->comparison != ComparisonKind::kNone &&
          !is_extension_type(x.op->left))
        return;
      // The grammar may take a sign into its number.
      if (x.op != nullptr && x.op->name == "-" && x.args.size() == 1 &&
          find_kind(x, ExprKind::kColumn) == nullptr)
        return;
      if (x.op != nullptr)
        operators.insert(std::max(x.op->oid, x.op->negator));
      else if (x.function != nullptr)
        functions.insert(x.function->oid);
    });
  }
  bool operator==(const Ingredients&) const = default;

  std::set<uint32_t> columns;
  std::set<Oid> functions, operators;
};

bool is_quantified(const Expr& e) {
  return e.kind == ExprKind::kAnyOf || e.kind == ExprKind::kAllOf;
}

// False if it has no opposite.
bool negate(Expr& e) {
  if (e.kind == ExprKind::kDistinct) {
    e.kind = ExprKind::kNotDistinct;
    return true;
  }
  const OperatorInfo* negator = e.op != nullptr ? find_operator(e.op->negator) : nullptr;
  if (negator == nullptr || !(is_quantified(e) || e.kind == ExprKind::kCall)) return false;
  if (is_quantified(e)) e.kind = e.kind == ExprKind::kAnyOf ? ExprKind::kAllOf : ExprKind::kAnyOf;
  e.op = negator;
  e.function = find_function(negator->function);
  return true;
}

// x = ANY (ARRAY[a, b]) becomes x = a OR x = b, where that stays small.
void spell_out(ExprPtr& e) {
  constexpr size_t kItemsMax = 16;
  const Expr &left = *e->args[0], &list = *e->args[1];
  if (list.kind != ExprKind::kArray || list.args.empty() || list.args.size() > kItemsMax ||
      element_type(list.args[0]->type.oid) != 0 || calls_volatile(left) ||
      find_kind(left, ExprKind::kAnd) != nullptr || find_kind(left, ExprKind::kOr) != nullptr)
    return;
  ExprPtr all = make_expr(e->kind == ExprKind::kAnyOf ? ExprKind::kOr : ExprKind::kAnd, oid::kBool);
  for (ExprPtr& item : e->args[1]->args) {
    Expr& one = *all->args.emplace_back(
        make_expr(ExprKind::kCall, oid::kBool, clone(left), std::move(item)));
    one.function = e->function;
    one.input_collation = e->input_collation;
  }
  e = std::move(all->args.size() == 1 ? all->args[0] : all);
}

// Gives one shape to the ways in which the two forms say the same.
void level_out(ExprPtr& e) {
  check_stack();
  if (e->kind == ExprKind::kNot && negate(*e->args[0])) e = ExprPtr(std::move(e->args[0]));
  for (ExprPtr& arg : e->args) level_out(arg);
  if (is_quantified(*e)) spell_out(e);
  if (e->kind != ExprKind::kAnd && e->kind != ExprKind::kOr) return;
  for (ExprPtr& arg : std::exchange(e->args, {})) {
    if (arg->kind == e->kind)
      std::ranges::move(arg->args, std::back_inserter(e->args));
    else
      e->args.push_back(std::move(arg));
  }
}

}  // namespace

bool same_stored(const std::string& a, const std::string& b, const TableDescriptor& table,
                 const CatalogPtr& catalog) {
  if (a == b || a.empty() || b.empty()) return a == b;
  Result<ExprPtr> x = bind_over(a, catalog, {&table}), y = bind_over(b, catalog, {&table});
  if (!x.ok() || !y.ok()) return false;
  level_out(*x);
  level_out(*y);
  return same_result(**x, **y) && ExprMatcher(0).same(**x, **y);
}

bool can_replace(const std::string& a, const std::string& b, const CatalogPtr& catalog,
                 const Subject& subject) {
  if (a == b) return true;
  // The normal form may repeat the operand of an IN.
  constexpr size_t kGrowthMax = 16, kAlwaysShortBytes = 256;
  if (a.size() > std::max(kGrowthMax * b.size(), kAlwaysShortBytes)) return false;
  const Result<ExprPtr> x = bind_over(a, catalog, subject), y = bind_over(b, catalog, subject);
  if (!x.ok() || !y.ok() || (*x)->type.oid != (*y)->type.oid ||
      is_immutable(**x) != is_immutable(**y) || routines_in(a) != routines_in(b) ||
      Ingredients(**x) != Ingredients(**y))
    return false;
  const ExprMatcher matcher(0);
  if (subject.use == Subject::Use::kKey) return same_result(**x, **y) && matcher.same(**x, **y);
  return subject.use != Subject::Use::kPredicate ||
         (matcher.implies({x->get()}, **y) && matcher.implies({y->get()}, **x));
}

}  // namespace quorate::sql::normal
