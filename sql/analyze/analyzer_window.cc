// Calls with OVER, and the WINDOW clause.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/catalog/released_builtins.h"

namespace quorate::sql {
namespace {

// A named window is bound again for each call, with the sub-queries in it and their windows.
constexpr size_t kBoundWindowsMax = 20'000;

struct WindowBuiltin {
  std::string_view name;
  WindowFunction function;
  Oid result;                  // 0: the type of the first argument
  size_t least = 0, most = 0;  // arguments
};

constexpr WindowBuiltin kWindowBuiltins[] = {
    {"row_number", WindowFunction::kRowNumber, oid::kInt8},
    {"rank", WindowFunction::kRank, oid::kInt8},
    {"dense_rank", WindowFunction::kDenseRank, oid::kInt8},
    {"percent_rank", WindowFunction::kPercentRank, oid::kFloat8},
    {"cume_dist", WindowFunction::kCumeDist, oid::kFloat8},
    {"ntile", WindowFunction::kNtile, oid::kInt4, 1, 1},
    {"lag", WindowFunction::kLag, 0, 1, 3},
    {"lead", WindowFunction::kLead, 0, 1, 3},
    {"first_value", WindowFunction::kFirstValue, 0, 1, 1},
    {"last_value", WindowFunction::kLastValue, 0, 1, 1},
    {"nth_value", WindowFunction::kNthValue, 0, 2, 2},
};

const WindowBuiltin* window_builtin(std::string_view name) {
  for (const WindowBuiltin& b : kWindowBuiltins)
    if (b.name == name) return &b;
  return nullptr;
}

// The grammar's frame options. Each bit for the end is twice that for the start.
constexpr int32_t kFrameRows = 0x4, kFrameGroups = 0x8, kFrameCurrent = 0x200,
                  kFramePreceding = 0x800, kFrameFollowing = 0x2000, kFrameNoCurrent = 0x8000,
                  kFrameNoGroup = 0x10000, kFrameNoTies = 0x20000;

}  // namespace

WindowFrame frame_of_options(int32_t options) {
  const auto bound = [](int32_t bits) {
    if (bits & kFrameCurrent) return WindowFrame::Bound::kCurrentRow;
    if (bits & kFramePreceding) return WindowFrame::Bound::kPreceding;
    if (bits & kFrameFollowing) return WindowFrame::Bound::kFollowing;
    return WindowFrame::Bound::kUnbounded;
  };
  WindowFrame frame;
  if (options & kFrameRows) frame.unit = WindowFrame::Unit::kRows;
  if (options & kFrameGroups) frame.unit = WindowFrame::Unit::kGroups;
  frame.start = bound(options);
  frame.end = bound(options >> 1);
  if (options & kFrameNoCurrent) frame.exclude = WindowFrame::Exclude::kCurrentRow;
  if (options & kFrameNoGroup) frame.exclude = WindowFrame::Exclude::kGroup;
  if (options & kFrameNoTies) frame.exclude = WindowFrame::Exclude::kTies;
  return frame;
}

Oid range_offset_type(Oid key) {
  switch (key) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
      return oid::kInt8;
    case oid::kFloat4:
    case oid::kFloat8:
      return oid::kFloat8;
    case oid::kNumeric:
      return oid::kNumeric;
    case oid::kDate:
    case oid::kTime:
    case oid::kTimetz:
    case oid::kTimestamp:
    case oid::kTimestamptz:
    case oid::kInterval:
      return oid::kInterval;
    default:
      return 0;
  }
}

bool is_window_function_name(std::string_view name) { return window_builtin(name) != nullptr; }

Result<WindowSource> Analyzer::named_window(const std::string& name, int32_t location) const {
  const auto found = scope_->windows.find(name);
  if (found != scope_->windows.end()) return found->second;
  return fail(sqlstate::kUndefinedObject, "window \"" + name + "\" does not exist", location);
}

Result<WindowSource> Analyzer::window_source(const PgQuery__WindowDef& d) const {
  const std::string name = text_of(d.refname);
  if (name.empty()) return WindowSource{&d, &d, &d};
  ASSIGN_OR_RETURN(WindowSource source, named_window(name, d.location));
  if (d.n_partition_clause > 0)
    return fail(sqlstate::kWindowingError,
                "cannot override PARTITION BY clause of window \"" + name + "\"", d.location);
  if (d.n_order_clause > 0 && source.order->n_order_clause > 0)
    return fail(sqlstate::kWindowingError,
                "cannot override ORDER BY clause of window \"" + name + "\"", d.location);
  if (source.frame->frame_options & kFrameGiven) {
    Status s =
        fail(sqlstate::kWindowingError,
             "cannot copy window \"" + name + "\" because it has a frame clause", d.location);
    if (!text_of(d.name).empty() || d.n_order_clause > 0 || (d.frame_options & kFrameGiven))
      return s;
    return std::move(s).with_hint("Omit the parentheses in this OVER clause.");
  }
  if (d.n_order_clause > 0) source.order = &d;
  source.frame = &d;
  return source;
}

Status Analyzer::window_clause(Node* const* nodes, size_t n) {
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__WindowDef& d = *nodes[i]->window_def;
    ASSIGN_OR_RETURN(WindowSource source, window_source(d));
    if (!scope_->windows.emplace(d.name, source).second)
      return fail(sqlstate::kWindowingError,
                  "window \"" + text_of(d.name) + "\" is already defined", d.location);
    // A window that no call uses is checked too.
    WindowCall call;
    std::vector<ExprPtr> parts;
    RETURN_IF_ERROR(bind_window(source, &call, &parts));
  }
  return {};
}

// `key`: the type of the ORDER BY column, for RANGE.
Result<ExprPtr> Analyzer::frame_offset(const Node* n, WindowFrame::Unit unit, Oid key) {
  const std::string word = unit == WindowFrame::Unit::kRows     ? "ROWS"
                           : unit == WindowFrame::Unit::kGroups ? "GROUPS"
                                                                : "RANGE";
  ASSIGN_OR_RETURN(ExprPtr e, expr_in(n, Place::kWindowDefinition));
  if (const Expr* bad = find_kind(*e, ExprKind::kAggregate))
    return fail(sqlstate::kGroupingError, "aggregate functions are not allowed in window " + word,
                bad->location);
  Status error;
  visit_expr(*e, [&](Expr& x, uint32_t depth) {
    if (error.ok() && x.kind == ExprKind::kColumn && x.levels_up == depth)
      error = fail(sqlstate::kInvalidColumnReference,
                   "argument of " + word + " must not contain variables", x.location);
  });
  RETURN_IF_ERROR(error);
  if (unit != WindowFrame::Unit::kRange) return coerce_int8(std::move(e), word);
  const std::string refusal =
      "RANGE with offset PRECEDING/FOLLOWING is not supported for column type " +
      format_type(key == oid::kVarchar ? oid::kText : key);
  Oid type = range_offset_type(key);
  if (type == 0) return fail(sqlstate::kFeatureNotSupported, refusal, e->location);
  if (type == oid::kInt8 && e->type.oid == oid::kUnknown) type = key;
  if (!can_coerce(*e, type, CastContext::kImplicit))
    return fail(sqlstate::kFeatureNotSupported,
                refusal + " and offset type " + format_type(e->type.oid), e->location)
        .with_hint("Cast the offset value to an appropriate type.");
  return coerce(std::move(e), Type{type, -1}, CastContext::kImplicit);
}

// Appends the window's keys and offsets to `parts`.
Status Analyzer::bind_window(const WindowSource& source, WindowCall* call,
                             std::vector<ExprPtr>* parts) {
  if (++bound_windows_ > kBoundWindowsMax)
    return resource_exhausted("statement too complex", sqlstate::kStatementTooComplex);
  const auto add_key = [&](const Node* n, bool order) -> Status {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(n, Place::kWindowDefinition));
    ASSIGN_OR_RETURN(e, resolve_unknown(std::move(e)));
    RETURN_IF_ERROR(check_sortable(e->type, order, e->location));
    parts->push_back(std::move(e));
    return {};
  };
  call->partition_keys = source.partition->n_partition_clause;
  for (size_t i = 0; i < call->partition_keys; ++i)
    RETURN_IF_ERROR(add_key(source.partition->partition_clause[i], false));
  for (size_t i = 0; i < source.order->n_order_clause; ++i) {
    const PgQuery__SortBy& s = *source.order->order_clause[i]->sort_by;
    RETURN_IF_ERROR(add_key(s.node, true));
    ASSIGN_OR_RETURN(SortItem item, sort_direction(s));
    call->order.push_back({item.descending, item.nulls_first});
  }
  const PgQuery__WindowDef& d = *source.frame;
  call->frame = frame_of_options(d.frame_options);
  if (call->frame.by_value() && call->order.size() != 1)
    return fail(sqlstate::kWindowingError,
                "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column",
                d.location);
  if (call->frame.unit == WindowFrame::Unit::kGroups && call->order.empty())
    return fail(sqlstate::kWindowingError, "GROUPS mode requires an ORDER BY clause", d.location);
  if (call->frame.by_value()) parts->back() = as_base_type(std::move(parts->back()));
  const Oid key = call->order.empty() ? 0 : parts->back()->type.oid;
  for (const Node* n : {d.start_offset, d.end_offset}) {
    if (n == nullptr) continue;
    ASSIGN_OR_RETURN(ExprPtr e, frame_offset(n, call->frame.unit, key));
    parts->push_back(std::move(e));
  }
  return {};
}

// Finds the function, casts the arguments in `e` and sets its type.
Status Analyzer::resolve_window_function(const PgQuery__FuncCall& f, const std::string& name,
                                         WindowCall* call, Expr* e) {
  std::vector<Oid> types;
  for (const ExprPtr& a : e->args) types.push_back(a->type.oid);
  if (is_aggregate_name(name)) {
    auto r = registry(written_schema(f.funcname, f.n_funcname), f.location)
                 .aggregate(name, types, f.agg_star != 0);
    if (!r.ok()) return at(r.status(), f.location);
    if (r->aggregate->ordered_set)
      return fail(sqlstate::kWrongObjectType,
                  "WITHIN GROUP is required for ordered-set aggregate " + name, f.location);
    if (is_recent_function(r->aggregate->oid))
      RETURN_IF_ERROR(allow_recent("this form of " + name + "()", f.location));
    call->aggregate = r->aggregate;
    call->name = r->aggregate->name;
    e->type = Type{r->result, -1};
    types = r->args;
  } else {
    const auto no_match = [&] {
      auto plain =
          resolve_function(name, types, false,
                           {true, registry(written_schema(f.funcname, f.n_funcname), f.location)
                                      .visible(name)
                                      .extensions});
      if (!plain.ok()) return at(plain.status(), f.location);
      return fail(
          sqlstate::kWrongObjectType,
          "OVER specified, but " + name + " is not a window function nor an aggregate function",
          f.location);
    };
    const WindowBuiltin* b = window_builtin(name);
    if (b == nullptr || types.size() < b->least || types.size() > b->most) return no_match();
    std::vector<Oid> wanted = types;
    if (const size_t count = b->result == 0 ? 1 : 0; count < wanted.size())
      wanted[count] = oid::kInt4;
    if (wanted.size() == 3) {
      const Oid both[] = {types[0], types[2]};
      auto common = common_type(name, both);
      if (!common.ok()) return no_match();
      wanted[0] = wanted[2] = *common;
    }
    if (b->result == 0 && wanted[0] == oid::kUnknown)
      return fail(sqlstate::kDatatypeMismatch,
                  "could not determine polymorphic type because input has type unknown");
    for (size_t i = 0; i < wanted.size(); ++i)
      if (!can_coerce(*e->args[i], wanted[i], CastContext::kImplicit)) return no_match();
    call->function = b->function;
    call->name = b->name;
    e->type = Type{b->result != 0 ? b->result : wanted[0], -1};
    types = std::move(wanted);
  }
  for (size_t i = 0; i < types.size(); ++i) {
    ASSIGN_OR_RETURN(e->args[i], coerce_argument(std::move(e->args[i]), Type{types[i], -1}));
  }
  call->arguments = types.size();
  return {};
}

Result<ExprPtr> Analyzer::window_call(const PgQuery__FuncCall& f, const std::string& name,
                                      std::vector<ExprPtr> args) {
  if (f.func_variadic) return unsupported("VARIADIC in a window function", f.location);
  auto call = std::make_shared<WindowCall>();
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kWindow;
  e->location = f.location;
  e->args = std::move(args);
  RETURN_IF_ERROR(resolve_window_function(f, name, call.get(), e.get()));
  if (f.over == nullptr)
    return fail(sqlstate::kWrongObjectType, "window function " + name + " requires an OVER clause",
                f.location);
  const char* missing = f.agg_distinct ? "DISTINCT is not implemented for window functions"
                        : f.n_agg_order > 0
                            ? "aggregate ORDER BY is not implemented for window functions"
                        : f.agg_filter != nullptr && call->aggregate == nullptr
                            ? "FILTER is not implemented for non-aggregate window functions"
                            : nullptr;
  if (missing != nullptr) return fail(sqlstate::kFeatureNotSupported, missing, f.location);
  for (const ExprPtr& a : e->args) {
    if (const Expr* bad = find_kind(*a, ExprKind::kSetReturning))
      return fail(sqlstate::kFeatureNotSupported,
                  "window function calls cannot contain set-returning function calls",
                  bad->location)
          .with_hint(
              "You might be able to move the set-returning function into a LATERAL FROM item.");
    if (const Expr* bad = find_kind(*a, ExprKind::kWindow))
      return fail(sqlstate::kWindowingError, "window function calls cannot be nested",
                  bad->location);
  }
  RETURN_IF_ERROR(check_window_place(scope_->place, f.location));
  if (f.agg_filter != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr filter, expr_in(f.agg_filter, Place::kFilter));
    ASSIGN_OR_RETURN(filter, coerce_bool(std::move(filter), "FILTER"));
    e->args.push_back(std::move(filter));
    call->has_filter = true;
  }
  const std::string window = text_of(f.over->name);
  ASSIGN_OR_RETURN(WindowSource source, window.empty() ? window_source(*f.over)
                                                       : named_window(window, f.over->location));
  RETURN_IF_ERROR(bind_window(source, call.get(), &e->args));
  e->window = std::move(call);
  scope_->query->has_windows = true;
  return e;
}

}  // namespace quorate::sql
