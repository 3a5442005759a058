#include "sql/analyze/ctid_ranges.h"

#include <algorithm>

#include "sql/analyze/ctid.h"
#include "values/types/array.h"
#include "values/types/extended/tid.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

// The offsets at which tools end a page: the most rows in a page of PostgreSQL, and the greatest
// smallint. Rows with an integer key have these offsets too.
constexpr uint32_t kUsualLastOffsets[] = {291, 32767};

Status ctid_range_refusal(std::string message) {
  return unimplemented(std::move(message))
      .with_hint("Use ranges from (page,0) to (page,0) that start at page 0, or the primary key.");
}

// --- when the statement runs ---

// Whether a range that the client may mean as whole pages ends at what may be a row's ctid.
bool is_ambiguous_range(const Datum& lower, const Datum& upper) {
  const std::optional<TidPair> from = pair_of_tid(lower), to = pair_of_tid(upper);
  if (!from || !to || !to->may_be_row()) return false;
  return (from->offset == 0 && from->block > 0) ||
         (from->offset == 1 && to->offset == 1 && from->block < to->block) ||
         (from->offset <= 1 && std::ranges::count(kUsualLastOffsets, to->offset) > 0);
}

// Gives a tid that compares with each row's ctid as the bound does with the row. The arguments are
// the bound, whether the key is an integer, whether it is a lower bound, and perhaps the upper one.
Result<Datum> compute_ctid_bound(EvalContext& context, std::span<const Datum> args) {
  if (args[0].is_null()) return Datum::null();
  const std::optional<TidPair> bound = pair_of_tid(args[0]);
  if (!bound) return args[0];
  const bool integer_key = args[1].as_bool(), is_lower = args[2].as_bool();
  if (args.size() > 3 && !args[3].is_null() && is_ambiguous_range(args[0], args[3]))
    return ctid_range_refusal("a range of ctid that ends within a page is not supported");
  if (bound->is_among_aliases()) {
    if (bound->may_be_row()) return unknown_ctid_error(args[0], context.io);
    if (is_lower)
      return ctid_range_refusal(
          "a range of ctid that starts at the page of a row's ctid is not supported");
  }
  if (integer_key && bound->may_be_row()) return args[0];
  // The rows lie just after (0,1).
  return bound->block == 0 && bound->offset <= 1 ? least_tid() : greatest_tid();
}

Result<Datum> compute_rows_may_follow(EvalContext&, std::span<const Datum> args) {
  const Datum greatest = greatest_tid();
  return Datum::of_bool(args[0].as_bytes() != greatest.as_bytes());
}

// Gives its argument: a tid, or an array of them.
Result<Datum> refuse_page_positions(EvalContext& context, std::span<const Datum> args) {
  const std::vector<Datum> tids = context.arg_types[0].oid == oid::kTid
                                      ? std::vector<Datum>{args[0]}
                                      : Array::open(args[0]).values;
  for (const Datum& tid : tids) {
    const std::optional<TidPair> pair = tid.is_null() ? std::nullopt : pair_of_tid(tid);
    if (pair && pair->may_be_row() && !pair->is_among_aliases())
      return ctid_range_refusal("a list of positions in pages is not supported for ctid");
  }
  return args[0];
}

// No statement can name these.
constexpr FunctionInfo kCtidBound{.oid = 13653,
                                  .name = "quorate.ctid_bound",
                                  .result = oid::kTid,
                                  .args = {oid::kTid, oid::kAny},
                                  .volatility = Volatility::kStable,
                                  .strict = false,
                                  .fn = compute_ctid_bound,
                                  .variadic = oid::kAny};
constexpr FunctionInfo kRowsMayFollow{.oid = 13654,
                                      .name = "quorate.rows_may_follow",
                                      .result = oid::kBool,
                                      .args = {oid::kTid},
                                      .volatility = Volatility::kStable,
                                      .fn = compute_rows_may_follow};
constexpr FunctionInfo kRowTids{.oid = 13655,
                                .name = "quorate.row_tid",
                                .result = oid::kAny,
                                .args = {oid::kAny},
                                .volatility = Volatility::kStable,
                                .fn = refuse_page_positions,
                                .wants_types = true};

// --- when it is analyzed ---

// Only then can a row's ctid be a plain pair. A hidden row id is too large for one.
bool has_integer_key(const Expr& ctid) {
  const Oid type = base_type(ctid.args[0]->type.oid);
  return ctid.args.size() == 1 && ctid.args[0]->kind == ExprKind::kColumn &&
         (type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8);
}

// Whether a copy of the expression has the same value, and no effect.
bool is_repeatable_bound(const Expr& e) {
  if (e.subquery != nullptr || e.aggregate != nullptr || e.window != nullptr ||
      e.kind == ExprKind::kSetReturning ||
      (e.function != nullptr && e.function->volatility == Volatility::kVolatile))
    return false;
  return std::ranges::all_of(e.args,
                             [](const ExprPtr& arg) { return !arg || is_repeatable_bound(*arg); });
}

bool is_ctid_bound(const Expr& e) { return e.kind == ExprKind::kCall && e.function == &kCtidBound; }

ExprPtr compare_with_page(ExprPtr e, const FindCtid& find_ctid) {
  using enum ComparisonKind;
  if (e->kind != ExprKind::kCall || e->op == nullptr || e->op->left != oid::kTid ||
      e->args.size() != 2 || is_ctid_bound(*e->args[0]) || is_ctid_bound(*e->args[1]))
    return e;
  const ComparisonKind kind = e->op->comparison;
  const bool greater = kind == kGreater || kind == kGreaterEqual;
  if (!greater && kind != kLess && kind != kLessEqual) return e;
  const Expr *left = find_ctid(*e->args[0]), *right = find_ctid(*e->args[1]);
  if ((left == nullptr) == (right == nullptr)) return e;
  ExprPtr& bound = e->args[left != nullptr ? 1 : 0];
  const bool is_lower = greater == (left != nullptr);
  const auto flag = [](bool on) { return make_const(Type{oid::kBool, -1}, Datum::of_bool(on)); };
  bound = make_expr(ExprKind::kCall, oid::kTid, std::move(bound),
                    flag(has_integer_key(left != nullptr ? *left : *right)), flag(is_lower));
  bound->function = &kCtidBound;
  if (!is_lower || !is_repeatable_bound(*bound)) return e;
  // This condition has no column of the table, so the planner can test it before it reads a row.
  ExprPtr may_follow = make_expr(ExprKind::kCall, oid::kBool, clone(*bound));
  may_follow->function = &kRowsMayFollow;
  return make_expr(ExprKind::kAnd, oid::kBool, std::move(may_follow), std::move(e));
}

// The bounds on integer keys among the conjuncts of `e`.
void find_integer_bounds(Expr& e, std::vector<Expr*>* lower, std::vector<Expr*>* upper) {
  if (is_ctid_bound(e)) {
    if (e.args[1]->value.as_bool()) (e.args[2]->value.as_bool() ? lower : upper)->push_back(&e);
  } else if (e.kind == ExprKind::kAnd || (e.kind == ExprKind::kCall && !is_ctid(e))) {
    for (const ExprPtr& arg : e.args) find_integer_bounds(*arg, lower, upper);
  }
}

// Lets the lower bound of a range look at the upper one.
void pair_ctid_bounds(Expr& conjunction) {
  std::vector<Expr*> lower, upper;
  find_integer_bounds(conjunction, &lower, &upper);
  if (upper.size() != 1 || !is_repeatable_bound(*upper[0])) return;
  for (Expr* bound : lower)
    if (bound->args.size() == 3) bound->args.push_back(clone(*upper[0]->args[0]));
}

// Whether the expression is a comparison of tids, or an AND or OR that has one near its top.
bool compares_tids(const Expr& e, int depth) {
  if (e.kind == ExprKind::kCall) return e.op != nullptr && e.op->left == oid::kTid;
  return depth > 0 && (e.kind == ExprKind::kAnd || e.kind == ExprKind::kOr) &&
         std::ranges::any_of(e.args,
                             [&](const ExprPtr& a) { return compares_tids(*a, depth - 1); });
}

}  // namespace

const Expr* ctid_behind(const Relation& relation, const Expr& column) {
  const Query* const q = relation.subquery.get();
  if (q == nullptr || column.index >= q->targets.size()) return nullptr;
  const Expr& target = *q->targets[column.index].expr;
  if (is_ctid(target)) return &target;
  if (target.kind != ExprKind::kColumn || target.levels_up > 0) return nullptr;
  return ctid_behind(q->relations[target.relation], target);
}

ExprPtr compare_with_pages(ExprPtr e, const FindCtid& find_ctid) {
  // BETWEEN SYMMETRIC makes two levels, and so does a rewritten comparison within an AND.
  if (!compares_tids(*e, 2)) return e;
  if (e->kind == ExprKind::kCall) return compare_with_page(std::move(e), find_ctid);
  for (ExprPtr& arg : e->args) arg = compare_with_pages(std::move(arg), find_ctid);
  if (e->kind == ExprKind::kAnd) pair_ctid_bounds(*e);
  return e;
}

ExprPtr without_page_positions(const Expr& ctid, ExprPtr tids) {
  if (has_integer_key(ctid) || is_ctid(*tids)) return tids;
  const Oid type = tids->type.oid;
  ExprPtr checked = make_expr(ExprKind::kCall, type, std::move(tids));
  checked->function = &kRowTids;
  return checked;
}

}  // namespace quorate::sql
