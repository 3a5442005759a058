// Calls of the routines of users, named arguments, CALL and DO.
#include <algorithm>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/routines.h"
#include "sql/analyze/stored_expr.h"
#include "sql/analyze/unbound_body.h"
#include "sql/analyze/view_calls.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/temporary_schema.h"
#include "values/search/functions.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {

// How the arguments of a call meet the parameters of a routine.
struct RoutineMatch {
  RoutinePtr routine;             // null: a built-in function
  std::vector<Oid> types;         // one an argument
  std::vector<size_t> positions;  // likewise, in routine->parameters
  bool gathers = false;           // the last arguments become one array
  bool ambiguous = false;
};

namespace {

Status routines_unavailable() {
  return unimplemented("a call of a user-defined function in this place");
}

Result<Datum> call_any_routine(EvalContext& c, std::span<const Datum> args) {
  if (c.session == nullptr || c.session->routines == nullptr) return routines_unavailable();
  return c.session->routines->call(c, args);
}

Result<std::unique_ptr<RowGenerator>> call_any_set_routine(EvalContext& c,
                                                           std::span<const Datum> args) {
  if (c.session == nullptr || c.session->routines == nullptr) return routines_unavailable();
  return c.session->routines->call_set(c, args);
}

// By volatility, strictness and whether it returns a set.
constexpr std::array<FunctionInfo, 12> kAnyRoutine = [] {
  std::array<FunctionInfo, 12> all{};
  for (size_t i = 0; i < all.size(); ++i) {
    all[i].name = kStoredRoutinePrefix;
    all[i].volatility = static_cast<Volatility>(i / 4);
    all[i].strict = (i & 2) != 0;
    all[i].wants_types = true;
    if (i & 1)
      all[i].set_fn = call_any_set_routine;
    else
      all[i].fn = call_any_routine;
  }
  return all;
}();

ExprPtr routine_node(const RoutineDescriptor& r, Oid result, std::vector<ExprPtr> args,
                     int32_t location) {
  auto e = std::make_unique<Expr>();
  e->kind = r.returns_set ? ExprKind::kSetReturning : ExprKind::kCall;
  e->function =
      &kAnyRoutine[4 * std::string_view("isv").find(r.volatility) + 2 * r.strict + r.returns_set];
  e->type = Type{result, -1};
  e->location = location;
  e->args = std::move(args);
  e->args.push_back(make_const(Type{oid::kRegproc, -1}, Datum::of_int(r.oid)));
  e->args.back()->index =
      std::ranges::count(r.parameters, ParameterMode::kVariadic, &RoutineParameter::mode) > 0
          ? kVariadicRoutine
          : kPlainRoutine;
  return e;
}

std::optional<RoutineMatch> match_routine(const RoutinePtr& r,
                                          const std::vector<std::string>& names, bool variadic_call,
                                          bool with_outputs) {
  std::vector<size_t> passed;
  for (size_t i = 0; i < r->parameters.size(); ++i)
    if (with_outputs || r->parameters[i].is_input()) passed.push_back(i);
  const bool variadic = !variadic_call && !passed.empty() &&
                        r->parameters[passed.back()].mode == ParameterMode::kVariadic;
  RoutineMatch m{r, {}, {}, variadic && names.size() >= passed.size()};
  for (size_t i = 0; i < names.size(); ++i) {
    size_t at = m.gathers ? std::min(i, passed.size() - 1) : i;
    if (!names[i].empty()) {
      at = std::ranges::find(passed, names[i], [&](size_t p) { return r->parameters[p].name; }) -
           passed.begin();
      if (variadic || (at < passed.size() && std::ranges::count(m.positions, passed[at]) > 0))
        return std::nullopt;
    }
    if (at >= passed.size()) return std::nullopt;
    const Oid type = r->parameters[passed[at]].type;
    m.positions.push_back(passed[at]);
    m.types.push_back(m.gathers && at + 1 == passed.size() ? variadic_element(type) : type);
  }
  for (size_t p : passed)
    if (r->parameters[p].default_sql.empty() && std::ranges::count(m.positions, p) == 0)
      return std::nullopt;
  return m;
}

// Of two with the same types, the earlier schema's counts, and within one the one that isn't variadic.
void add_match(RoutineMatch m, std::vector<RoutineMatch>* list) {
  const auto same = std::ranges::find(*list, m.types, &RoutineMatch::types);
  if (same == list->end()) return list->push_back(std::move(m));
  if (same->routine == nullptr || m.routine == nullptr ||
      same->routine->parent != m.routine->parent)
    return;
  if (same->gathers == m.gathers)
    same->ambiguous = true;
  else if (same->gathers)
    *same = std::move(m);
}

// A body that was stored without its names bound meant the built-in one, except in text search, which
// release 0.2 lacked.
bool hides_builtins(const AnalyzeContext& context, const RoutineDescriptor& r, bool unbound_body) {
  if (unbound_body) return search::has_signature(r.name, r.input_types());
  const SchemaDescriptor* s = context.catalog->schema(r.parent);
  return s != nullptr && std::ranges::count(before_pg_catalog(context.search_path), s->name) > 0;
}

void add_builtin_matches(const std::string& name, std::span<const Oid> given, bool variadic_call,
                         Visibility visible, std::vector<RoutineMatch>* list) {
  for (const FunctionInfo* f : functions_named(name, visible))
    if (auto types = parameter_types(*f, given.size(), variadic_call))
      add_match({nullptr, std::move(*types), {}}, list);
  if (const auto a = resolve_aggregate(name, given, given.empty(), visible);
      a.ok() && a->aggregate->args.size() == given.size())
    add_match({nullptr, {a->aggregate->args.begin(), a->aggregate->args.end()}, {}}, list);
}

std::string call_name(const PgQuery__FuncCall& f) {
  std::string out;
  for (size_t i = 0; i < f.n_funcname; ++i)
    out.append(i > 0 ? "." : "").append(string_of(f.funcname[i]));
  return out;
}

std::string call_signature(const PgQuery__FuncCall& f, const std::vector<std::string>& names,
                           std::span<const Oid> types) {
  std::string out = call_name(f) + "(";
  for (size_t i = 0; i < types.size(); ++i)
    out.append(i > 0 ? ", " : "")
        .append(names[i].empty() ? "" : names[i] + " => ")
        .append(format_type(types[i]));
  return out + ")";
}

Result<std::vector<std::string>> argument_names(const Analyzer& a, const PgQuery__FuncCall& f,
                                                const std::vector<ExprPtr>& args) {
  std::vector<std::string> names(f.n_args);
  for (size_t i = 0; i < f.n_args; ++i) {
    if (f.args[i]->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      names[i] = f.args[i]->named_arg_expr->name;
      if (i >= kRoutineArgumentsMax)
        return a.fail(sqlstate::kTooManyArguments,
                      "cannot pass more than 100 arguments to a function", f.location);
      if (std::ranges::count(names, names[i]) > 1)
        return a.fail(sqlstate::kSyntaxError,
                      "argument name \"" + names[i] + "\" used more than once",
                      f.args[i]->named_arg_expr->location);
    } else if (i > 0 && !names[i - 1].empty()) {
      return a.fail(sqlstate::kSyntaxError, "positional argument cannot follow named argument",
                    args[i]->location);
    }
  }
  return names;
}

}  // namespace

Oid called_routine(const Expr& e) {
  if (e.function == nullptr || e.function->name != kStoredRoutinePrefix) return 0;
  return static_cast<Oid>(e.args.back()->value.as_int());
}

const FunctionInfo* as_immutable_routine(const FunctionInfo& function) {
  return &*std::ranges::find_if(kAnyRoutine, [&](const FunctionInfo& f) {
    return f.volatility == Volatility::kImmutable && f.strict == function.strict &&
           f.fn == function.fn;
  });
}

Oid variadic_element(Oid array) {
  return array == oid::kAnyArray             ? oid::kAnyElement
         : array == oid::kAnyCompatibleArray ? oid::kAnyCompatible
                                             : element_type(array);
}

Result<Oid> actual_type(const RoutineDescriptor& r, std::span<const Oid> arguments, Oid declared) {
  if (!is_polymorphic(declared)) return declared;
  std::vector<Oid> settled;
  return settle_signature(r.input_types(), arguments, declared, &settled);
}

const Node* argument_value(const Node* n) {
  return n->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR ? n->named_arg_expr->arg : n;
}

// Stored expressions, views and bodies in the standard's form call what they called when they were made.
Result<std::vector<RoutinePtr>> Analyzer::routines_named(const std::string& schema,
                                                         const std::string& name, int32_t location,
                                                         bool operators) {
  std::vector<RoutinePtr> out;
  if (context_.catalog == nullptr) return out;
  if (unbound_body_ != nullptr && open_views_.empty()) {
    out = routines_depended_on(*unbound_body_, context_, schema, name, operators);
    const bool builtin = operators
                             ? std::ranges::count(all_operators(), name, &OperatorInfo::name) > 0
                             : is_function_name(name) || is_aggregate_name(name);
    if (!out.empty() || (builtin && schema.empty())) return out;
  }
  if (!stored_ && bound_names() == nullptr) {
    out = routine_path(context_).find(schema, name, operators);
    if (!out.empty()) RETURN_IF_ERROR(at(require_schema_usage(context_, schema), location));
    return out;
  }
  Oid oid = stored_routine(name);
  if (bound_names() != nullptr) {
    const auto& constants = bound_names()->constants;
    const auto bound = constants.find(location);
    oid = bound != constants.end() && bound->second.type == oid::kRegproc
              ? stored_routine(bound->second.text)
              : 0;
  }
  if (RoutinePtr r = find_routine(*context_.catalog, oid)) out.push_back(std::move(r));
  return out;
}

Result<ExprPtr> Analyzer::routine_call(const PgQuery__FuncCall& f, std::vector<ExprPtr>* args,
                                       bool procedure) {
  const std::string name = string_of(f.funcname[f.n_funcname - 1]);
  const std::string schema = f.n_funcname > 1 ? string_of(f.funcname[f.n_funcname - 2]) : "";
  ASSIGN_OR_RETURN(const auto routines, routines_named(schema, name, f.location));
  ASSIGN_OR_RETURN(const auto names, argument_names(*this, f, *args));
  const bool named = !names.empty() && !names.back().empty(),
             builtin = schema.empty() || schema == "pg_catalog";
  if (routines.empty() && !named && !procedure) return ExprPtr();

  std::vector<Oid> given;
  for (const ExprPtr& a : *args) given.push_back(a->type.oid);
  std::vector<RoutineMatch> matches;
  for (const bool early : {true, false}) {
    if (!early && builtin && !named && bound_names() == nullptr)
      add_builtin_matches(name, given, f.func_variadic, {}, &matches);
    for (const RoutinePtr& r : routines)
      if (hides_builtins(context_, *r, unbound_body_ != nullptr) == early)
        if (auto m = match_routine(r, names, f.func_variadic, procedure))
          add_match(std::move(*m), &matches);
  }
  if (!named && bound_names() == nullptr)
    add_builtin_matches(name, given, f.func_variadic,
                        {false, registry(schema, f.location).visible(name).extensions}, &matches);
  std::vector<std::vector<Oid>> signatures;
  for (const RoutineMatch& m : matches) signatures.push_back(m.types);
  const std::vector<size_t> best = choose_signature(signatures, given);

  const std::string what = procedure ? "procedure" : "function",
                    signature = call_signature(f, names, given);
  if (best.empty()) {
    if (!procedure && !named) return ExprPtr();
    return fail(sqlstate::kUndefinedFunction, what + " " + signature + " does not exist",
                f.location)
        .with_hint("No " + what +
                   " matches the given name and argument types. You might need to add explicit "
                   "type casts.");
  }
  const RoutineMatch& m = matches[best[0]];
  if (best.size() > 1 || m.ambiguous)
    return fail(sqlstate::kAmbiguousFunction, what + " " + signature + " is not unique", f.location)
        .with_hint("Could not choose a best candidate " + what +
                   ". You might need to add explicit type casts.");
  if (procedure != (m.routine != nullptr && m.routine->is_procedure()))
    return fail(sqlstate::kWrongObjectType,
                signature + (procedure ? " is not a procedure" : " is a procedure"), f.location)
        .with_hint(procedure ? "To call a function, use SELECT."
                             : "To call a procedure, use CALL.");
  if (m.routine == nullptr) return ExprPtr();

  ASSIGN_OR_RETURN(ExprPtr e, bind_routine(m, std::move(*args), f.location));
  if (m.routine->is_aggregate()) return user_aggregate(f, std::move(e));
  const std::string clause = f.agg_star           ? call_name(f) + "(*)"
                             : f.agg_distinct     ? "DISTINCT"
                             : f.agg_within_group ? "WITHIN GROUP"
                             : f.n_agg_order > 0  ? "ORDER BY"
                             : f.agg_filter       ? "FILTER"
                             : f.over             ? "OVER"
                                                  : "";
  if (clause.empty()) return e;
  return fail(sqlstate::kWrongObjectType,
              fmt::format("{} specified, but {} is not {}an aggregate function", clause,
                          call_name(f), clause == "OVER" ? "a window function nor " : ""),
              f.location);
}

void Analyzer::use_routine(Oid oid, int32_t location) {
  note_dependency(oid, 0);
  if (new_view_ != nullptr && location >= 0)
    new_view_->constants[location] = {oid::kRegproc,
                                      fmt::format("{}{}", kStoredRoutinePrefix, oid)};
}

Result<ExprPtr> Analyzer::bind_routine(const RoutineMatch& m, std::vector<ExprPtr> args,
                                       int32_t location) {
  const RoutineDescriptor& r = *m.routine;
  RETURN_IF_ERROR(require_privilege(context_, r.oid, privilege::kExecute));
  use_routine(r.oid, location);
  if (r.returns_set) RETURN_IF_ERROR(allow_set_function(location));

  std::vector<Oid> declared = m.types, given, settled;
  std::vector<size_t> positions = m.positions;
  for (size_t p = 0; p < r.parameters.size(); ++p) {
    const RoutineParameter& parameter = r.parameters[p];
    const size_t i = std::ranges::find(positions, p) - positions.begin();
    if (i == positions.size() && !parameter.default_sql.empty()) {
      ASSIGN_OR_RETURN(args.emplace_back(),
                       bind_stored(parameter.default_sql, std::make_shared<TableDescriptor>(),
                                   context_.catalog));
      visit_expr(*args.back(), [&](Expr& x, uint32_t) { x.location = location; });
      RETURN_IF_ERROR(count_nodes(parameter.default_sql.size()));
      declared.push_back(parameter.type);
      positions.push_back(p);
    }
    if (r.is_procedure() && parameter.is_output() && variables() != nullptr)
      RETURN_IF_ERROR(variables()->add_output(
          *args[i], parameter.name.empty() ? std::to_string(p + 1) : "\"" + parameter.name + "\""));
  }
  for (const ExprPtr& a : args) given.push_back(a->type.oid);
  ASSIGN_OR_RETURN(const Oid result, settle_signature(declared, given, r.result, &settled));
  note_polymorphic_casts(new_view_, location, m.types, given, settled);

  std::vector<ExprPtr> inputs(r.parameters.size());
  for (size_t i = 0; i < args.size(); ++i) {
    ASSIGN_OR_RETURN(
        ExprPtr a, coerce(std::move(args[i]), Type{settled[i], -1},
                          i < m.types.size() ? CastContext::kImplicit : CastContext::kAssignment));
    if (!a)
      return fail(sqlstate::kCannotCoerce,
                  "cannot cast type " + format_type(given[i]) + " to " + format_type(settled[i]),
                  location);
    ExprPtr& input = inputs[positions[i]];
    const RoutineParameter& parameter = r.parameters[positions[i]];
    if (m.gathers && parameter.mode == ParameterMode::kVariadic) {
      if (array_type(settled[i]) == 0)
        return fail(sqlstate::kUndefinedObject,
                    "could not find array type for data type " + format_type(settled[i]),
                    a->location);
      if (!input) input = make_const(Type{array_type(settled[i]), -1}, Datum::null());
      input->kind = ExprKind::kArray;
      input->args.push_back(std::move(a));
    } else if (parameter.is_input()) {
      input = std::move(a);
    }
  }
  std::erase(inputs, nullptr);
  ExprPtr e = routine_node(r, result, std::move(inputs), location);
  if (!r.returns_outputs()) return e;
  RowFields fields;
  for (const RoutineParameter& p : r.parameters) {
    if (!p.is_output()) continue;
    ASSIGN_OR_RETURN(const Oid type, settle_signature(declared, given, p.type, &settled));
    fields.push_back(
        {p.name.empty() ? fmt::format("column{}", fields.size() + 1) : p.name, Type{type, -1}});
  }
  e->fields = std::make_shared<const RowFields>(std::move(fields));
  return e;
}

// array_agg() gathers the rows, so DISTINCT, ORDER BY, FILTER and windows work as they do for it.
// The routine gets them, and nulls that tell the types of its arguments.
Result<ExprPtr> Analyzer::user_aggregate(const PgQuery__FuncCall& f, ExprPtr call) {
  if (f.agg_within_group)
    return fail(sqlstate::kWrongObjectType,
                call_name(f) + " is not an ordered-set aggregate, so it cannot have WITHIN GROUP",
                f.location);
  if (f.n_args == 0 && !f.agg_star)
    return fail(sqlstate::kWrongObjectType,
                call_name(f) + "(*) must be used to call a parameterless aggregate function",
                f.location);
  std::vector<ExprPtr> row;
  row.push_back(make_const(Type{oid::kRecord, -1}, Datum::null()));
  row[0]->kind = ExprKind::kRow;
  for (size_t i = 0; i + 1 < call->args.size(); ++i) {
    const Type type = call->args[i]->type;
    if (f.agg_distinct) RETURN_IF_ERROR(check_sortable(type, false, call->args[i]->location));
    row[0]->args.push_back(std::exchange(call->args[i], make_const(type, Datum::null())));
  }
  PgQuery__FuncCall gather = f;
  gather.n_funcname = 1;  // array_agg() is not in the routine's schema
  gather.agg_star = gather.func_variadic = false;
  if (f.over == nullptr) {
    RETURN_IF_ERROR(check_aggregate_place(f.location));
    if (const Expr* inner = find_kind(*row[0], ExprKind::kAggregate))
      return fail(sqlstate::kGroupingError, "aggregate function calls cannot be nested",
                  inner->location);
  }
  ASSIGN_OR_RETURN(ExprPtr rows, f.over != nullptr
                                     ? window_call(gather, "array_agg", std::move(row))
                                     : aggregate_call(gather, "array_agg", std::move(row)));
  call->args.insert(call->args.begin(), std::move(rows));
  return call;
}

Result<ExprPtr> Analyzer::call_implementation(Oid function, ExprPtr left, ExprPtr right,
                                              int32_t location) {
  std::vector<ExprPtr> args;
  if (left) args.push_back(std::move(left));
  args.push_back(std::move(right));
  if (const FunctionInfo* builtin = find_function(function)) {
    const CatalogSnapshot& catalog = *context_.catalog;
    const SchemaDescriptor* home =
        catalog.schema(member_schema(catalog, context_.database, function));
    return call(builtin->name, std::move(args), location, false,
                home != nullptr ? home->name : "pg_catalog");
  }
  const auto m = match_routine(find_routine(*context_.catalog, function),
                               std::vector<std::string>(args.size()), true, false);
  return bind_routine(*m, std::move(args), location);
}

Result<std::vector<RoutineMatch>> Analyzer::user_operators(const std::string& name, Oid left,
                                                           Oid right, int32_t location,
                                                           const std::string& schema) {
  std::vector<RoutineMatch> matches, chosen;
  ASSIGN_OR_RETURN(const auto operators, routines_named(schema, name, location, true));
  if (operators.empty()) return chosen;
  const auto operands = [](Oid l, Oid r) {
    return l != 0 ? std::vector<Oid>{l, r} : std::vector<Oid>{r};
  };
  const std::vector<Oid> given = operands(left, right);
  const auto add_own = [&](bool early) {
    for (const RoutinePtr& r : operators)
      if (r->parameters.size() == given.size() &&
          hides_builtins(context_, *r, unbound_body_ != nullptr) == early)
        add_match({r, r->input_types(), {}}, &matches);
  };
  add_own(true);
  for (const OperatorInfo* o : operators_named(name, registry(schema, location).visible(name)))
    if (bound_names() == nullptr && (o->left != 0) == (left != 0))
      add_match({nullptr, operands(o->left, o->right), {}}, &matches);
  add_own(false);
  std::vector<std::vector<Oid>> signatures;
  for (const RoutineMatch& m : matches) signatures.push_back(m.types);
  // A literal beside a typed operand is first tried as that operand's type, then as its base type.
  const Oid typed = given[0] == oid::kUnknown ? given.back() : given[0];
  std::vector<Oid> assumed;
  for (const Oid type : {typed, base_type(typed)}) {
    assumed = given;
    std::ranges::replace(assumed, oid::kUnknown, type);
    if (std::ranges::count(signatures, assumed) > 0) break;
  }
  for (const size_t best :
       choose_signature(signatures, std::ranges::count(signatures, assumed) > 0 ? assumed : given))
    chosen.push_back(matches[best]);
  if (std::ranges::all_of(chosen, [](const RoutineMatch& m) { return m.routine == nullptr; }))
    chosen.clear();
  return chosen;
}

Result<ExprPtr> Analyzer::any_operation(const std::string& name, ExprPtr left, ExprPtr right,
                                        int32_t location, const std::string& schema) {
  ASSIGN_OR_RETURN(const auto best, user_operators(name, left ? left->type.oid : 0, right->type.oid,
                                                   location, schema));
  if (best.empty()) return operation(name, std::move(left), std::move(right), location, schema);
  std::vector<Oid> given{right->type.oid};
  if (left) given.insert(given.begin(), left->type.oid);
  if (best.size() != 1)
    return fail(
        sqlstate::kAmbiguousFunction,
        fmt::format("operator is not unique: {}{}{} {}", left ? format_type(given[0]) + " " : "",
                    schema.empty() ? "" : schema + ".", name, format_type(given.back())),
        location);
  const RoutineMatch& m = best[0];
  std::vector<Oid> settled;
  RETURN_IF_ERROR(settle_signature(m.types, given, m.routine->result, &settled));
  if (left) {
    ASSIGN_OR_RETURN(left, assign(std::move(left), Type{settled[0], -1}, ""));
  }
  ASSIGN_OR_RETURN(right, assign(std::move(right), Type{settled.back(), -1}, ""));
  ASSIGN_OR_RETURN(ExprPtr out, call_implementation(m.routine->implementation, std::move(left),
                                                    std::move(right), location));
  use_routine(m.routine->oid, location);
  note_polymorphic_casts(new_view_, location, m.types, given, settled);
  return out;
}

Result<bool> Analyzer::means_user_operator(const std::string& name, Oid left, Oid right,
                                           int32_t location, const std::string& schema) {
  // A stored text keeps the meaning that it had when it was created.
  if (stored_ || bound_names() != nullptr) return false;
  ASSIGN_OR_RETURN(const auto best, user_operators(name, left, right, location, schema));
  return best.size() == 1;
}

Status Analyzer::refuse_user_operator(std::string_view form, const std::string& name, Oid left,
                                      Oid right, int32_t location, const std::string& schema) {
  ASSIGN_OR_RETURN(const bool meant, means_user_operator(name, left, right, location, schema));
  if (!meant) return {};
  return unsupported(fmt::format("the user-defined operator {} in {}", name, form), location)
      .with_hint("Write the comparison with the operator itself.");
}

Result<ExprPtr> Analyzer::implied_operation(std::string_view form, const std::string& name,
                                            ExprPtr left, ExprPtr right, int32_t location) {
  const Oid l = left->type.oid, r = right->type.oid;
  ASSIGN_OR_RETURN(const bool meant, means_user_operator(name, l, r, location));
  if (!meant) return operation(name, std::move(left), std::move(right), location);
  if (new_view_ != nullptr)
    return refuse_user_operator(fmt::format("{} of a view or an SQL-standard body", form), name, l,
                                r, location);
  return any_operation(name, std::move(left), std::move(right), location, "");
}

Result<ExprPtr> Analyzer::inline_block(const Node* n) {
  std::map<std::string, std::string> options;
  for (size_t i = 0; i < n->do_stmt->n_args; ++i) {
    const PgQuery__DefElem& d = *n->do_stmt->args[i]->def_elem;
    if (!options.emplace(d.defname, string_of(d.arg)).second)
      return fail(sqlstate::kSyntaxError, "conflicting or redundant options", d.location);
  }
  if (!options.contains("as")) return fail(sqlstate::kSyntaxError, "no inline code specified");
  const std::string& language = options.emplace("language", "plpgsql").first->second;
  if (language == "sql" || language == "c" || language == "internal")
    return fail(sqlstate::kFeatureNotSupported,
                "language \"" + language + "\" does not support inline code execution");
  if (language != "plpgsql")
    return fail(sqlstate::kUndefinedObject, "language \"" + language + "\" does not exist");
  RETURN_IF_ERROR(require_language(context(), language));
  RoutineDescriptor block;
  block.oid = kInlineBlock;
  std::vector<ExprPtr> args;
  args.push_back(make_const(Type{oid::kText, -1}, Datum::of_bytes(options["as"])));
  args.push_back(
      make_const(Type{oid::kInt4, -1}, Datum::of_int(body_position(statement_, options["as"]))));
  return routine_node(block, oid::kVoid, std::move(args), -1);
}

// CALL and DO are queries that have the call in FROM.
Result<std::unique_ptr<Query>> Analyzer::call_statement(const Node* n) {
  auto q = std::make_unique<Query>();
  ScopeGuard scope(*this, q.get());
  Relation& r = q->relations.emplace_back();
  r.kind = Relation::Kind::kFunction;
  if (n->node_case == PG_QUERY__NODE__NODE_DO_STMT) {
    ASSIGN_OR_RETURN(r.function, inline_block(n));
  } else {
    const PgQuery__FuncCall& f = *n->call_stmt->funccall;
    std::vector<ExprPtr> args(f.n_args);
    for (size_t i = 0; i < f.n_args; ++i) {
      ASSIGN_OR_RETURN(args[i], expr_in(argument_value(f.args[i]), Place::kCall));
      // JDBC declares OUT parameters as void.
      if (args[i]->kind == ExprKind::kParam && args[i]->type.oid == oid::kVoid)
        args[i]->type = context_.params[args[i]->index] = Type{oid::kUnknown};
      const Expr* subquery = nullptr;
      walk(*args[i], [&](const Expr& x) { subquery = x.subquery ? &x : subquery; });
      if (subquery != nullptr)
        return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in CALL argument",
                    subquery->location);
    }
    ASSIGN_OR_RETURN(r.function, routine_call(f, &args, true));
  }
  for (uint32_t i = 0; r.function->fields && i < r.function->fields->size(); ++i) {
    const RowField& field = (*r.function->fields)[i];
    r.columns.push_back({field.name, field.type});
    q->targets.push_back({make_column(0, i, field.type), field.name});
  }
  if (r.columns.empty()) r.columns.push_back({"", r.function->type});
  q->from = std::make_unique<FromNode>();
  q->from->relation = 0;
  return q;
}

}  // namespace quorate::sql
