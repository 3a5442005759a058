#include "sql/eval/expr_eval.h"

#include <absl/container/inlined_vector.h>

#include "base/memory.h"
#include "base/work_meter.h"
#include "sql/analyze/query_walk.h"
#include "sql/catalog/routine.h"
#include "sql/eval/array_access.h"
#include "sql/eval/expr_node.h"
#include "sql/eval/stable_parts.h"
#include "values/functions/json/json_search.h"
#include "values/functions/large_call.h"
#include "values/functions/system/verify_function.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/geometry/shapes.h"
#include "values/types/record.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

// The results of volatile calls of which an expression has several copies, as CASE random() WHEN ...
// has. The copies have the same Node::shared.
struct SharedCalls {
  absl::InlinedVector<std::pair<uint32_t, Datum>, 2> results;
};

namespace {

constexpr size_t kArgsInline = 8;
using Node = CompiledExpr::Node;

bool fail(const Frame& f, Status s) {
  f.error = std::move(s);
  return false;
}

// Stands at every kLevelsPerStackCheck-th level, so that usual expressions pay nothing.
constexpr size_t kLevelsPerStackCheck = 32;
bool eval_deep(const Node& n, const Frame& f, Datum* out) {
  check_stack();
  return n.run_unchecked(n, f, out);
}

// Wherever an expression is evaluated it can be interrupted.
bool run_root(const Node& n, const Frame& f, Datum* out) try {
  const Interruptible scope;
  count_work(kByteWork);
  const AllocationLimit limit(f.context != nullptr ? f.context->io.memory_limit
                                                   : limits::kStatementBytesMax);
  return n.run(n, f, out);
} catch (const Refusal& refusal) {
  return fail(f, refusal.status());
}

// A plan's constants are given as views, so that no statement changes their counts or opens them.
bool eval_const(const Node& n, const Frame&, Datum* out) {
  *out = n.value.holds_bytes() ? Datum::view(n.value.as_bytes()) : n.value;
  return true;
}

bool eval_param(const Node& n, const Frame& f, Datum* out) {
  if (n.slot.index >= f.params.size()) return fail(f, internal_error("a parameter has no value"));
  *out = f.params[n.slot.index];
  return true;
}

bool eval_slot0(const Node& n, const Frame& f, Datum* out) {
  *out = f.row[n.slot.index];
  return true;
}

bool eval_slot(const Node& n, const Frame& f, Datum* out) {
  const Frame* level = &f;
  for (uint32_t i = 0; i < n.slot.level; ++i) level = level->outer;
  *out = level->row[n.slot.index];
  return true;
}

// Evaluates into `values`; *null tells whether any is null.
bool eval_args(const Node& n, const Frame& f, Datum* values, bool* null) {
  *null = false;
  for (size_t i = 0; i < n.args.size(); ++i) {
    if (!run(*n.args[i], f, &values[i])) return false;
    *null |= values[i].is_null();
  }
  return true;
}

// Only IN has arguments.
bool eval_subquery(const Node& n, const Frame& f, Datum* out) {
  absl::InlinedVector<Datum, 2> left(n.args.size());
  bool null = false;
  if (!eval_args(n, f, left.data(), &null)) return false;
  if (f.subqueries == nullptr) return fail(f, unimplemented("a sub-query in this place"));
  Result<Datum> value = f.subqueries->evaluate(n.slot.index, f, {left.data(), left.size()});
  if (!value.ok()) return fail(f, value.status());
  *out = std::move(*value);
  return true;
}

// The stable ones give the transaction its number at their first call.
bool has_effect(const FunctionInfo& function) {
  return function.volatility == Volatility::kVolatile || function.name == kStoredRoutinePrefix ||
         function.name.starts_with("txid_current") ||
         function.name.starts_with("pg_current_xact_id");
}

bool call(const Node& n, const Frame& f, std::span<const Datum> args, Datum* out) {
  if (n.function->wants_types) {
    f.context->arg_types = n.arg_types;
    f.context->result_type = n.type;
    f.context->result_fields = n.fields.get();
  }
  f.context->collation = n.collation;
  size_t bytes = 0;
  // Whoever reads all of an opened value counts that work, and most calls read a small part.
  for (const Datum& arg : args) bytes += arg.opened() == nullptr ? size_of(arg) : 0;
  count_work(kCallWork + bytes);
  Result<Datum> r = bytes < kLargeCallBytes || n.kind != ExprKind::kCall || has_effect(*n.function)
                        ? n.function->fn(*f.context, args)
                        : large_call(*n.function, n.arg_types, n.type, *f.context, args);
  if (!r.ok()) return fail(f, r.status());
  *out = std::move(*r);
  return true;
}

bool call_once(const Node& n, const Frame& f, std::span<const Datum> args, Datum* out) {
  if (f.context->rehearses) {
    // A routine stops by itself where it would have an effect.
    if (n.function->name == kStoredRoutinePrefix) return call(n, f, args, out);
    return fail(f, failed_precondition("this call is not rehearsed"));
  }
  if (n.shared == 0) return call(n, f, args, out);
  for (const auto& [number, value] : f.shared_calls->results) {
    if (number != n.shared) continue;
    *out = value;
    return true;
  }
  if (!call(n, f, args, out)) return false;
  f.shared_calls->results.emplace_back(n.shared, out->own());
  return true;
}

// The root of an expression that has shared calls.
bool eval_sharing_calls(const Node& n, const Frame& f, Datum* out) {
  SharedCalls calls;
  f.shared_calls = &calls;
  return run(*n.args[0], f, out);
}

// A call's result may be a view of an argument that stands in this function's array, short bytes
// inline: views point to what outlives the array, because arguments themselves are views or
// counted.
template <auto kCall, size_t kInline = kArgsInline>
bool eval_call(const Node& n, const Frame& f, Datum* out) {
  const size_t count = n.args.size();
  Datum small[kInline];
  std::vector<Datum> large;
  Datum* values = small;
  if (kInline == kArgsInline && count > kArgsInline) {
    large.resize(count);
    values = large.data();
  }
  bool null = false;
  if (!eval_args(n, f, values, &null)) return false;
  if (null && n.function->strict) {
    *out = Datum::null();
    return true;
  }
  if (!kCall(n, f, {values, count}, out)) return false;
  if (out->is_view()) *out = std::move(*out).own();
  return true;
}

bool eval_compare_int(const Node& n, const Frame& f, Datum* out) {
  Datum a, b;
  if (!run(*n.args[0], f, &a) || !run(*n.args[1], f, &b)) return false;
  if (a.is_null() || b.is_null()) {
    *out = Datum::null();
    return true;
  }
  const int64_t x = a.as_int(), y = b.as_int();
  bool r = false;
  switch (n.comparison) {
    case ComparisonKind::kEqual:
      r = x == y;
      break;
    case ComparisonKind::kNotEqual:
      r = x != y;
      break;
    case ComparisonKind::kLess:
      r = x < y;
      break;
    case ComparisonKind::kLessEqual:
      r = x <= y;
      break;
    case ComparisonKind::kGreater:
      r = x > y;
      break;
    default:
      r = x >= y;
      break;
  }
  *out = Datum::of_bool(r);
  return true;
}

// AND and OR: the first argument that decides, else null where one is.
bool eval_until(const Node& n, const Frame& f, bool decides, Datum* out) {
  count_work(kByteWork * n.args.size());
  bool null = false;
  for (const auto& arg : n.args) {
    Datum v;
    if (!run(*arg, f, &v)) return false;
    if (v.is_null()) {
      null = true;
    } else if (v.as_bool() == decides) {
      *out = Datum::of_bool(decides);
      return true;
    }
  }
  *out = null ? Datum::null() : Datum::of_bool(!decides);
  return true;
}

bool eval_and(const Node& n, const Frame& f, Datum* out) { return eval_until(n, f, false, out); }

bool eval_or(const Node& n, const Frame& f, Datum* out) { return eval_until(n, f, true, out); }

bool eval_not(const Node& n, const Frame& f, Datum* out) {
  if (!run(*n.args[0], f, out)) return false;
  if (!out->is_null()) *out = Datum::of_bool(!out->as_bool());
  return true;
}

// IS [NOT] NULL, TRUE, FALSE, UNKNOWN. A row value is null when all its fields are.
bool eval_is(const Node& n, const Frame& f, Datum* out) {
  Datum v;
  if (!run(*n.args[0], f, &v)) return false;
  bool r = false;
  const bool record = is_row_type(n.args[0]->type.oid) && !n.whole_value && !v.is_null();
  switch (n.kind) {
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
      if (record) {
        if (n.kind == ExprKind::kIsNotNull) v = named_record(n.args[0]->type.oid, v, f.context->io);
        r = true;
        for (const RecordField& field : open_record(v))
          r = r && field.value.is_null() == (n.kind == ExprKind::kIsNull);
      } else {
        r = v.is_null() == (n.kind == ExprKind::kIsNull);
      }
      break;
    case ExprKind::kIsTrue:
      r = !v.is_null() && v.as_bool();
      break;
    case ExprKind::kIsNotTrue:
      r = v.is_null() || !v.as_bool();
      break;
    case ExprKind::kIsFalse:
      r = !v.is_null() && !v.as_bool();
      break;
    case ExprKind::kIsNotFalse:
      r = v.is_null() || v.as_bool();
      break;
    case ExprKind::kIsUnknown:
      r = v.is_null();
      break;
    case ExprKind::kIsNotUnknown:
      r = !v.is_null();
      break;
    default:
      UNREACHABLE("not an IS test");
  }
  *out = Datum::of_bool(r);
  return true;
}

// Whether the node's "=" holds between two values that are not null.
bool equals(const Node& n, const Frame& f, std::span<const Datum> pair, bool* equal) {
  Datum out;
  if (!call(n, f, pair, &out)) return false;
  *equal = !out.is_null() && out.as_bool();
  return true;
}

bool eval_distinct(const Node& n, const Frame& f, Datum* out) {
  Datum v[2];
  bool null = false;
  if (!eval_args(n, f, v, &null)) return false;
  bool distinct = v[0].is_null() != v[1].is_null();
  if (!null) {
    bool equal = false;
    if (!equals(n, f, v, &equal)) return false;
    distinct = !equal;
  }
  *out = Datum::of_bool(distinct == (n.kind == ExprKind::kDistinct));
  return true;
}

bool eval_case(const Node& n, const Frame& f, Datum* out) {
  count_work(kByteWork * n.args.size());
  size_t i = 0;
  for (; i + 1 < n.args.size(); i += 2) {
    Datum when;
    if (!run(*n.args[i], f, &when)) return false;
    if (!when.is_null() && when.as_bool()) return run(*n.args[i + 1], f, out);
  }
  if (i < n.args.size()) return run(*n.args[i], f, out);
  *out = Datum::null();
  return true;
}

bool eval_coalesce(const Node& n, const Frame& f, Datum* out) {
  count_work(kByteWork * n.args.size());
  for (const auto& arg : n.args) {
    if (!run(*arg, f, out)) return false;
    if (!out->is_null()) return true;
  }
  return true;
}

bool eval_nullif(const Node& n, const Frame& f, Datum* out) {
  Datum v[2];
  bool null = false;
  if (!eval_args(n, f, v, &null)) return false;
  if (!null) {
    bool equal = false;
    if (!equals(n, f, v, &equal)) return false;
    if (equal) {
      *out = Datum::null();
      return true;
    }
  }
  *out = std::move(v[0]);
  return true;
}

bool eval_extreme(const Node& n, const Frame& f, Datum* out) {
  *out = Datum::null();
  for (const auto& arg : n.args) {
    Datum v;
    if (!run(*arg, f, &v)) return false;
    if (v.is_null()) continue;
    if (!out->is_null()) {
      count_work(kItemWork + size_of(v));
      int c = compare(n.type.oid, n.order, v, *out);
      if (n.kind == ExprKind::kGreatest ? c <= 0 : c >= 0) continue;
    }
    *out = std::move(v);
  }
  return true;
}

// ARRAY[[1, 2], [3, 4]]: one dimension more than its parts have.
bool nest_arrays(const Frame& f, Oid element, const std::vector<Datum>& parts, Datum* out) {
  Array whole;
  whole.element = element;
  for (const Datum& part : parts) {
    Array inner = part.is_null() ? Array() : Array::open(part);
    if (&part == &parts.front()) {
      whole.dimensions = inner.dimensions;
    } else if (inner.dimensions != whole.dimensions) {
      return fail(f, Status(StatusCode::kInvalidArgument, sqlstate::kArraySubscriptError,
                            "multidimensional arrays must have array expressions with matching "
                            "dimensions"));
    }
    for (Datum& v : inner.values) whole.values.push_back(std::move(v));
  }
  if (whole.dimensions.size() >= static_cast<size_t>(kArrayDimensionsMax)) {
    return fail(f, Status(StatusCode::kInvalidArgument, sqlstate::kProgramLimitExceeded,
                          "number of array dimensions exceeds the maximum allowed (6)"));
  }
  if (!whole.dimensions.empty())
    whole.dimensions.insert(whole.dimensions.begin(), {static_cast<int32_t>(parts.size()), 1});
  *out = whole.to_datum();
  return true;
}

bool eval_array(const Node& n, const Frame& f, Datum* out) {
  std::vector<Datum> elements(n.args.size());
  bool null = false;
  if (!eval_args(n, f, elements.data(), &null)) return false;
  if (!n.args.empty() && n.arg_types[0].oid == n.type.oid)
    return nest_arrays(f, element_type(n.type.oid), elements, out);
  *out = Array::of(element_type(n.type.oid), std::move(elements)).to_datum();
  return true;
}

bool eval_row(const Node& n, const Frame& f, Datum* out) {
  std::vector<Datum> fields(n.args.size());
  bool null = false;
  if (!eval_args(n, f, fields.data(), &null)) return false;
  std::vector<Oid> types;
  for (const Type& t : n.arg_types) types.push_back(t.oid);
  *out = make_record(types, fields, n.names);
  return true;
}

bool eval_field(const Node& n, const Frame& f, Datum* out) {
  Datum record;
  if (!run(*n.args[0], f, &record)) return false;
  *out = Datum::null();
  if (record.is_null()) return true;
  auto fields = open_record(record);
  if (n.slot.index >= fields.size()) return true;
  *out = fields[n.slot.index].value.own();
  if (!out->is_null() && stored_as(fields[n.slot.index].type) != stored_as(n.type.oid))
    return fail(
        f, invalid_argument("attribute " + std::to_string(n.slot.index + 1) + " has wrong type",
                            sqlstate::kDatatypeMismatch));
  return true;
}

bool eval_any_all(const Node& n, const Frame& f, Datum* out) {
  const bool any = n.kind == ExprKind::kAnyOf;
  Datum v[2];
  if (!run(*n.args[0], f, &v[0])) return false;
  Datum array;
  if (!run(*n.args[1], f, &array)) return false;
  *out = Datum::null();
  if (array.is_null()) return true;
  bool null = false;
  const Array opened = Array::open(array);
  for (const Datum& element : opened.values) {
    v[1] = element;
    Datum r;
    if ((v[0].is_null() || v[1].is_null()) && n.function->strict) {
      null = true;
      continue;
    }
    if (!call(n, f, {v, 2}, &r)) return false;
    if (r.is_null()) {
      null = true;
    } else if (r.as_bool() == any) {
      *out = Datum::of_bool(any);
      return true;
    }
  }
  if (!null) *out = Datum::of_bool(!any);
  return true;
}

bool eval_in_list(const Node& n, const Frame& f, Datum* out) {
  Datum v[2];
  if (!run(*n.args[0], f, &v[0])) return false;
  bool null = v[0].is_null();
  for (size_t i = 1; i < n.args.size() && !v[0].is_null(); ++i) {
    if (!run(*n.args[i], f, &v[1])) return false;
    if (v[1].is_null()) {
      null = true;
      continue;
    }
    bool equal = false;
    if (!equals(n, f, v, &equal)) return false;
    if (equal) {
      *out = Datum::of_bool(!n.negated);
      return true;
    }
  }
  *out = null ? Datum::null() : Datum::of_bool(n.negated);
  return true;
}

template <Datum (*kAccess)(const Datum&, std::span<const int64_t>)>
bool eval_subscript(const Node& n, const Frame& f, Datum* out) {
  Datum array, index;
  if (!run(*n.args[0], f, &array)) return false;
  *out = Datum::null();
  int64_t subscripts[2 * kArrayDimensionsMax] = {};
  for (size_t i = 1; i < n.args.size(); ++i) {
    if (!run(*n.args[i], f, &index)) return false;
    if (array.is_null() || index.is_null()) return true;
    subscripts[i - 1] = index.as_int();
  }
  *out = kAccess(array, {subscripts, n.args.size() - 1});
  return true;
}

// `doc -> 'a' -> 1 ->> 'b'` as one search, which copies none of the parts on its way. The node is the
// last step, and its first argument the step before.
bool find_in_jsonb(const Node& n, const Frame& f, Datum* document,
                   std::optional<JsonbReader>* reader, BytesView* found) {
  const Node& before = *n.args[0];
  if (before.function != nullptr && is_jsonb_step(*before.function) && before.args.size() == 2) {
    check_stack();
    if (!find_in_jsonb(before, f, document, reader, found)) return false;
  } else {
    if (!run(before, f, document)) return false;
    if (!document->is_null()) *found = reader->emplace(*document).text();
  }
  Datum key;
  if (!run(*n.args[1], f, &key)) return false;
  count_work(kCallWork);
  *found = found->empty() || key.is_null() ? BytesView() : jsonb_step(**reader, *found, key);
  return true;
}

bool eval_jsonb_steps(const Node& n, const Frame& f, Datum* out) {
  Datum document;
  std::optional<JsonbReader> reader;
  BytesView found;
  if (!find_in_jsonb(n, f, &document, &reader, &found)) return false;
  Result<Datum> value = json_result(found, n.type.oid == oid::kText);
  if (!value.ok()) return fail(f, value.status());
  *out = std::move(*value);
  return true;
}

bool eval_cast(const Node& n, const Frame& f, Datum* out) {
  Datum v;
  if (!run(*n.args[0], f, &v)) return false;
  if (v.is_null()) {
    *out = Datum::null();
    return true;
  }
  if (n.cast.fn != nullptr) {
    count_work(kCallWork + size_of(v));
    const IoContext& io = f.context->io;
    Result<Datum> r = size_of(v) < kLargeCallBytes
                          ? n.cast.fn(io, n.source_type, n.type, n.is_explicit, v)
                          : large_cast(n.cast.fn, io, n.source_type, n.type, n.is_explicit, v);
    if (!r.ok()) return fail(f, r.status());
    // The result may look into `v`, which ends here when its bytes stand inside it or are counted.
    v = std::move(*r).own();
  }
  if (n.coerce_length) {
    Result<Datum> r = length_coercion(f.context->io, n.type, n.is_explicit, std::move(v));
    if (!r.ok()) return fail(f, r.status());
    v = std::move(*r);
  }
  *out = std::move(v);
  return true;
}

// From the base type. Null is checked too.
bool eval_to_domain(const Node& n, const Frame& f, Datum* out) {
  if (!run(*n.args[0], f, out)) return false;
  Status s = check_domain(n.type.oid, *out, f.context->io);
  return s.ok() || fail(f, std::move(s));
}

struct Compiler {
  const SlotFinder& find;
  const SubqueryPlanner& plan_subquery;
  Status error;
  bool effects = false;
  uint64_t slots_read = 0;
  bool volatile_routine = false, has_subquery = false;
  bool volatile_call = false, stable_routine = false, keeps_its_turn = false;
  bool shares_calls = false;
  size_t depth = 0;

  std::unique_ptr<Node> compile(const Expr& e);
  bool choose(const Expr& e, Node& n);
  bool choose_call(const Expr& e, Node& n);
  bool choose_subquery(const Expr& e, Node& n);
  void fold(Node& n, const Expr& e);
};

bool refuse(Compiler& c, Status s) {
  if (c.error.ok()) c.error = std::move(s);
  return false;
}

std::unique_ptr<Node> Compiler::compile(const Expr& e) {
  count_work(kCallWork);
  auto n = std::make_unique<Node>();
  n->type = e.type;
  n->kind = e.kind;
  n->collation = e.input_collation == kDefaultCollation ? 0 : e.input_collation.id();
  if (auto slot = find(e)) {
    n->slot = *slot;
    slots_read |= uint64_t{1} << (slot->index % 64);
    n->kind = ExprKind::kColumn;
    n->run = slot->level == 0 ? eval_slot0 : eval_slot;
    return n;
  }
  if (stack_room() < kStackMarginBytes) {
    refuse(*this, too_deep());
    return nullptr;
  }
  ++depth;
  for (const ExprPtr& arg : e.args) {
    auto child = compile(*arg);
    if (child == nullptr) return nullptr;
    n->arg_types.push_back(arg->type);
    n->args.push_back(std::move(child));
  }
  const bool checks_stack = depth-- % kLevelsPerStackCheck == 0;
  if (!choose(e, *n)) return nullptr;
  fold(*n, e);
  n->given = n->run == eval_const || n->run == eval_param ||
             (n->run == eval_cast && n->cast.fn == nullptr && n->args[0]->given);
  n->stable = !e.subquery && (e.function == nullptr || !has_effect(*e.function)) &&
              std::ranges::all_of(n->args, [](const auto& arg) { return arg->stable; });
  if (!n->stable) keep_stable_parts(*n, e);
  if (checks_stack && !n->args.empty()) n->run_unchecked = std::exchange(n->run, eval_deep);
  return n;
}

bool Compiler::choose_call(const Expr& e, Node& n) {
  n.function = e.function;
  if (e.function == nullptr || e.function->fn == nullptr) {
    return refuse(*this,
                  unimplemented(e.function == nullptr ? "this expression"
                                                      : std::string(e.function->name) + "() here"));
  }
  n.run = n.args.size() <= 2 ? &eval_call<call, 2> : &eval_call<call>;
  if (has_effect(*e.function)) {
    n.run = eval_call<call_once>;
    n.shared = e.index;
    shares_calls |= n.shared != 0;
    const bool is_routine = e.function->name == kStoredRoutinePrefix;
    volatile_call |= e.function->volatility == Volatility::kVolatile;
    volatile_routine |= is_routine && e.function->volatility == Volatility::kVolatile;
    stable_routine |= is_routine && e.function->volatility == Volatility::kStable;
    keeps_its_turn |= e.function->name == "set_config";
    effects = true;
  }
  if (is_jsonb_step(*e.function)) n.run = eval_jsonb_steps;
  const bool comparison = e.op != nullptr && e.op->comparison >= ComparisonKind::kEqual &&
                          e.op->comparison <= ComparisonKind::kGreaterEqual && e.args.size() == 2;
  if (comparison) {
    auto plain_int = [](Oid t) {
      return t == oid::kInt2 || t == oid::kInt4 || t == oid::kInt8 || t == oid::kOid;
    };
    if (plain_int(e.args[0]->type.oid) && plain_int(e.args[1]->type.oid)) {
      n.comparison = e.op->comparison;
      n.run = eval_compare_int;
    }
  }
  return true;
}

bool Compiler::choose_subquery(const Expr& e, Node& n) {
  if (!plan_subquery) return refuse(*this, unimplemented("a sub-query in this place"));
  const Result<uint32_t> number = plan_subquery(e);
  if (!number.ok()) return refuse(*this, number.status());
  n.slot.index = *number;
  n.run = eval_subquery;
  has_subquery = true;
  visit_query(*e.subquery, [this](Expr& inner, uint32_t) {
    keeps_its_turn |=
        inner.function != nullptr && inner.function->volatility == Volatility::kVolatile;
  });
  slots_read = ~uint64_t{0};
  return true;
}

bool Compiler::choose(const Expr& e, Node& n) {
  n.negated = e.negated;
  compiled_so_far().routine_calls +=
      e.kind == ExprKind::kConst && e.index != 0;  // see called_routine()
  if (e.function != nullptr) compiled_so_far().add(*e.function);
  compiled_so_far().user_type_values += is_user_type(e.type.oid);
  n.fields = e.fields;
  n.whole_value = e.whole_value;
  switch (e.kind) {
    case ExprKind::kConst:
      n.value = e.value;
      n.run = eval_const;
      return true;
    case ExprKind::kParam:
      n.slot.index = e.index;
      n.run = eval_param;
      return true;
    case ExprKind::kCall:
      return choose_call(e, n);
    case ExprKind::kCast:
      n.cast = e.cast;
      n.is_explicit = e.is_explicit;
      n.coerce_length = e.coerce_length;
      n.source_type = e.args[0]->type;
      n.run = is_domain(e.type.oid) ? eval_to_domain : eval_cast;
      return true;
    case ExprKind::kAnd:
      n.run = eval_and;
      return true;
    case ExprKind::kOr:
      n.run = eval_or;
      return true;
    case ExprKind::kNot:
      n.run = eval_not;
      return true;
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
    case ExprKind::kIsTrue:
    case ExprKind::kIsNotTrue:
    case ExprKind::kIsFalse:
    case ExprKind::kIsNotFalse:
    case ExprKind::kIsUnknown:
    case ExprKind::kIsNotUnknown:
      n.run = eval_is;
      return true;
    case ExprKind::kDistinct:
    case ExprKind::kNotDistinct:
      n.function = e.function;
      n.run = eval_distinct;
      return true;
    case ExprKind::kCase:
      n.run = eval_case;
      return true;
    case ExprKind::kCoalesce:
      n.run = eval_coalesce;
      return true;
    case ExprKind::kNullIf:
      n.function = e.function;
      n.run = eval_nullif;
      return true;
    case ExprKind::kGreatest:
    case ExprKind::kLeast:
      if (compare_fn(e.type.oid) == nullptr)
        return refuse(*this, unimplemented("GREATEST of a type without an order"));
      if (e.input_collation == kConflictingCollation) {
        EvalContext open;
        open.collation = e.input_collation;
        return refuse(*this, open.order().status());
      }
      n.order = order_of_collation(e.input_collation);
      n.run = eval_extreme;
      return true;
    case ExprKind::kArray:
      n.run = eval_array;
      return true;
    case ExprKind::kRow:
      if (!e.value.is_null())
        for (const Datum& name : Array::open(e.value).values) n.names.emplace_back(name.as_bytes());
      n.run = eval_row;
      return true;
    case ExprKind::kField:
      n.slot.index = e.index;
      n.run = eval_field;
      return true;
    case ExprKind::kAnyOf:
    case ExprKind::kAllOf:
      n.function = e.function;
      n.run = eval_any_all;
      return true;
    case ExprKind::kSubscript:
      if (e.function != nullptr) return choose_call(e, n);
      n.run = e.slice ? &eval_subscript<array_slice_at> : &eval_subscript<array_element_at>;
      if (type_info(e.args[0]->type.oid).category == 'G') n.run = &eval_subscript<shape_element_at>;
      return true;
    case ExprKind::kInList:
      n.function = e.function;
      n.run = eval_in_list;
      if (std::all_of(n.args.begin() + 1, n.args.end(),
                      [](const auto& arg) { return arg->run == eval_const; }))
        sort_constant_list(n, e);
      return true;
    case ExprKind::kColumn:
      // A row gets it when it is written, after its checks.
      if (e.type.oid == oid::kXid)
        return refuse(*this, unimplemented("xmin in a condition on a new row"));
      return refuse(*this, internal_error("a column is not available where it is used"));
    case ExprKind::kScalarSubquery:
    case ExprKind::kExists:
    case ExprKind::kInSubquery:
    case ExprKind::kArraySubquery:
      return choose_subquery(e, n);
    case ExprKind::kAggregate:
      return refuse(*this, internal_error("an aggregate is not available where it is used"));
    case ExprKind::kWindow:
      return refuse(*this, unimplemented("window function"));
    case ExprKind::kSetReturning:
      return refuse(*this, unimplemented("set-returning function in this place"));
    case ExprKind::kDefault:
      return refuse(*this, internal_error("DEFAULT was not replaced"));
    case ExprKind::kCurrentOf:
      return refuse(*this, unimplemented("WHERE CURRENT OF"));
  }
  UNREACHABLE("expression kind");
}

// Immutable operations over constants are done once. An error stays for the execution, which may
// never get there.
void Compiler::fold(Node& n, const Expr& e) {
  if (n.run == eval_const || n.run == eval_param || n.args.empty()) return;
  const bool foldable =
      e.kind == ExprKind::kCall && e.function->volatility == Volatility::kImmutable;
  const bool cast =
      e.kind == ExprKind::kCast && (e.cast.fn == nullptr || e.args[0]->type.oid == oid::kUnknown ||
                                    type_info(e.type.oid).rep == Rep::kInt);
  const bool time =
      type_info(e.type.oid).category == 'D' || type_info(e.args[0]->type.oid).category == 'D';
  if (!foldable && !(cast && !time)) return;
  for (const auto& arg : n.args) {
    if (arg->run != eval_const) return;
  }
  EvalContext context;
  Frame frame;
  frame.context = &context;
  Datum v;
  if (!run_root(n, frame, &v)) return;
  n.value = std::move(v).own();
  n.args.clear();
  n.run = eval_const;
}

}  // namespace

Result<CompiledExpr> CompiledExpr::compile(const Expr& e, const SlotFinder& find,
                                           const SubqueryPlanner& plan_subquery) {
  Compiler compiler{find, plan_subquery, {}};
  auto root = compiler.compile(e);
  if (root == nullptr) return compiler.error;
  CompiledExpr out;
  out.slots_read_ = compiler.slots_read;
  out.has_subquery_ = compiler.has_subquery;
  out.calls_volatile_ = compiler.volatile_call;
  out.calls_stable_routine_ = compiler.stable_routine;
  out.keeps_its_turn_ = compiler.keeps_its_turn;
  out.has_effects_ = compiler.effects;
  out.needs_single_rows_ = compiler.volatile_routine;
  if (compiler.shares_calls) {
    auto sharing = std::make_unique<Node>();
    sharing->run = eval_sharing_calls;
    sharing->type = root->type;
    sharing->args.push_back(std::move(root));
    root = std::move(sharing);
  }
  out.root_ = std::shared_ptr<const Node>(std::move(root));
  return out;
}

Type CompiledExpr::type() const { return root_->type; }
bool CompiledExpr::eval(const Frame& frame, Datum* out) const {
  return run_root(*root_, frame, out);
}

Result<Datum> CompiledExpr::value_for(std::span<const Datum> row, EvalContext* context) const {
  Frame frame;
  frame.row = row;
  frame.context = context;
  Datum value;
  if (!eval(frame, &value)) return frame.error;
  return std::move(value).own();
}

bool CompiledExpr::holds(const Frame& frame) const {
  Datum v;
  if (!run_root(*root_, frame, &v)) return false;
  return !v.is_null() && v.as_bool();
}

std::optional<uint32_t> CompiledExpr::plain_slot() const {
  if (root_ == nullptr || root_->run != eval_slot0) return std::nullopt;
  return root_->slot.index;
}

std::optional<uint32_t> CompiledExpr::plain_parameter() const {
  if (root_ == nullptr || root_->run != eval_param) return std::nullopt;
  return root_->slot.index;
}

bool CompiledExpr::is_plain_input() const {
  const Node* n = root_.get();
  while (n != nullptr && n->run == eval_cast) n = n->args[0].get();
  return n != nullptr && (n->run == eval_const || n->run == eval_param);
}

bool CompiledExpr::is_constant() const { return root_->run == eval_const; }
const Datum* CompiledExpr::constant() const { return is_constant() ? &root_->value : nullptr; }

void CompiledCounts::add(const FunctionInfo& function) {
  waiting_calls += function.waits;
  seldom_waiting_calls += function.waits_seldom;
  if (function.volatility != Volatility::kVolatile) return;
  const bool verifies = function.name == kVerifyName;
  ++(verifies ? verify_calls : volatile_calls);
  routine_calls += verifies || function.runs_queries;
}

CompiledCounts& compiled_so_far() {
  thread_local CompiledCounts counts;
  return counts;
}

}  // namespace quorate::sql
