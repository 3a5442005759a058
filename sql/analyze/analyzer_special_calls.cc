// Subscripts of jsonb, XMLPARSE, hypothetical-set aggregates, and the functions of extensions.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "fmt/format.h"
#include "sql/analyze/analyzer.h"
#include "values/functions/special_calls.h"

namespace quorate::sql {

Result<ExprPtr> Analyzer::jsonb_subscript(const Node* step, int32_t location) {
  if (step->a_indices->is_slice)
    return fail(sqlstate::kDatatypeMismatch, "jsonb subscript does not support slices", location);
  ASSIGN_OR_RETURN(ExprPtr key, expr(step->a_indices->uidx));
  for (const Oid type : {oid::kText, oid::kInt4})
    if (can_coerce(*key, type, CastContext::kImplicit))
      return coerce(std::move(key), Type{type}, CastContext::kImplicit);
  return fail(sqlstate::kDatatypeMismatch,
              "subscript type " + format_type(key->type.oid) + " is not supported", key->location)
      .with_hint("jsonb subscript must be coercible to either integer or text.");
}

Result<ExprPtr> Analyzer::xml_expr(const PgQuery__XmlExpr& x) {
  if (x.op != PG_QUERY__XML_EXPR_OP__IS_XMLPARSE) return unsupported("XML");
  ASSIGN_OR_RETURN(ExprPtr given, expr(x.args[0]));
  // Every type has this cast.
  ASSIGN_OR_RETURN(ExprPtr text,
                   coerce(std::move(given), Type{oid::kText}, CastContext::kAssignment));
  const auto flag = [](bool value) { return make_const(Type{oid::kBool}, Datum::of_bool(value)); };
  ExprPtr call = make_expr(ExprKind::kCall, oid::kXml, std::move(text),
                           flag(x.xmloption == PG_QUERY__XML_OPTION_TYPE__XMLOPTION_DOCUMENT),
                           flag(x.args[1]->a_const->boolval->boolval != 0));
  call->function = xml_parse_function();
  call->location = x.location;
  return call;
}

// `args` holds the values and then the sort keys; their directions are added.
Result<ResolvedAggregate> Analyzer::resolve_hypothetical(const PgQuery__FuncCall& f,
                                                         const std::string& name,
                                                         std::vector<ExprPtr>* args) {
  const size_t n = f.n_agg_order;
  if (f.n_args != n) {
    std::string list;
    for (const ExprPtr& a : *args)
      list.append(list.empty() ? "" : ", ").append(format_type(a->type.oid));
    return fail(sqlstate::kUndefinedFunction,
                fmt::format("function {}({}) does not exist", name, list))
        .with_hint(fmt::format(
            "To use the hypothetical-set aggregate {}, the number of hypothetical direct arguments "
            "(here {}) must match the number of ordering columns (here {}).",
            name, f.n_args, n));
  }
  ResolvedAggregate out;
  out.aggregate = hypothetical_aggregate(name);
  out.result = out.aggregate->result;
  out.args.assign(2 * n + 1, oid::kBytea);
  Bytes directions;
  for (size_t i = 0; i < n; ++i) {
    const Oid types[] = {(*args)[n + i]->type.oid, (*args)[i]->type.oid};
    ASSIGN_OR_RETURN(const Oid type, common_type("WITHIN GROUP", types));
    for (const Oid from : types)
      if (!can_cast(from, type, CastContext::kImplicit))
        return fail(sqlstate::kCannotCoerce,
                    fmt::format("WITHIN GROUP could not convert type {} to {}", format_type(from),
                                format_type(type)));
    RETURN_IF_ERROR(check_sortable(Type{type}, true, (*args)[n + i]->location));
    out.args[i] = out.args[n + i] = type;
    ASSIGN_OR_RETURN(const SortItem item, sort_direction(*f.agg_order[i]->sort_by));
    directions.push_back(static_cast<char>('0' + item.descending + 2 * item.nulls_first));
  }
  args->push_back(make_const(Type{oid::kBytea}, Datum::of_bytes(directions)));
  return out;
}

Result<ExprPtr> Analyzer::named_builtin_call(const PgQuery__FuncCall& f, const std::string& name) {
  const auto is_named = [&](size_t i) {
    return f.args[i]->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR;
  };
  if (f.n_args == 0 || !is_named(f.n_args - 1) || f.over != nullptr || f.agg_filter != nullptr ||
      f.agg_distinct || f.n_agg_order > 0 || f.func_variadic)
    return ExprPtr();
  const std::vector<BuiltinParameter> parameters = builtin_parameters(name);
  std::vector<const Node*> given(parameters.size());
  for (size_t i = 0; i < f.n_args; ++i) {
    size_t at = is_named(i) ? 0 : i;
    while (is_named(i) && at < given.size() &&
           parameters[at].name != f.args[i]->named_arg_expr->name)
      ++at;
    if (at >= given.size() || given[at] != nullptr || (i > 0 && is_named(i - 1) && !is_named(i)))
      return ExprPtr();
    given[at] = is_named(i) ? f.args[i]->named_arg_expr->arg : f.args[i];
  }
  for (size_t i = 0; i < given.size(); ++i)
    if (given[i] == nullptr && parameters[i].default_text.empty()) return ExprPtr();
  std::vector<ExprPtr> args;
  for (size_t i = 0; i < given.size(); ++i) {
    args.push_back(make_const(Type{oid::kUnknown}, Datum::of_bytes(parameters[i].default_text)));
    if (given[i] == nullptr) continue;
    ASSIGN_OR_RETURN(args[i], expr(given[i]));
  }
  return call(name, std::move(args), f.location);
}

RegistryLookup Analyzer::registry(std::string schema, int32_t location) const {
  return {context_, stored_, bound_names(), new_view_, std::move(schema), location};
}

Result<ExprPtr> Analyzer::extension_subscript(Oid type, std::span<Node* const> steps) {
  const std::string name(type_info(type).name);
  if (steps.size() != 1 || steps[0]->a_indices->is_slice)
    return fail(sqlstate::kFeatureNotSupported, name + " allows only one subscript");
  ASSIGN_OR_RETURN(ExprPtr key, expr(steps[0]->a_indices->uidx));
  const int32_t location = key->location;
  ASSIGN_OR_RETURN(key, coerce(std::move(key), Type{oid::kText}, CastContext::kAssignment));
  if (key) return key;
  return fail(sqlstate::kDatatypeMismatch, name + " subscript must have type text", location);
}

}  // namespace quorate::sql
