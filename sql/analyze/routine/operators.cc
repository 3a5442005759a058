// CREATE OPERATOR and CREATE CAST, and the names of both.
#include "sql/analyze/routine/routine_analyzer.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {

Result<CreateRoutine> RoutineAnalyzer::create_operator(const PgQuery__DefineStmt& s) {
  // All but the first three are hints for PostgreSQL's planner.
  static constexpr std::string_view kOptions[] = {"function",   "leftarg", "rightarg",
                                                  "commutator", "negator", "restrict",
                                                  "join",       "hashes",  "merges"};
  CreateRoutine out{name_of({s.defnames, s.n_defnames}), false, {}};
  RoutineDescriptor& r = out.routine;
  r.name = out.name.name;
  r.routine_kind = RoutineKind::kOperator;
  r.language = Language::kInternal;
  Options options;
  for (const Node* n : Nodes(s.definition, s.n_definition)) {
    const std::string name =
        text_of(n->def_elem->defname) == "procedure" ? "function" : n->def_elem->defname;
    if (std::ranges::count(kOptions, name) == 0)
      return unimplemented("the operator attribute \"" + name + "\"");
    options[name] = n->def_elem;
  }
  if (options["function"] == nullptr) return invalid("operator function must be specified");
  for (const char* side : {"leftarg", "rightarg"}) {
    if (options[side] == nullptr) continue;
    const Node* type = options[side]->arg;
    if (type == nullptr || type->node_case != PG_QUERY__NODE__NODE_TYPE_NAME)
      return a_.fail(sqlstate::kSyntaxError,
                     fmt::format("argument of {} must be a type name", side));
    if (type->type_name->setof) return invalid("SETOF type not allowed for operator argument");
    ASSIGN_OR_RETURN(r.parameters.emplace_back().type, signature_type(*type->type_name));
  }
  if (r.parameters.empty()) return invalid("operator argument types must be specified");
  if (options["rightarg"] == nullptr)
    return invalid("operator right argument type must be specified")
        .with_detail("Postfix operators are not supported.");
  ASSIGN_OR_RETURN(const Support function,
                   support_function(options["function"]->arg, r.input_types()));
  r.implementation = function.oid;
  r.result = function.result;
  add_dependencies(&r);
  return out;
}

Result<CreateRoutine> RoutineAnalyzer::create_cast(const PgQuery__CreateCastStmt& s) {
  CreateRoutine out;
  RoutineDescriptor& r = out.routine;
  r.routine_kind = RoutineKind::kCast;
  r.language = Language::kInternal;
  ASSIGN_OR_RETURN(const Oid source, signature_type(*s.sourcetype));
  ASSIGN_OR_RETURN(r.result, signature_type(*s.targettype));
  r.parameters.emplace_back().type = source;
  r.name = cast_name(source, r.result);
  r.cast_context =
      s.context == PG_QUERY__COERCION_CONTEXT__COERCION_IMPLICIT     ? CastContext::kImplicit
      : s.context == PG_QUERY__COERCION_CONTEXT__COERCION_ASSIGNMENT ? CastContext::kAssignment
                                                                     : CastContext::kExplicit;
  const auto wrong = [&](const char* why) {
    return a_.fail(sqlstate::kInvalidObjectDefinition, why);
  };
  for (const Oid type : {source, r.result})
    if (type_info(type).is_pseudo())
      return a_.fail(sqlstate::kWrongObjectType,
                     fmt::format("{} data type {} is a pseudo-type",
                                 type == source ? "source" : "target", format_type(type)));
  if (source == r.result) return wrong("source data type and target data type are the same");
  // As in PostgreSQL, a cast for a domain is never applied. PostgREST reads such casts from pg_cast.
  if (!(is_user_type(source) || is_user_type(r.result)))
    return unimplemented("CREATE CAST between built-in types");
  if (is_system_row_type(source) || is_system_row_type(r.result))
    return unimplemented("CREATE CAST for the row type of a system relation");
  if (s.func != nullptr) {
    ASSIGN_OR_RETURN(const RoutinePtr f, find(*s.func, PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION));
    if (f->input_types().size() != 1)
      return unimplemented("a cast function that does not take one argument");
    if (f->input_types()[0] != source &&
        (source != oid::kVarchar || f->input_types()[0] != oid::kText))
      return wrong(
          "argument of cast function must match or be binary-coercible from source data type");
    if (f->result != r.result)
      return wrong(
          "return data type of cast function must match or be binary-coercible to target data "
          "type");
    if (f->is_aggregate()) return wrong("cast function must be a normal function");
    if (f->returns_set) return wrong("cast function must not return a set");
    r.implementation = f->oid;
  } else if (!s.inout) {
    return unimplemented("CREATE CAST ... WITHOUT FUNCTION");
  }
  add_dependencies(&r);
  return out;
}

Result<RoutinePtr> RoutineAnalyzer::find_operator(const PgQuery__ObjectWithArgs& o) {
  const Nodes parts(o.objname, o.n_objname);
  std::vector<Oid> types;
  for (const Node* t : Nodes(o.objargs, o.n_objargs)) {
    if (t->node_case != PG_QUERY__NODE__NODE_TYPE_NAME) continue;
    ASSIGN_OR_RETURN(types.emplace_back(), signature_type(*t->type_name));
  }
  if (o.objargs[1]->node_case != PG_QUERY__NODE__NODE_TYPE_NAME)
    return a_.fail(sqlstate::kSyntaxError, "postfix operators are not supported");
  const ObjectName name = name_of(parts);
  RETURN_IF_ERROR(schema_named(name.schema));
  for (const RoutinePtr& r : routine_path(context_).find(name.schema, name.name, true))
    if (r->input_types() == types) return r;
  return a_.fail(sqlstate::kUndefinedFunction,
                 fmt::format("operator does not exist: {}{} {}",
                             types.size() > 1 ? format_type(types[0]) + " " : "", dotted(parts),
                             format_type(types.back())));
}

Result<RoutinePtr> RoutineAnalyzer::find(const Node& name, int object_type) {
  if (object_type == PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR)
    return find_operator(*name.object_with_args);
  if (object_type == PG_QUERY__OBJECT_TYPE__OBJECT_OPCLASS)
    return find_class({name.list->items, name.list->n_items});
  if (object_type != PG_QUERY__OBJECT_TYPE__OBJECT_CAST)
    return find(*name.object_with_args, object_type);
  ASSIGN_OR_RETURN(const Oid source, signature_type(*name.list->items[0]->type_name));
  ASSIGN_OR_RETURN(const Oid target, signature_type(*name.list->items[1]->type_name));
  if (RoutinePtr r = find_user_cast(*context_.catalog, source, target)) return r;
  return not_found(fmt::format("cast from type {} to type {} does not exist", format_type(source),
                               format_type(target)));
}

}  // namespace quorate::sql
