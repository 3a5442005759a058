#include "sql/analyze/ctid_ranges.h"

#include <algorithm>
#include <map>
#include <set>

#include "fmt/format.h"
#include "sql/analyze/ctid.h"
#include "values/types/array.h"
#include "values/types/system/tid.h"
#include "values/types/text_io.h"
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

// The arguments are a lower bound from compute_ctid_bound(), and the table's OID.
Result<Datum> compute_rows_may_follow(EvalContext& context, std::span<const Datum> args) {
  const Datum least = least_tid(), greatest = greatest_tid();
  if (args[0].as_bytes() == least.as_bytes() && context.io.tid_aliases != nullptr)
    context.io.tid_aliases->walked_table = static_cast<Oid>(args[1].as_int());
  return Datum::of_bool(args[0].as_bytes() != greatest.as_bytes());
}

// For a range without rows: gives false, unless a walk seems to start here because the first row's
// ctid shows this page. The arguments are the lower bound, the table's OID and the first ctid.
Result<Datum> refuse_late_start(EvalContext& context, std::span<const Datum> args) {
  const TidAliases* const session = context.io.tid_aliases;
  const std::optional<TidPair> start = pair_of_tid(args[0]), first = pair_of_tid(args[2]);
  if (start && first && start->offset == 0 && start->block == first->block &&
      (session == nullptr || session->walked_table != args[1].as_int()))
    return ctid_range_refusal(
        "a walk over ctid that starts at the page of the first row's ctid is not supported");
  return Datum::of_bool(false);
}

// Whether the pairs count through the first positions of pages. The rows of a table with an integer
// key have such pairs too, but theirs continue to offset 32,768 before the next page begins.
bool counts_through_pages(const std::vector<TidPair>& pairs) {
  constexpr uint32_t kFewestPositions = 50;
  std::map<uint32_t, std::set<uint32_t>> pages;
  for (const TidPair& pair : pairs) pages[pair.block].insert(pair.offset);
  uint32_t last_before = 0;
  for (const auto& [block, offsets] : pages) {
    const uint32_t first = *offsets.begin(), last = *offsets.rbegin();
    if (first > 1 || last < kFewestPositions || offsets.size() != last - first + 1 ||
        !TidPair{block, last + 1}.may_be_row())
      continue;
    if (first == 0 || last == last_before || (block > 0 && last == kUsualLastOffsets[0]))
      return true;
    last_before = last;
  }
  return false;
}

Status page_positions_refusal() {
  return ctid_range_refusal("a list of positions in pages is not supported for ctid");
}

// Gives its first argument: a tid, or an array of them. The second is whether the key is an integer.
Result<Datum> refuse_page_positions(EvalContext& context, std::span<const Datum> args) {
  const std::vector<Datum> tids = context.arg_types[0].oid == oid::kTid
                                      ? std::vector<Datum>{args[0]}
                                      : Array::open(args[0]).values;
  std::vector<TidPair> pairs;
  for (const Datum& tid : tids)
    if (const auto pair = tid.is_null() ? std::nullopt : pair_of_tid(tid)) pairs.push_back(*pair);
  const auto is_of_key = [](const TidPair& p) { return p.may_be_row() && !p.is_among_aliases(); };
  if (args[1].as_bool() ? counts_through_pages(pairs) : std::ranges::any_of(pairs, is_of_key))
    return page_positions_refusal();
  return args[0];
}

Result<Datum> compute_place_of_row(EvalContext& context, std::span<const Datum> args) {
  const std::optional<TidPair> pair = pair_of_tid(args[0]);
  const std::optional<int64_t> key = pair ? pair->key() : std::nullopt;
  return Datum::of_bytes(key ? fmt::format("(0,{})", *key)
                             : to_text(Type{oid::kTid, -1}, args[0], context.io));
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
                                      .args = {oid::kTid, oid::kOid},
                                      .volatility = Volatility::kStable,
                                      .fn = compute_rows_may_follow};
constexpr FunctionInfo kRowTids{.oid = 13655,
                                .name = "quorate.row_tid",
                                .result = oid::kAny,
                                .args = {oid::kAny, oid::kBool},
                                .volatility = Volatility::kStable,
                                .fn = refuse_page_positions,
                                .wants_types = true};
constexpr FunctionInfo kLateStart{.oid = 13656,
                                  .name = "quorate.late_start",
                                  .result = oid::kBool,
                                  .args = {oid::kTid, oid::kOid, oid::kTid},
                                  .volatility = Volatility::kStable,
                                  .fn = refuse_late_start};
constexpr FunctionInfo kPlaceOfRow{.oid = 13657,
                                   .name = "quorate.place_of_row",
                                   .result = oid::kText,
                                   .args = {oid::kTid},
                                   .volatility = Volatility::kStable,
                                   .fn = compute_place_of_row};

// --- when it is analyzed ---

// Only then can a row's ctid be a plain pair. A hidden row id is too large for one.
bool has_integer_key(const Expr& ctid) {
  const Oid type = base_type(ctid.args[0]->type.oid);
  return ctid.args.size() == 1 && ctid.args[0]->kind == ExprKind::kColumn &&
         (type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8);
}

template <class... Args>
ExprPtr call_for_ctid(const FunctionInfo& function, Args... args) {
  ExprPtr e = make_expr(ExprKind::kCall, function.result, std::move(args)...);
  e->function = &function;
  return e;
}

ExprPtr ctid_flag(bool on) { return make_const(Type{oid::kBool, -1}, Datum::of_bool(on)); }

// The ctid that an expression is, or that it takes from a sub-query in FROM.
struct CtidSource {
  const Expr* ctid = nullptr;       // null: the expression is none
  const Relation* table = nullptr;  // null: not known
};

CtidSource find_ctid_source(const Expr& e, const RelationOf& relation_of) {
  if (is_ctid(e)) return {&e, relation_of(*find_kind(e, ExprKind::kColumn))};
  const Relation* const relation = e.kind == ExprKind::kColumn ? relation_of(e) : nullptr;
  const Query* const q = relation != nullptr ? relation->subquery.get() : nullptr;
  if (q == nullptr || e.index >= q->targets.size()) return {};
  return find_ctid_source(*q->targets[e.index].expr, [q](const Expr& column) {
    return column.levels_up == 0 ? &q->relations[column.relation] : nullptr;
  });
}

// (SELECT ctid FROM table ORDER BY key LIMIT 1), with the privileges and policies of `table`.
ExprPtr first_ctid_of(const Relation& table) {
  auto q = std::make_unique<Query>();
  Relation& copy = q->relations.emplace_back();
  copy.alias = table.alias;
  copy.columns = table.columns;
  copy.table = table.table;
  copy.access = table.access;
  q->from = std::make_unique<FromNode>();
  q->from->relation = 0;
  q->targets.push_back({make_ctid(*table.table, 0), "ctid"});
  q->targets.push_back({std::move(key_columns(*table.table, 0)[0]), "", true});
  q->order_by.push_back({.target = 1});
  q->limit = make_const(Type{oid::kInt8, -1}, Datum::of_int(1));
  ExprPtr e = make_expr(ExprKind::kScalarSubquery, oid::kTid);
  e->subquery = std::move(q);
  return e;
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

ExprPtr compare_with_page(ExprPtr e, const RelationOf& relation_of, bool may_query) {
  using enum ComparisonKind;
  if (e->kind != ExprKind::kCall || e->op == nullptr || e->op->left != oid::kTid ||
      e->args.size() != 2 || is_ctid_bound(*e->args[0]) || is_ctid_bound(*e->args[1]))
    return e;
  const ComparisonKind kind = e->op->comparison;
  const bool greater = kind == kGreater || kind == kGreaterEqual;
  if (!greater && kind != kLess && kind != kLessEqual) return e;
  const CtidSource left = find_ctid_source(*e->args[0], relation_of),
                   right = find_ctid_source(*e->args[1], relation_of);
  const bool on_left = left.ctid != nullptr;
  if (on_left == (right.ctid != nullptr)) return e;
  const CtidSource& source = on_left ? left : right;
  ExprPtr& bound = e->args[on_left ? 1 : 0];
  const bool is_lower = greater == on_left, integer_key = has_integer_key(*source.ctid);
  bound = call_for_ctid(kCtidBound, std::move(bound), ctid_flag(integer_key), ctid_flag(is_lower));
  if (!is_lower || !is_repeatable_bound(*bound)) return e;
  const bool knows_table = source.table != nullptr && source.table->table != nullptr;
  const ExprPtr table =
      make_const(Type{oid::kOid, -1}, Datum::of_int(knows_table ? source.table->table->oid : 0));
  // This condition has no column of the table, so the planner can test it before it reads a row.
  ExprPtr may_follow = call_for_ctid(kRowsMayFollow, clone(*bound), clone(*table));
  if (integer_key && knows_table && may_query)
    may_follow = make_expr(ExprKind::kOr, oid::kBool, std::move(may_follow),
                           call_for_ctid(kLateStart, clone(*bound->args[0]), clone(*table),
                                         first_ctid_of(*source.table)));
  return make_expr(ExprKind::kAnd, oid::kBool, std::move(may_follow), std::move(e));
}

bool guards_start(const Expr& e) {
  return e.kind == ExprKind::kOr && e.args.back()->function == &kLateStart;
}

// The bounds on integer keys among the conjuncts of `e`.
void find_integer_bounds(Expr& e, std::vector<Expr*>* lower, std::vector<Expr*>* upper) {
  if (is_ctid_bound(e)) {
    if (e.args[1]->value.as_bool()) (e.args[2]->value.as_bool() ? lower : upper)->push_back(&e);
  } else if (e.kind == ExprKind::kAnd || guards_start(e) ||
             (e.kind == ExprKind::kCall && !is_ctid(e))) {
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

ExprPtr compare_with_pages(ExprPtr e, const RelationOf& relation_of, bool may_query) {
  // BETWEEN SYMMETRIC makes two levels, and so does a rewritten comparison within an AND.
  if (!compares_tids(*e, 2)) return e;
  if (e->kind == ExprKind::kCall) return compare_with_page(std::move(e), relation_of, may_query);
  for (ExprPtr& arg : e->args) arg = compare_with_pages(std::move(arg), relation_of, may_query);
  if (e->kind == ExprKind::kAnd) pair_ctid_bounds(*e);
  return e;
}

ExprPtr without_page_positions(const Expr& ctid, ExprPtr tids) {
  const Type type = tids->type;
  if (is_ctid(*tids) || (has_integer_key(ctid) && type.oid == oid::kTid)) return tids;
  ExprPtr checked = call_for_ctid(kRowTids, std::move(tids), ctid_flag(has_integer_key(ctid)));
  checked->type = type;
  return checked;
}

Status refuse_assembled_tids(const Expr& listed) {
  const Expr* text = &listed;
  while (text->kind == ExprKind::kCast) text = text->args[0].get();
  if (text->kind != ExprKind::kCall || text->function == nullptr) return {};
  const std::string_view name = text->op != nullptr ? text->op->name : text->function->name;
  return name == "format" || name == "concat" || name == "||" ? page_positions_refusal() : Status();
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
