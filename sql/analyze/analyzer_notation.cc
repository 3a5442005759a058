// The notations f(x) and x.f stand for each other, as in PostgreSQL. Each has its own meaning first:
// f(x) selects a field only if no function fits, and x.f calls a function only if there is no such
// field. The name of a type can stand for a function too.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/registry_lookup.h"
#include "values/functions/special_calls.h"

namespace quorate::sql {
namespace {

bool has_field(const Expr& row, const std::string& name) {
  const auto fields = fields_of(row);
  return fields && std::ranges::count(*fields, name, &RowField::name) > 0;
}

}  // namespace

bool may_select_field(const PgQuery__FuncCall& f) {
  return f.n_funcname == 1 && f.n_args == 1 && f.n_agg_order == 0 && f.agg_filter == nullptr &&
         f.over == nullptr && !f.agg_distinct && !f.func_variadic &&
         f.args[0]->node_case != PG_QUERY__NODE__NODE_NAMED_ARG_EXPR;
}

Result<ExprPtr> Analyzer::call_as_field(const PgQuery__FuncCall& f, std::vector<ExprPtr>* args) {
  if (!may_select_field(f)) return ExprPtr();
  const std::string name = string_of(f.funcname[0]);
  if (!has_field(*args->front(), name)) return ExprPtr();
  const Oid types[] = {args->front()->type.oid};
  const Visibility visible = registry("", f.location).visible(name);
  if (resolve_aggregate(name, types, false, visible).ok() || hypothetical_aggregate(name))
    return ExprPtr();
  const Result<ResolvedFunction> function = resolve_function(name, types, false, visible);
  if (function.ok() && !function->is_cast) return ExprPtr();
  if (function.ok()) {
    // The field has the name of a string type. Up to release 0.3 this was a cast of the whole row,
    // and a stored text does not tell which release has written it.
    if (stored_ || bound_names() != nullptr) return ExprPtr();
    if (new_view_ != nullptr)
      return unsupported(name + "(row) in a view, a policy or an SQL function body", f.location)
          .with_hint("Write (row)." + name + " to select the field.");
  }
  return field(std::move(args->front()), name);
}

// mood(x) is a cast to the user-defined type mood if no function fits, and if the cast itself calls
// no function.
Result<ExprPtr> Analyzer::call_as_cast(const PgQuery__FuncCall& f, std::vector<ExprPtr>* args) {
  PgQuery__FuncCall bare = f;
  bare.n_funcname = 1;
  const std::string name = string_of(f.funcname[f.n_funcname - 1]);
  const std::string schema = written_schema(f.funcname, f.n_funcname);
  if (!may_select_field(bare) || is_system_schema(schema)) return ExprPtr();
  const Visibility visible = registry(schema, f.location).visible(name);
  if (is_function_name(name, visible) || is_aggregate_name(name, visible) ||
      is_window_function_name(name) || (schema.empty() && find_type_by_name(name) != nullptr))
    return ExprPtr();
  PgQuery__TypeName written = PG_QUERY__TYPE_NAME__INIT;
  written.names = f.funcname;
  written.n_names = f.n_funcname;
  written.location = f.location;
  const Oid source = args->front()->type.oid;
  const Result<Oid> type = user_type(written);
  if (!type.ok() || !is_user_type(*type) || is_composite(*type)) return ExprPtr();
  const std::optional<CastPath> path =
      find_cast(base_type(source), base_type(*type), CastContext::kExplicit);
  if (!path || path->cast.method == 'f' || (is_row_type(source) && path->cast.method == 'i'))
    return ExprPtr();
  return explicit_cast(std::move(args->front()), Type{*type}, f.location);
}

Result<ExprPtr> Analyzer::field_as_call(Node* name, const Expr& argument, int32_t location) {
  std::vector<ExprPtr> args;
  args.push_back(clone(argument));
  PgQuery__FuncCall f = PG_QUERY__FUNC_CALL__INIT;
  f.n_funcname = f.n_args = 1;
  f.funcname = f.args = &name;  // of the argument's node it only counts that it has no name
  f.location = location;
  ASSIGN_OR_RETURN(ExprPtr routine, routine_call(f, &args, false));
  if (routine || new_view_ != nullptr || bound_names() != nullptr) return routine;
  const std::string text = string_of(name);
  const Oid types[] = {argument.type.oid};
  const Visibility visible = registry("", location).visible(text);
  if (resolve_aggregate(text, types, false, visible).ok())
    return aggregate_call(f, text, std::move(args));
  const Result<ResolvedFunction> function = resolve_function(text, types, false, visible);
  // A missing column "name" or "text" must not become a cast of the row.
  if (!function.ok() || (function->is_cast && is_row_type(argument.type.oid))) return ExprPtr();
  return call(text, std::move(args), location);
}

Result<ExprPtr> Analyzer::field_or_call(ExprPtr e, Node* name) {
  const std::string text = string_of(name);
  // A stored text keeps a routine by the place of its name, which is not known here.
  if (!has_field(*e, text) && new_view_ == nullptr && bound_names() == nullptr) {
    ASSIGN_OR_RETURN(ExprPtr called, field_as_call(name, *e, e->location));
    if (called) return called;
  }
  return field(std::move(e), text);
}

Result<ExprPtr> Analyzer::column_or_call(const PgQuery__ColumnRef& ref) {
  Result<ExprPtr> column = column_ref(ref);
  if (ref.n_fields != 2 || column.status().sqlstate() != sqlstate::kUndefinedColumn ||
      (new_view_ != nullptr && new_body_ == nullptr))
    return column;
  uint32_t levels = 0;
  bool ambiguous = false;
  const ScopeItem* table = find_item("", string_of(ref.fields[0]), &levels, &ambiguous);
  if (table == nullptr) return column;
  const Result<ExprPtr> row = whole_row(*table, levels, ref.location);
  if (!row.ok()) return column;
  ASSIGN_OR_RETURN(ExprPtr called, field_as_call(ref.fields[1], **row, ref.location));
  if (called) return called;
  return column;
}

}  // namespace quorate::sql
