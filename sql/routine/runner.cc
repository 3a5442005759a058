#include "sql/routine/runner.h"

#include <absl/cleanup/cleanup.h>

#include "base/memory.h"
#include "base/work_meter.h"
#include "runtime/large_stack.h"
#include "sql/catalog/collation.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/operator.h"
#include "sql/routine/extension_calls.h"
#include "sql/routine/interpreter.h"
#include "sql/routine/vector_trigger.h"
#include "values/functions/system/verify_function.h"
#include "values/types/array.h"
#include "values/types/ranges/ranges.h"
#include "values/types/record.h"
#include "values/types/text_io.h"

namespace quorate::sql::routine {
namespace {

constexpr size_t kCallDepthMax = 1000;
// What one statement may need (base/stack.h).
constexpr size_t kStackReserveBytes = 9u << 20;
constexpr size_t kCachedMax = 1024;  // programs of a session, conversions and row types

Result<Datum> construct(const RoutineDescriptor& r, std::span<const Datum> args) {
  if (!is_user_multirange(r.result)) return construct_range(r.result, args);
  const bool as_given = !args.empty() && (args[0].is_null() || is_user_range(r.parameters[0].type));
  return as_given ? args[0].own() : construct_multirange(r.result, args);
}

uint64_t remote_requests_of(const ExecContext* context) {
  return context != nullptr && context->txn != nullptr ? context->txn->stats().remote_requests : 0;
}

Result<bool> changes_row(const TriggerCall& call) {
  const char* needed = call.event != TriggerEvent::kUpdate              ? "on update"
                       : call.trigger->timing != TriggerTiming::kBefore ? "before update"
                       : !call.trigger->for_each_row                    ? "for each row"
                                                                        : nullptr;
  if (needed != nullptr)
    return invalid_argument(fmt::format("{}: must be called {}",
                                        builtin_trigger_name(kSuppressRedundantUpdates), needed),
                            sqlstate::kTriggerProtocolViolated);
  const ShapePtr shape = shape_of_table(*call.table);
  const Datum old = Value::table_row(*call.table, shape, call.old_row, true).datum(),
              row = Value::table_row(*call.table, shape, call.new_row, true).datum();
  return old.as_bytes() != row.as_bytes();
}

}  // namespace

uint64_t Runner::generation() {
  const CatalogPtr& now = host.catalog();
  if (catalog_.owner_before(now) || now.owner_before(catalog_)) {
    catalog_ = now;
    std::string key = host.key_tells_catalog() ? host.plan_key() : std::string();
    if (!key.empty() && key == catalog_key_) return generation_;
    catalog_key_ = std::move(key);
    programs_.clear();
    conversions_.clear();
    null_rows_.clear();
    ++generation_;
  }
  return generation_;
}

std::string Runner::context() const {
  std::string out;
  for (auto a = stack.rbegin(); a != stack.rend(); ++a)
    out.append(out.empty() ? "" : "\n").append((*a)->where());
  return out;
}

Status Runner::located(Status error) const {
  if (error.ok() || !error.fields().where.empty()) return error;
  return std::move(error).with_position(0).with_where(context());
}

int32_t Runner::trigger_depth() const {
  return static_cast<int32_t>(
      std::ranges::count_if(stack, [](const Activation* a) { return a->trigger != nullptr; }));
}

Status Runner::check_may_wait() const {
  if (may_wait) return {};
  // kAborted, so that no handler takes it for the function's own error.
  return aborted(
      "a domain constraint whose function runs queries or long loops is not supported yet for this "
      "input value",
      sqlstate::kFeatureNotSupported);
}

Status Runner::rest() {
  constexpr uint64_t kTicksWithoutWaiting = 100'000;
  if (rehearses() && !on_trial) return runtime::Fiber::wait(breathe(*rehearsal));
  return may_wait ? host.breathe() : ticks_ > kTicksWithoutWaiting ? check_may_wait() : Status();
}

Status Runner::enter_without_waiting(absl::FunctionRef<Status()> work) {
  Status done;
  may_wait = false;
  const absl::Cleanup leave = [this] { may_wait = true; };
  ticks_ = 0;
  runtime::run_with_stack(2 * kStackReserveBytes, [&] { done = enter(work); });
  return done.code() == StatusCode::kAborted ? failed_precondition(done.message(), done.sqlstate())
                                             : done;
}

Status Runner::enter(absl::FunctionRef<Status()> work) {
  if (rehearses() && !runtime::Fiber::inside()) return not_rehearsed();
  const AllocationLimit::Lifted lifted;  // of the calling expression
  if (may_wait && !runtime::Fiber::inside()) return enter_without_waiting(work);
  if (depth >= kCallDepthMax || runtime::Fiber::stack_left() < kStackReserveBytes)
    return resource_exhausted("stack depth limit exceeded", sqlstate::kStatementTooComplex);
  RETURN_IF_ERROR(tick());
  const TypeScope types(host.eval().io.types);
  // Its expressions and queries can be interrupted. What stands between them has to clean up.
  const Interruptible between(false);
  count_work(kCallWork);
  const RunningExecution none(this, nullptr);
  ++depth;
  // The host must get to clean up.
  const Status done = host.nested([&work]() -> Status {
    try {
      return work();
    } catch (const Refusal& refusal) {
      return refusal.status();
    }
  });
  --depth;
  return done;
}

Result<RoutinePtr> Runner::routine(Oid oid) const {
  if (RoutinePtr r = find_routine(*host.catalog(), oid)) return r;
  return not_found(fmt::format("function with OID {} does not exist", oid),
                   sqlstate::kUndefinedFunction);
}

Result<std::shared_ptr<Program>> Runner::program(const RoutinePtr& r, const ArgumentTypes& types,
                                                 Oid collation, Oid trigger) {
  generation();
  auto key = std::tuple(r->oid, trigger, types);
  if (collation != 0) std::get<2>(key).push_back(collation);
  if (const auto known = programs_.find(key); known != programs_.end()) return known->second;
  if (rehearses()) return not_rehearsed();
  AnalyzeContext context = host.analyze_context();
  auto made = compile(r, types, context);
  if (!made.ok()) return Status(made.status()).with_position(0);
  // EvalContext::collation is 0 for the default too. A conflict leaves each type its own.
  if (std::ranges::any_of(types, is_collatable) && collation != kConflictingCollation)
    (*made)->collation = collation != 0 ? collation : kDefaultCollation;
  if (programs_.size() >= kCachedMax) programs_.clear();
  return programs_[std::move(key)] = *made;
}

// At READ COMMITTED each statement of a volatile routine has a snapshot of its own, for which nothing
// can be fetched ahead.
Status Runner::check_may_rehearse(Oid oid) const {
  if (!rehearses()) return {};
  if ((rehearsal == nullptr && !on_trial) || !may_wait || host.catalog() == nullptr)
    return not_rehearsed();
  const RoutinePtr r = find_routine(*host.catalog(), oid);
  if (r == nullptr || r->is_procedure()) return not_rehearsed();
  const bool may_change =
      r->language == Language::kC ||
      (!on_trial && rehearsal->txn->isolation() == txn::Isolation::kReadCommitted);
  return r->volatility == 'v' && may_change ? not_rehearsed() : Status();
}

Result<Datum> Runner::call(const EvalContext& caller, std::span<const Datum> args) {
  RETURN_IF_ERROR(check_may_rehearse(static_cast<Oid>(args.back().as_int())));
  return call_from_expression(caller, args, nullptr);
}

Result<std::unique_ptr<RowGenerator>> Runner::call_set(const EvalContext& caller,
                                                       std::span<const Datum> args) {
  RETURN_IF_ERROR(check_may_rehearse(static_cast<Oid>(args.back().as_int())));
  if (args.back().as_int() == kVerifyRoutine)
    return host.verify(args.size() > 1 ? args.data() : nullptr);
  auto rows = std::make_unique<RowSet>(host, 1);
  RETURN_IF_ERROR(call_from_expression(caller, args, rows.get()));
  return std::unique_ptr<RowGenerator>(std::move(rows));
}

Result<Datum> Runner::call_from_expression(const EvalContext& caller, std::span<const Datum> args,
                                           RowSet* rows) {
  const auto oid = static_cast<Oid>(args.back().as_int());
  args = args.first(args.size() - 1);
  // The routine may keep them beyond the calling statement.
  std::vector<Datum> resolved;
  if (std::ranges::any_of(args, &Datum::deferred)) {
    resolved.assign(args.begin(), args.end());
    for (Datum& arg : resolved) arg.resolve();
    args = resolved;
  }
  ArgumentTypes types;
  for (size_t i = 0; i < args.size(); ++i) types.push_back(caller.arg_types[i].oid);
  const Oid collation = caller.collation;
  ExecContext* const looking = rehearses() ? nullptr : running;
  const uint64_t remote_before = remote_requests_of(looking);
  const uint64_t plans_before = plans_made;
  Datum result;
  RETURN_IF_ERROR(enter([&]() -> Status {
    if (oid == kInlineBlock) {
      ASSIGN_OR_RETURN(result,
                       run_block(args[0].as_bytes(), static_cast<int32_t>(args[1].as_int())));
      return {};
    }
    ASSIGN_OR_RETURN(const RoutinePtr r, routine(oid));
    if (depth != unchecked_depth) RETURN_IF_ERROR(host.may_call(*r, 0));
    ASSIGN_OR_RETURN(result, invoke(r, args, types, collation, rows));
    return {};
  }));
  if (remote_requests_of(looking) > remote_before)
    RETURN_IF_ERROR(look_ahead(looking, plans_made != plans_before));
  return result;
}

Status Runner::look_ahead(ExecContext* caller, bool has_planned) {
  const AllocationLimit::Lifted lifted;  // of the calling expression
  return interruptibly(
      [&] { return runtime::Fiber::wait(look_ahead_after_call(caller, has_planned)); });
}

Result<Datum> Runner::invoke(const RoutinePtr& r, std::span<const Datum> args,
                             const ArgumentTypes& types, Oid collation, RowSet* rows) {
  if (r->is_aggregate()) return aggregate(*r, args[0], std::span(types).subspan(1), collation);
  if (r->is_constructor()) return construct(*r, args);
  if (r->result == oid::kTrigger)
    return invalid_argument("trigger functions can only be called as triggers",
                            sqlstate::kFeatureNotSupported);
  Datum result;
  RETURN_IF_ERROR(host.as_routine(*r, [&]() -> Status {
    if (r->language == Language::kC) {
      ASSIGN_OR_RETURN(result, call_library_function(host.eval(), *r, args, rows));
      return {};
    }
    ASSIGN_OR_RETURN(auto body, program(r, types, collation, 0));
    ASSIGN_OR_RETURN(result, r->language == Language::kSql
                                 ? SqlFunction(*this, std::move(body), args).run(rows)
                                 : Interpreter(*this, std::move(body), args).run(rows));
    return {};
  }));
  return result;
}

Result<Datum> Runner::run_block(std::string_view text, int32_t position) {
  auto r = std::make_shared<RoutineDescriptor>();
  r->name = "inline_code_block";
  r->language = Language::kPlpgsql;
  r->result = oid::kVoid;
  r->body = text;
  std::shared_ptr<Program> body;
  {
    AnalyzeContext context = host.analyze_context();
    const auto made = compile(r, {}, context);
    if (!made.ok()) return from_body(made.status(), position);
    body = *made;
  }
  return Interpreter(*this, body, {}).run(nullptr);
}

Result<bool> Runner::fire(const TriggerCall& call, std::span<Datum> result) {
  if (call.trigger->function == kSuppressRedundantUpdates) return changes_row(call);
  if (call.trigger->function == kUpdateVector || call.trigger->function == kUpdateVectorByColumn) {
    const Alphabet alphabet = Collations(host.catalog().get(), *call.table).ascii_letters()
                                  ? Alphabet::kAscii
                                  : Alphabet::kUnicode;
    RETURN_IF_ERROR(
        interruptibly([&] { return update_vector(host.eval(), alphabet, call, result); }));
    return true;
  }
  if (const TriggerFunction* own = find_trigger_function(call.trigger->function)) {
    RETURN_IF_ERROR(fire_extension_trigger(host.eval(), *own, call, result));
    return true;
  }
  bool kept = false;
  RETURN_IF_ERROR(enter([&]() -> Status {
    ASSIGN_OR_RETURN(const RoutinePtr r, routine(call.trigger->function));
    return host.as_routine(*r, [&]() -> Status {
      ASSIGN_OR_RETURN(auto body, program(r, {}, 0, call.trigger->oid));
      ASSIGN_OR_RETURN(kept, Interpreter(*this, body, {}).run_trigger(call, result));
      return {};
    });
  }));
  return kept;
}

Result<Datum> Runner::call_support(Oid function, std::span<const Datum> args,
                                   const ArgumentTypes& types, Oid collation, Oid result) {
  RETURN_IF_ERROR(tick());
  const FunctionInfo* builtin = find_function(function);
  if (builtin == nullptr) {
    ASSIGN_OR_RETURN(const RoutinePtr r, routine(function));
    return invoke(r, args, types, collation, nullptr);
  }
  std::vector<Type> full;
  for (Oid type : types) full.push_back({type, -1});
  EvalContext& eval = host.eval();
  eval.arg_types = full;
  eval.collation = collation;
  eval.result_type = Type{result, -1};
  ASSIGN_OR_RETURN(const Datum value, builtin->fn(eval, args));
  return value.own();
}

// `rows`: an array with a record of the arguments for each row of the group.
Result<Datum> Runner::aggregate(const RoutineDescriptor& r, const Datum& rows,
                                std::span<const Oid> arguments, Oid collation) {
  const AggregateDefinition& a = r.aggregate;
  const auto is_strict = [&](Oid function) {
    const RoutinePtr own = find_routine(*host.catalog(), function);
    const FunctionInfo* builtin = find_function(function);
    return own ? own->strict : builtin != nullptr && builtin->strict;
  };
  for (const Oid function : {a.transition, a.final_function})
    if (const RoutinePtr own = find_routine(*host.catalog(), function))
      RETURN_IF_ERROR(host.may_call(*own, r.ownership.owner));
  ASSIGN_OR_RETURN(const Oid state_type, actual_type(r, arguments, a.state_type));
  ArgumentTypes types{state_type};
  for (Oid type : arguments) types.push_back(type);
  std::vector<Datum> args(types.size());
  if (a.initial) {
    ASSIGN_OR_RETURN(args[0], input_text(Type{state_type, -1}, *a.initial, host.eval().io));
  }
  const bool strict = is_strict(a.transition);
  bool begun = a.initial.has_value();
  const Array all = rows.is_null() ? Array() : Array::open(rows);
  for (const Datum& row : all.values) {
    const std::vector<RecordField> fields = open_record(row);
    for (size_t i = 1; i < args.size(); ++i) args[i] = fields[i - 1].value.own();
    if (strict && std::any_of(args.begin() + 1, args.end(), std::mem_fn(&Datum::is_null))) continue;
    if (strict && !std::exchange(begun, true) && args.size() > 1 &&
        can_cast(types[1], state_type, CastContext::kImplicit)) {
      ASSIGN_OR_RETURN(
          args[0], cast_value(host.eval().io, {types[1], -1}, {state_type, -1}, false, args[1]));
    } else if (!strict || !args[0].is_null()) {
      ASSIGN_OR_RETURN(args[0], call_support(a.transition, args, types, collation, state_type));
    }
  }
  if (a.final_function == 0 || (args[0].is_null() && is_strict(a.final_function))) return args[0];
  if (!a.final_extra) types.resize(1);
  args.resize(1);
  args.resize(types.size());
  ASSIGN_OR_RETURN(const Oid result, actual_type(r, arguments, r.result));
  return call_support(a.final_function, args, types, collation, result);
}

Value Runner::null_row(Type type) {
  generation();
  if (null_rows_.size() >= kCachedMax) null_rows_.clear();
  Value& known = null_rows_[type.oid];
  if (known.shape == nullptr) known = Value::of(type, Datum::null());
  return known;
}

Result<Value> Runner::convert(Value value, Type to) {
  if (to.oid == oid::kRecord) {
    if (value.shape != nullptr) return value;
    if (value.is_null()) return Value{to};
    return invalid_argument("cannot assign non-composite value to a record variable",
                            sqlstate::kDatatypeMismatch);
  }
  if (value.shape != nullptr && value.type.oid != to.oid && is_row_type(to.oid)) {
    Value row = null_row(Type{base_type(to.oid), -1});
    row.null_row = value.null_row;
    if (!row.null_row && row.fields.size() != value.fields.size())
      RETURN_IF_ERROR(report_unequal_assignment(host));
    for (size_t i = 0; !row.null_row && i < row.fields.size(); ++i) {
      if (i < value.fields.size() && value.shape->types[i] == row.shape->types[i]) {
        row.fields[i] = std::move(value.fields[i]);
        continue;
      }
      ASSIGN_OR_RETURN(
          const Value field,
          convert(i < value.fields.size() ? value.field(i) : Value{Type{oid::kText, -1}},
                  row.shape->types[i]));
      row.fields[i] = field.datum();
    }
    value = std::move(row);
  }
  if (value.type.oid == to.oid && (to.typmod < 0 || to.typmod == value.type.typmod)) {
    value.type = to;
    return value;
  }
  generation();
  if (conversions_.size() >= kCachedMax) conversions_.clear();
  CompiledExpr& known = conversions_[{value.type.oid, to.oid, to.typmod}];
  if (!known.valid()) {
    AnalyzeContext context = host.analyze_context();
    ASSIGN_OR_RETURN(const ExprPtr e, bind_conversion(Type{value.type.oid, -1}, to, context));
    ASSIGN_OR_RETURN(known, compile_over_row(*e));
  }
  const CompiledExpr cast = known;  // a domain's check may call routines, which change the cache
  const Datum from = value.datum();
  Frame frame;
  frame.params = {&from, 1};
  frame.context = &host.eval();
  Datum out;
  if (!cast.eval(frame, &out)) return frame.error;
  return Value::of(to, std::move(out));
}

}  // namespace quorate::sql::routine
