#include "sql/analyze/ctid_ranges.h"

#include <algorithm>

#include "fmt/format.h"
#include "sql/analyze/ctid.h"
#include "values/types/key_encoding.h"
#include "values/types/system/tid.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// The most rows in a page of PostgreSQL. From this offset on, a bound is the end of its page.
constexpr uint32_t kRowsInPageMax = 291;
// The keys that a point holds exactly.
constexpr int64_t kKeyInPointMax = int64_t{1} << 45;

Status ctid_range_refusal(std::string message) {
  return unimplemented(std::move(message))
      .with_hint("Use ranges from (page,0) to (page,0) that start at page 0, or the primary key.");
}

// --- when the statement runs ---

// Gives a tid that compares with each row's ctid as the bound does with the row. The arguments are
// the bound, whether it is a lower one, and whether the row that it names lies before the boundary.
// A row that is updated during a walk thus stays on its side.
Result<Datum> compute_ctid_bound(EvalContext& context, std::span<const Datum> args) {
  if (version_of_tid(args[0])) return tid_with_version(args[0], args[2].as_bool() ? UINT32_MAX : 0);
  const std::optional<TidPair> bound = pair_of_tid(args[0]);
  if (!bound || (bound->is_among_aliases() && bound->may_be_row()))
    return unknown_ctid_error(args[0], context.io);
  if (bound->is_among_aliases() && args[1].as_bool())
    return ctid_range_refusal(
        "a range of ctid that starts at the page of a row's ctid is not supported");
  if (bound->offset > 1 && bound->offset < kRowsInPageMax)
    return ctid_range_refusal("a range of ctid that starts or ends within a page is not supported");
  // The rows lie just after (0,1).
  return bound->block == 0 && bound->offset <= 1 ? least_tid() : greatest_tid();
}

// The argument is a lower bound from compute_ctid_bound().
Result<Datum> compute_rows_may_follow(EvalContext&, std::span<const Datum> args) {
  const Datum greatest = greatest_tid();
  return Datum::of_bool(args[0].as_bytes() != greatest.as_bytes());
}

Result<Datum> compute_place_of_row(EvalContext& context, std::span<const Datum> args) {
  BytesView rest = key_of_tid(args[0]);
  Datum key;
  const bool fits = decode_key(Type{oid::kInt8, -1}, rest, false, false, &key).ok() &&
                    rest.empty() && !key.is_null() && key.as_int() > 0 &&
                    key.as_int() <= kKeyInPointMax;
  return Datum::of_bytes(fits ? fmt::format("(0,{})", key.as_int())
                              : to_text(Type{oid::kTid, -1}, args[0], context.io));
}

// No statement can name these.
constexpr FunctionInfo kCtidBound{.oid = 13653,
                                  .name = "quorate.ctid_bound",
                                  .result = oid::kTid,
                                  .args = {oid::kTid, oid::kBool, oid::kBool},
                                  .volatility = Volatility::kStable,
                                  .fn = compute_ctid_bound};
constexpr FunctionInfo kRowsMayFollow{.oid = 13654,
                                      .name = "quorate.rows_may_follow",
                                      .result = oid::kBool,
                                      .args = {oid::kTid},
                                      .volatility = Volatility::kStable,
                                      .fn = compute_rows_may_follow};
constexpr FunctionInfo kPlaceOfRow{.oid = 13657,
                                   .name = "quorate.place_of_row",
                                   .result = oid::kText,
                                   .args = {oid::kTid},
                                   .volatility = Volatility::kStable,
                                   .fn = compute_place_of_row};

// --- when it is analyzed ---

template <class... Args>
ExprPtr call_for_ctid(const FunctionInfo& function, Args... args) {
  ExprPtr e = make_expr(ExprKind::kCall, function.result, std::move(args)...);
  e->function = &function;
  return e;
}

ExprPtr ctid_flag(bool on) { return make_const(Type{oid::kBool, -1}, Datum::of_bool(on)); }

// Whether the expression is a ctid, or takes one from a sub-query in FROM.
bool gives_ctid(const Expr& e, const RelationOf& relation_of) {
  if (is_ctid(e)) return true;
  const Relation* const relation = e.kind == ExprKind::kColumn ? relation_of(e) : nullptr;
  const Query* const q = relation != nullptr ? relation->subquery.get() : nullptr;
  if (q == nullptr || e.index >= q->targets.size()) return false;
  return gives_ctid(*q->targets[e.index].expr, [q](const Expr& column) {
    return column.levels_up == 0 ? &q->relations[column.relation] : nullptr;
  });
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

ExprPtr compare_with_page(ExprPtr e, const RelationOf& relation_of) {
  using enum ComparisonKind;
  if (e->kind != ExprKind::kCall || e->op == nullptr || e->op->left != oid::kTid ||
      e->args.size() != 2 || is_ctid_bound(*e->args[0]) || is_ctid_bound(*e->args[1]))
    return e;
  const ComparisonKind kind = e->op->comparison;
  const bool greater = kind == kGreater || kind == kGreaterEqual;
  if (!greater && kind != kLess && kind != kLessEqual) return e;
  const bool on_left = gives_ctid(*e->args[0], relation_of);
  if (on_left == gives_ctid(*e->args[1], relation_of)) return e;
  ExprPtr& bound = e->args[on_left ? 1 : 0];
  const bool is_lower = greater == on_left, strict = kind == kGreater || kind == kLess;
  bound = call_for_ctid(kCtidBound, std::move(bound), ctid_flag(is_lower),
                        ctid_flag(is_lower == strict));
  if (!is_lower || !is_repeatable_bound(*bound)) return e;
  // This condition has no column of the table, so the planner can test it before it reads a row.
  ExprPtr may_follow = call_for_ctid(kRowsMayFollow, clone(*bound));
  return make_expr(ExprKind::kAnd, oid::kBool, std::move(may_follow), std::move(e));
}

// Whether the expression is a comparison of tids, or an AND or OR that has one near its top.
bool compares_tids(const Expr& e, int depth) {
  if (e.kind == ExprKind::kCall) return e.op != nullptr && e.op->left == oid::kTid;
  return depth > 0 && (e.kind == ExprKind::kAnd || e.kind == ExprKind::kOr) &&
         std::ranges::any_of(e.args,
                             [&](const ExprPtr& a) { return compares_tids(*a, depth - 1); });
}

}  // namespace

ExprPtr compare_with_pages(ExprPtr e, const RelationOf& relation_of) {
  // BETWEEN SYMMETRIC makes two levels, and so does a rewritten comparison within an AND.
  if (!compares_tids(*e, 2)) return e;
  if (e->kind == ExprKind::kCall) return compare_with_page(std::move(e), relation_of);
  for (ExprPtr& arg : e->args) arg = compare_with_pages(std::move(arg), relation_of);
  return e;
}

ExprPtr show_first_page(ExprPtr text, const RelationOf& relation_of) {
  if (text->kind != ExprKind::kCast || text->args[0]->type.oid != oid::kTid) return text;
  const Expr& tid = *text->args[0];
  const Relation* const relation = tid.kind == ExprKind::kColumn ? relation_of(tid) : nullptr;
  // Constants and the values of a table's own columns keep their text.
  const bool of_row = is_ctid(tid) || tid.kind == ExprKind::kAggregate ||
                      tid.kind == ExprKind::kScalarSubquery || tid.kind == ExprKind::kParam ||
                      (relation != nullptr && relation->subquery != nullptr);
  return of_row ? call_for_ctid(kPlaceOfRow, std::move(text->args[0])) : std::move(text);
}

}  // namespace quorate::sql
