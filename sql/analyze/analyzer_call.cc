// Function calls, aggregates, SQL's special functions, and the names that columns get.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/analyzer.h"
#include "sql/catalog/released_builtins.h"
#include "values/functions/special_calls.h"
#include "values/functions/text/raw_text.h"

namespace quorate::sql {
namespace {

// Of the errors in resolving a call, PostgreSQL gives none for a missing array type.
bool has_position(const Status& error) { return error.sqlstate() != sqlstate::kUndefinedObject; }

// As PostgreSQL's messages name the place.
const char* place_name(Place p) {
  switch (p) {
    case Place::kWhere:
      return "WHERE";
    case Place::kGroupBy:
      return "GROUP BY";
    case Place::kJoin:
      return "JOIN conditions";
    case Place::kLimit:
      return "LIMIT";
    case Place::kOffset:
      return "OFFSET";
    case Place::kFromSubselect:
      return "FROM clause of their own query level";
    case Place::kFromFunction:
      return "functions in FROM";
    case Place::kValues:
    case Place::kInsert:
    case Place::kOnlyInsertedRow:
      return "VALUES";
    case Place::kUpdate:
      return "UPDATE";
    case Place::kMergeWhen:
      return "MERGE WHEN conditions";
    case Place::kReturning:
      return "RETURNING";
    case Place::kDefault:
      return "DEFAULT expressions";
    case Place::kCheck:
      return "check constraints";
    case Place::kIndexExpression:
      return "index expressions";
    case Place::kIndexPredicate:
      return "index predicates";
    case Place::kPartitionKey:
      return "partition key expressions";
    case Place::kPartitionBound:
      return "partition bound";
    case Place::kGenerated:
      return "column generation expressions";
    case Place::kTransform:
      return "transform expressions";
    case Place::kCopyWhere:
      return "COPY FROM WHERE conditions";
    case Place::kExecute:
      return "EXECUTE parameters";
    case Place::kCall:
      return "CALL arguments";
    case Place::kPolicy:
      return "policy expressions";
    case Place::kTriggerWhen:
      return "trigger WHEN conditions";
    case Place::kFilter:
      return "FILTER";
    default:
      return nullptr;
  }
}

bool srf_allowed(Place p) {
  return p == Place::kSelect || p == Place::kOrderBy || p == Place::kGroupBy ||
         p == Place::kDistinctOn || p == Place::kFromFunction || p == Place::kOnlyInsertedRow;
}

ExprPtr make_array(std::vector<ExprPtr> elements, Oid array) {
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kArray;
  e->type = Type{array, -1};
  e->args = std::move(elements);
  return e;
}

}  // namespace

Status Analyzer::check_aggregate_place(int32_t location, const char* what) const {
  if (scope_->place == Place::kAggregateArgument)
    return fail(sqlstate::kGroupingError, "aggregate function calls cannot be nested", location);
  if (const char* where = place_name(scope_->place))
    return fail(sqlstate::kGroupingError, std::string(what) + " are not allowed in " + where,
                location);
  return {};
}

Status Analyzer::check_window_place(Place place, int32_t location) const {
  if (place == Place::kSelect || place == Place::kOrderBy || place == Place::kDistinctOn) return {};
  if (place == Place::kAggregateArgument)
    return fail(sqlstate::kGroupingError,
                "aggregate function calls cannot contain window function calls", location);
  const char* where = place == Place::kHaving             ? "HAVING"
                      : place == Place::kWindowDefinition ? "window definitions"
                                                          : place_name(place);
  return fail(sqlstate::kWindowingError,
              std::string("window functions are not allowed in ") +
                  (where != nullptr ? where : "this context"),
              location);
}

Result<ExprPtr> Analyzer::call(std::string_view name, std::vector<ExprPtr> args, int32_t location,
                               bool variadic, const std::string& schema) {
  if (variadic && !args.empty() && is_domain(args.back()->type.oid)) {
    const Type base = base_type(args.back()->type);
    ASSIGN_OR_RETURN(args.back(), coerce(std::move(args.back()), base, CastContext::kImplicit));
  }
  std::vector<Oid> types;
  for (const auto& a : args) types.push_back(a->type.oid);
  auto f = registry(schema, location).function(name, types, variadic);
  if (!f.ok()) return has_position(f.status()) ? at(f.status(), location) : f.status();
  if (f->is_cast) return explicit_cast(std::move(args[0]), Type{f->result, -1}, location);
  if (is_recent_function(f->function->oid))
    RETURN_IF_ERROR(allow_recent(fmt::format("this form of {}()", name), location));
  if (variadic && f->function->variadic == oid::kAny) {
    if (element_type(args.back()->type.oid) == 0)
      return fail(sqlstate::kDatatypeMismatch, "VARIADIC argument must be an array",
                  args.back()->location);
    f->function = spreading_function(*f->function);
    if (f->function == nullptr)
      return unsupported("VARIADIC with an array for arguments of any type", location);
  }
  auto e = std::make_unique<Expr>();
  e->location = location;
  e->function = f->function;
  if (const FunctionInfo* variant = raw_text_variant(f->function);
      variant != f->function && has_raw_text())
    e->function = variant;
  e->type = Type{f->result, -1};
  e->kind = f->function->returns_set() ? ExprKind::kSetReturning : ExprKind::kCall;
  for (size_t i = 0; i < args.size(); ++i) {
    Type source = args[i]->type;
    ASSIGN_OR_RETURN(args[i],
                     coerce(std::move(args[i]), Type{f->args[i], -1}, CastContext::kImplicit));
    if (!args[i])
      return fail(sqlstate::kCannotCoerce,
                  "cannot cast type " + format_type(source.oid) + " to " + format_type(f->args[i]),
                  location);
  }
  if (f->variadic_from >= 0) {
    auto from = static_cast<size_t>(f->variadic_from);
    std::vector<ExprPtr> tail(std::make_move_iterator(args.begin() + f->variadic_from),
                              std::make_move_iterator(args.end()));
    // VARIADIC "any" takes its arguments as they are.
    if (f->function->variadic != oid::kAny) {
      Oid element = tail.empty() ? f->function->variadic : tail.front()->type.oid;
      args.resize(from);
      args.push_back(make_array(std::move(tail), array_type(element)));
    } else {
      for (size_t i = 0; i < tail.size(); ++i) args[from + i] = std::move(tail[i]);
    }
  }
  e->args = std::move(args);
  if (f->function->returns_set()) RETURN_IF_ERROR(allow_set_function(location));
  return e;
}

// A stored expression is bound without a session, so its table tells the database.
bool Analyzer::has_raw_text() const {
  if (context_.catalog == nullptr) return false;
  Oid in = context_.database;
  if (const Query* q = scope_ != nullptr ? scope_->query : nullptr;
      in == 0 && q != nullptr && !q->relations.empty() && q->relations[0].table != nullptr)
    if (const SchemaDescriptor* schema = context_.catalog->schema(q->relations[0].table->schema))
      in = schema->database;
  const DatabaseDescriptor* database = context_.catalog->database(in);
  return database != nullptr && database->sql_ascii;
}

Status Analyzer::allow_set_function(int32_t location) {
  if (!srf_allowed(scope_->place)) {
    const char* where = place_name(scope_->place);
    return fail(sqlstate::kFeatureNotSupported,
                std::string("set-returning functions are not allowed in ") +
                    (where != nullptr ? where : "this context"),
                location);
  }
  if (scope_->place != Place::kFromFunction) scope_->query->has_set_returning = true;
  return {};
}

Result<ExprPtr> Analyzer::aggregate_call(const PgQuery__FuncCall& f, const std::string& name,
                                         std::vector<ExprPtr> args) {
  for (size_t i = 0; f.agg_within_group && i < f.n_agg_order; ++i) {
    ASSIGN_OR_RETURN(ExprPtr key,
                     expr_in(f.agg_order[i]->sort_by->node, Place::kAggregateArgument));
    ASSIGN_OR_RETURN(key, resolve_unknown(std::move(key)));
    args.push_back(std::move(key));
  }
  std::vector<Oid> types;
  for (const auto& a : args) types.push_back(a->type.oid);
  const bool hypothetical = hypothetical_aggregate(name) != nullptr;
  auto r = hypothetical ? resolve_hypothetical(f, name, &args)
                        : registry(written_schema(f.funcname, f.n_funcname), f.location)
                              .aggregate(name, types, f.agg_star != 0);
  if (!r.ok()) return has_position(r.status()) ? at(r.status(), f.location) : r.status();
  if (!hypothetical && is_recent_function(r->aggregate->oid))
    RETURN_IF_ERROR(allow_recent(fmt::format("this form of {}()", name), f.location));
  if (!hypothetical && r->aggregate->ordered_set != (f.agg_within_group != 0))
    return fail(sqlstate::kWrongObjectType,
                f.agg_within_group
                    ? name + " is not an ordered-set aggregate, so it cannot have WITHIN GROUP"
                    : "WITHIN GROUP is required for ordered-set aggregate " + name,
                f.location);
  if (!hypothetical && f.agg_within_group && f.n_agg_order > 1)
    return unsupported("WITHIN GROUP with several columns", f.location);
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kAggregate;
  e->location = f.location;
  e->type = Type{r->result, -1};
  e->aggregate = std::make_unique<AggregateCall>();
  e->aggregate->info = r->aggregate;
  e->aggregate->distinct = f.agg_distinct != 0;
  std::vector<ExprPtr> given;  // before they are cast: what ORDER BY may repeat
  for (size_t i = 0; i < args.size() && f.n_agg_order > 0 && !f.agg_within_group; ++i) {
    // user_aggregate() puts the arguments into a row.
    if (args[i]->kind == ExprKind::kRow && args[i]->location < 0)
      for (ExprPtr& field : args[i]->args) given.push_back(shared_copy(*field));
    given.push_back(shared_copy(*args[i]));
  }
  for (size_t i = 0; i < args.size(); ++i) {
    ASSIGN_OR_RETURN(args[i], coerce_argument(std::move(args[i]), Type{r->args[i], -1}));
    if (f.agg_distinct) RETURN_IF_ERROR(check_sortable(args[i]->type, false, args[i]->location));
  }
  // min and max of a column keep its modifier's type, not the modifier, as in PostgreSQL.
  e->args = std::move(args);
  Place before = std::exchange(scope_->place, Place::kAggregateArgument);
  for (size_t i = 0; i < f.n_agg_order && !hypothetical; ++i) {
    // WITHIN GROUP sorts by the last argument: its key holds only the type.
    const PgQuery__SortBy& s = *f.agg_order[i]->sort_by;
    ASSIGN_OR_RETURN(ExprPtr key, f.agg_within_group ? Result<ExprPtr>(make_const(
                                                           e->args.back()->type, Datum::null()))
                                                     : expr(s.node));
    ASSIGN_OR_RETURN(key, resolve_unknown(std::move(key)));
    RETURN_IF_ERROR(check_sortable(key->type, true, key->location));
    const auto repeated =
        std::ranges::find_if(given, [&](const ExprPtr& arg) { return repeats(*arg, *key); });
    if (repeated != given.end()) {
      key = clone(**repeated);
    } else if (f.agg_distinct) {
      return fail(
          sqlstate::kInvalidColumnReference,
          "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
          key->location);
    }
    ASSIGN_OR_RETURN(SortItem item, sort_direction(s));
    e->aggregate->order_by.push_back({std::move(key), item.descending, item.nulls_first});
  }
  scope_->place = before;
  if (f.agg_filter != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr filter, expr_in(f.agg_filter, Place::kFilter));
    ASSIGN_OR_RETURN(e->aggregate->filter, coerce_bool(std::move(filter), "FILTER"));
  }
  RETURN_IF_ERROR(place_aggregate(e.get()));
  return e;
}

// An aggregate belongs to the nearest query whose columns it uses.
Status Analyzer::place_aggregate(Expr* call) {
  std::optional<uint32_t> nearest;
  visit_expr(*call, [&](Expr& x, uint32_t depth) {
    if (x.kind == ExprKind::kColumn && x.levels_up >= depth)
      nearest = std::min(nearest.value_or(UINT32_MAX), x.levels_up - depth);
  });
  call->levels_up = nearest.value_or(0);
  Status placed;
  visit_expr(*call, [&](Expr& x, uint32_t depth) {
    if (&x != call && x.kind == ExprKind::kAggregate && x.levels_up == depth + call->levels_up)
      placed =
          fail(sqlstate::kGroupingError, "aggregate function calls cannot be nested", x.location);
  });
  RETURN_IF_ERROR(placed);
  Scope* const here = scope_;
  for (uint32_t i = 0; i < call->levels_up; ++i) scope_ = scope_->parent;
  placed = check_aggregate_place(call->location);
  if (placed.ok() && scope_->query->command == Command::kValues)
    placed = unsupported("an aggregate in ORDER BY of VALUES", call->location);
  scope_->query->has_aggregates = true;
  scope_ = here;
  return placed;
}

Result<ExprPtr> Analyzer::func_call(const PgQuery__FuncCall& f) {
  // JDBC passes a parameter of type void for each result. They are not arguments.
  const auto is_void = [this](const Node* n) {
    if (n->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
      const PgQuery__TypeName& type = *n->type_cast->type_name;
      // The cast gives an open parameter its type.
      if (n->type_cast->arg->node_case != PG_QUERY__NODE__NODE_PARAM_REF ||
          string_of(type.names[type.n_names - 1]) != "void" || !expr(n).ok())
        return false;
      n = n->type_cast->arg;
    }
    if (n->node_case != PG_QUERY__NODE__NODE_PARAM_REF) return false;
    const size_t index = static_cast<size_t>(n->param_ref->number) - 1;
    return index < context_.params.size() && context_.params[index].oid == oid::kVoid;
  };
  if (!f.agg_within_group && !f.func_variadic && std::any_of(f.args, f.args + f.n_args, is_void)) {
    std::vector<PgQuery__Node*> rest(f.args, f.args + f.n_args);
    std::erase_if(rest, is_void);
    PgQuery__FuncCall shorter = f;
    shorter.args = rest.data();
    shorter.n_args = rest.size();
    return func_call(shorter);
  }
  std::string name = string_of(f.funcname[f.n_funcname - 1]);
  std::string schema = f.n_funcname > 1 ? string_of(f.funcname[f.n_funcname - 2]) : "";
  const bool builtin = schema.empty() || schema == "pg_catalog";
  const Visibility visible = registry(schema, f.location).visible(name);
  const bool aggregate =
      f.over == nullptr &&
      (is_aggregate_name(name, visible) ||
       (builtin && f.agg_within_group && hypothetical_aggregate(name) != nullptr));
  if (builtin) {
    ASSIGN_OR_RETURN(ExprPtr named, named_builtin_call(f, name));
    if (named) return named;
  }
  if (f.agg_within_group && f.over != nullptr)
    return fail(sqlstate::kFeatureNotSupported,
                "OVER is not supported for ordered-set aggregate " + name, f.location);
  if (f.func_variadic && aggregate) return unsupported("VARIADIC in an aggregate", f.location);

  Place before = scope_->place;
  // Where no column may be named, that error comes first.
  if (aggregate && before != Place::kDefault && before != Place::kPartitionBound)
    scope_->place = Place::kAggregateArgument;
  std::vector<ExprPtr> args;
  for (size_t i = 0; i < f.n_args; ++i) {
    auto e = expr(argument_value(f.args[i]));
    if (!e.ok()) {
      scope_->place = before;
      return e.status();
    }
    args.push_back(std::move(e).value());
  }
  scope_->place = before;
  ASSIGN_OR_RETURN(ExprPtr routine, routine_call(f, &args, false));
  if (routine) return routine;
  ASSIGN_OR_RETURN(ExprPtr selected, call_as_field(f, &args));
  if (selected) return selected;
  ASSIGN_OR_RETURN(ExprPtr cast, call_as_cast(f, &args));
  if (cast) return cast;
  const bool registered = builtin || visible.extensions != 0;
  if (registered && !aggregate && (f.over != nullptr || is_window_function_name(name)))
    return window_call(f, name, std::move(args));
  if (f.over != nullptr && is_function_name(schema + "." + name))
    return window_call(f, schema + "." + name, std::move(args));
  if (aggregate) return aggregate_call(f, name, std::move(args));
  if (f.agg_distinct || f.n_agg_order > 0 || f.agg_filter != nullptr || f.agg_star) {
    const char* what = f.agg_distinct      ? "DISTINCT"
                       : f.n_agg_order > 0 ? "ORDER BY"
                       : f.agg_star        ? "(*)"
                                           : "FILTER";
    if (is_function_name(name, visible))
      return fail(sqlstate::kWrongObjectType,
                  std::string(what) + " specified, but " + name + " is not an aggregate function",
                  f.location);
  }
  if (is_system_schema(schema) && is_function_name(schema + "." + name))
    return call(schema + "." + name, std::move(args), f.location, f.func_variadic != 0);
  if (!registered) {
    if (context_.catalog->schema(context_.database, schema) == nullptr && !is_system_schema(schema))
      return fail(sqlstate::kInvalidSchemaName, "schema \"" + schema + "\" does not exist",
                  f.location);
    std::string list;
    for (const auto& a : args) list += (list.empty() ? "" : ", ") + format_type(a->type.oid);
    return fail(sqlstate::kUndefinedFunction,
                "function " + schema + "." + name + "(" + list + ") does not exist", f.location)
        .with_hint(
            "No function matches the given name and argument types. You might need to add explicit "
            "type casts.");
  }
  // Beside age(xid) this is ambiguous, but releases up to 0.4 stored definitions with it.
  if (name == "age" && args.size() == 1 && args[0]->type.oid == oid::kUnknown &&
      (stored_ || bound_names() != nullptr || unbound_body_ != nullptr)) {
    ASSIGN_OR_RETURN(args[0], coerce_argument(std::move(args[0]), Type{oid::kTimestamptz, -1}));
  }
  return call(name, std::move(args), f.location, f.func_variadic != 0, schema);
}

Result<ExprPtr> Analyzer::sql_value(const PgQuery__SQLValueFunction& f) {
  auto now_as = [&](std::string keyword, Oid type, int32_t typmod) -> Result<ExprPtr> {
    ASSIGN_OR_RETURN(ExprPtr now, call("now", {}, f.location));
    ASSIGN_OR_RETURN(now, explicit_cast(std::move(now), Type{type, typmod}, f.location));
    if (typmod >= 0) keyword += fmt::format("({})", typmod);
    now->value = Datum::of_bytes(keyword).own();  // for deparse()
    return now;
  };
  switch (f.op) {
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_DATE:
      return now_as("CURRENT_DATE", oid::kDate, -1);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME:
      return now_as("CURRENT_TIME", oid::kTimetz, -1);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME_N:
      return now_as("CURRENT_TIME", oid::kTimetz, f.typmod);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP:
      return now_as("CURRENT_TIMESTAMP", oid::kTimestamptz, -1);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP_N:
      return now_as("CURRENT_TIMESTAMP", oid::kTimestamptz, f.typmod);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME:
      return now_as("LOCALTIME", oid::kTime, -1);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME_N:
      return now_as("LOCALTIME", oid::kTime, f.typmod);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP:
      return now_as("LOCALTIMESTAMP", oid::kTimestamp, -1);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP_N:
      return now_as("LOCALTIMESTAMP", oid::kTimestamp, f.typmod);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_ROLE:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_USER:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_USER:
      return call("current_user", {}, f.location);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_SESSION_USER:
      return call("session_user", {}, f.location);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_CATALOG:
      return call("current_database", {}, f.location);
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_SCHEMA:
      return call("current_schema", {}, f.location);
    default:
      return unsupported("this SQL value function", f.location);
  }
}

namespace {

const char* sql_value_name(PgQuery__SQLValueFunctionOp op) {
  switch (op) {
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_DATE:
      return "current_date";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME_N:
      return "current_time";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP_N:
      return "current_timestamp";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME_N:
      return "localtime";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP_N:
      return "localtimestamp";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_ROLE:
      return "current_role";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_USER:
      return "current_user";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_USER:
      return "user";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_SESSION_USER:
      return "session_user";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_CATALOG:
      return "current_catalog";
    default:
      return "current_schema";
  }
}

// PostgreSQL's FigureColnameInternal: 0 no name, 1 a weak one, 2 a good one.
int figure_name(const Node* n, std::string* name) {
  check_stack();
  if (n == nullptr) return 0;
  auto good = [&](std::string v) {
    *name = std::move(v);
    return 2;
  };
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_COLUMN_REF: {
      const auto& c = *n->column_ref;
      for (size_t i = c.n_fields; i-- > 0;)
        if (c.fields[i]->node_case == PG_QUERY__NODE__NODE_STRING)
          return good(string_of(c.fields[i]));
      return 0;
    }
    case PG_QUERY__NODE__NODE_A_INDIRECTION: {
      const auto& x = *n->a_indirection;
      for (size_t i = x.n_indirection; i-- > 0;)
        if (x.indirection[i]->node_case == PG_QUERY__NODE__NODE_STRING)
          return good(string_of(x.indirection[i]));
      return figure_name(x.arg, name);
    }
    case PG_QUERY__NODE__NODE_FUNC_CALL:
      return good(string_of(n->func_call->funcname[n->func_call->n_funcname - 1]));
    case PG_QUERY__NODE__NODE_A_EXPR:
      if (n->a_expr->kind == PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF) return good("nullif");
      return 0;
    case PG_QUERY__NODE__NODE_TYPE_CAST: {
      int strength = figure_name(n->type_cast->arg, name);
      if (strength > 1) return strength;
      const auto& t = *n->type_cast->type_name;
      *name = string_of(t.names[t.n_names - 1]);
      return 1;
    }
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
      return figure_name(n->collate_clause->arg, name);
    case PG_QUERY__NODE__NODE_SUB_LINK: {
      const auto& s = *n->sub_link;
      if (s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK) return good("exists");
      if (s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK) return good("array");
      if (s.sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) return 0;
      const auto* q = s.subselect->select_stmt;
      while (q->larg != nullptr) q = q->larg;
      if (q->n_target_list == 0) return 0;
      const auto& t = *q->target_list[0]->res_target;
      if (t.name != nullptr && t.name[0] != '\0') return good(t.name);
      return figure_name(t.val, name);
    }
    case PG_QUERY__NODE__NODE_CASE_EXPR: {
      int strength = figure_name(n->case_expr->defresult, name);
      if (strength > 1) return strength;
      *name = "case";
      return 1;
    }
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
      return good("array");
    case PG_QUERY__NODE__NODE_ROW_EXPR:
      return good("row");
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
      return good("coalesce");
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR:
      return good(n->min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_GREATEST ? "greatest" : "least");
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      return good(sql_value_name(n->sqlvalue_function->op));
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
      return good("grouping");
    case PG_QUERY__NODE__NODE_XML_EXPR:
      return good("xmlparse");  // the others are refused
    default:
      return 0;
  }
}

}  // namespace

std::string figure_column_name(const Node* n) {
  std::string name;
  return figure_name(n, &name) > 0 ? name : "?column?";
}

bool is_set_to_default(const Node* n) {
  return n->node_case == PG_QUERY__NODE__NODE_SET_TO_DEFAULT;
}

}  // namespace quorate::sql
