// CREATE AGGREGATE.
#include "sql/analyze/routine/routine_analyzer.h"
#include "values/types/text_io.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {
namespace {

// A real type in place of a polymorphic one, to resolve with. No cast leads to it or from it.
constexpr Oid kSampleElement = oid::kUuid;

Oid sample_type(Oid type) {
  if (!is_polymorphic(type)) return type;
  return variadic_element(type) != 0 ? array_type(kSampleElement) : kSampleElement;
}

}  // namespace

Result<RoutineAnalyzer::Support> RoutineAnalyzer::support_function(const Node* name,
                                                                   const std::vector<Oid>& types) {
  if (name == nullptr || name->node_case != PG_QUERY__NODE__NODE_TYPE_NAME)
    return a_.fail(sqlstate::kSyntaxError, "the name of a function is required");
  const Nodes parts(name->type_name->names, name->type_name->n_names);
  std::vector<Oid> given, settled;
  for (Oid type : types) given.push_back(sample_type(type));
  std::vector<Support> found;
  std::vector<std::vector<Oid>> signatures;
  const auto add = [&](Support f, std::vector<Oid> inputs) {
    if (inputs.size() != types.size() || std::ranges::count(signatures, inputs) > 0) return;
    // A polymorphic argument needs a polymorphic parameter.
    for (size_t i = 0; i < types.size(); ++i)
      if (is_polymorphic(types[i]) && !is_polymorphic(inputs[i]) && inputs[i] != oid::kAny) return;
    found.push_back(f);
    signatures.push_back(std::move(inputs));
  };
  const ObjectName n = name_of(parts);
  for (const FunctionInfo* f : functions_named(n.name, visible_to(context_, n.schema, n.name)))
    if (f->fn != nullptr && f->volatility != Volatility::kVolatile)
      add({f->oid, f->result, f->strict}, {f->args.begin(), f->args.end()});
  ASSIGN_OR_RETURN(const auto routines, all_named(parts));
  for (const RoutinePtr& r : routines)
    if (r->routine_kind == RoutineKind::kFunction && !r->returns_set)
      add({r->oid, r->result, r->strict}, r->input_types());
  const std::vector<size_t> best = choose_signature(signatures, given);
  if (best.size() != 1)
    return a_.fail(
        sqlstate::kUndefinedFunction,
        fmt::format("function {}({}) does not exist", dotted(parts), type_list(types, ", ")));
  Support out = found[best[0]];
  RETURN_IF_ERROR(require_privilege(context_, out.oid, privilege::kExecute));
  ASSIGN_OR_RETURN(const Oid result,
                   settle_signature(signatures[best[0]], given, out.result, &settled));
  for (size_t i = 0; i < given.size(); ++i)
    if (const auto cast = find_cast(given[i], settled[i], CastContext::kImplicit);
        !cast || !cast->binary())
      return a_.fail(sqlstate::kDatatypeMismatch,
                     fmt::format("function {}({}) requires run-time type coercion", dotted(parts),
                                 type_list(settled, ", ")));
  const auto source = std::ranges::find(given, result);
  if (is_polymorphic(out.result) && source != given.end())
    out.result = types[source - given.begin()];
  else if (result != sample_type(out.result) || std::ranges::none_of(types, is_polymorphic))
    out.result = result;
  return out;
}

Status RoutineAnalyzer::aggregate_functions(Options& options, RoutineDescriptor* r) {
  AggregateDefinition& a = r->aggregate;
  std::vector<Oid> types{a.state_type};
  for (Oid type : r->input_types()) types.push_back(type);
  ASSIGN_OR_RETURN(const Support transition, support_function(options["sfunc"]->arg, types));
  if (transition.result != a.state_type)
    return a_.fail(sqlstate::kDatatypeMismatch, "return type of transition function " +
                                                    value_of(options["sfunc"]->arg) + " is not " +
                                                    format_type(a.state_type));
  if (transition.strict && !a.initial && (types.size() < 2 || types[1] != a.state_type))
    return invalid(
        "must not omit initial value when transition function is strict and transition type is not "
        "compatible with input type");
  a.transition = transition.oid;
  r->result = a.state_type;
  if (const PgQuery__DefElem* d = options["combinefunc"]) {
    ASSIGN_OR_RETURN(const Support combine, support_function(d->arg, {a.state_type, a.state_type}));
    a.combine = combine.oid;
  }
  if (options["finalfunc"] == nullptr) return {};
  a.final_extra =
      options["finalfunc_extra"] != nullptr && value_of(options["finalfunc_extra"]->arg) != "false";
  if (!a.final_extra) types.resize(1);
  ASSIGN_OR_RETURN(const Support last, support_function(options["finalfunc"]->arg, types));
  if (a.final_extra && last.strict)
    return invalid("final function with extra arguments must not be declared STRICT");
  a.final_function = last.oid;
  r->result = last.result;
  const std::string why = undetermined(*r, r->result);
  return why.empty() ? Status() : invalid("cannot determine result data type").with_detail(why);
}

Result<CreateRoutine> RoutineAnalyzer::create_aggregate(const PgQuery__DefineStmt& s) {
  static constexpr std::string_view kOptions[] = {
      "sfunc",    "stype",    "initcond", "finalfunc",        "finalfunc_extra", "combinefunc",
      "basetype", "parallel", "sspace",   "finalfunc_modify", "sortop"};
  CreateRoutine out{name_of({s.defnames, s.n_defnames}), s.replace != 0, {}};
  RoutineDescriptor& r = out.routine;
  r.name = out.name.name;
  r.routine_kind = RoutineKind::kAggregate;
  r.language = Language::kInternal;
  r.volatility = 'i';
  r.cost = std::to_string(1);
  r.body = "aggregate_dummy";
  Options options;
  for (const Node* n : Nodes(s.definition, s.n_definition)) {
    std::string name = n->def_elem->defname;
    if (name.ends_with('1')) name.pop_back();  // sfunc1 and its like are old spellings
    if (std::ranges::count(kOptions, name) == 0)
      return unimplemented("the aggregate attribute \"" + name + "\"");
    options[name] = n->def_elem;
  }
  for (const std::string name : {"stype", "sfunc"})
    if (options[name] == nullptr) return invalid("aggregate " + name + " must be specified");
  const auto type_option = [&](const Node* n) -> Result<Oid> {
    if (n != nullptr && n->node_case == PG_QUERY__NODE__NODE_TYPE_NAME)
      return signature_type(*n->type_name);
    if (const TypeInfo* t = find_type_by_name(value_of(n))) return t->oid;
    return not_found("type \"" + value_of(n) + "\" does not exist");
  };
  if ((options["basetype"] != nullptr) != (s.oldstyle != 0))
    return invalid(s.oldstyle ? "aggregate input type must be specified"
                              : "basetype is redundant with aggregate input type specification");
  if (!s.oldstyle) {
    if (s.args[1]->integer->ival >= 0) return unimplemented("a user-defined ordered-set aggregate");
    if (s.args[0]->node_case == PG_QUERY__NODE__NODE_LIST)
      RETURN_IF_ERROR(parameters({s.args[0]->list->items, s.args[0]->list->n_items}, &r));
  } else if (upper_keyword(value_of(options["basetype"]->arg)) != "ANY") {
    ASSIGN_OR_RETURN(r.parameters.emplace_back().type, type_option(options["basetype"]->arg));
  }
  if (std::ranges::count(r.input_types(), oid::kAny) > 0)
    return unimplemented("an aggregate over \"any\"");
  ASSIGN_OR_RETURN(const Oid state, type_option(options["stype"]->arg));
  if (type_info(state).is_pseudo() && !is_polymorphic(state))
    return invalid("aggregate transition data type cannot be " + format_type(state));
  if (const std::string why = undetermined(r, state); !why.empty())
    return invalid("cannot determine transition data type").with_detail(why);
  r.aggregate.state_type = state;
  if (const PgQuery__DefElem* d = options["initcond"]) {
    r.aggregate.initial = value_of(d->arg);
    if (!is_polymorphic(state))
      RETURN_IF_ERROR(input_text(Type{state, -1}, *r.aggregate.initial,
                                 context_.io ? *context_.io : IoContext()));
  }
  for (Node* const& n : Nodes(s.definition, s.n_definition))
    if (n->def_elem == options["parallel"]) RETURN_IF_ERROR(attributes({&n, 1}, &r));
  RETURN_IF_ERROR(aggregate_functions(options, &r));
  add_dependencies(&r);
  return out;
}

}  // namespace quorate::sql
