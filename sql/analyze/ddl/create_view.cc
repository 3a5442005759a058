// CREATE VIEW.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/view_text.h"
#include "sql/catalog/temporary_schema.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

Result<Parameters> view_parameters(const PgQuery__ViewStmt& s) {
  ASSIGN_OR_RETURN(Parameters out,
                   read_parameters(std::span(s.options, s.n_options), ParametersOf::kView));
  if (s.with_check_option == PG_QUERY__VIEW_CHECK_OPTION__NO_CHECK_OPTION) return out;
  for (const std::string& entry : out)
    if (entry.starts_with("check_option="))
      return invalid_argument("parameter \"check_option\" specified more than once");
  const bool local = s.with_check_option == PG_QUERY__VIEW_CHECK_OPTION__LOCAL_CHECK_OPTION;
  out.push_back(local ? "check_option=local" : "check_option=cascaded");
  return out;
}

Status check_view_statement(const PgQuery__ViewStmt& s) {
  const PgQuery__SelectStmt& q = *s.query->select_stmt;
  if (text_of(s.view->relpersistence) == "u")
    return invalid_argument("views cannot be unlogged because they do not have storage",
                            sqlstate::kSyntaxError);
  if (q.into_clause != nullptr)
    return invalid_argument("views must not contain SELECT INTO", sqlstate::kFeatureNotSupported);
  for (size_t i = 0; q.with_clause != nullptr && i < q.with_clause->n_ctes; ++i)
    if (q.with_clause->ctes[i]->common_table_expr->ctequery->node_case !=
        PG_QUERY__NODE__NODE_SELECT_STMT)
      return invalid_argument("views must not contain data-modifying statements in WITH",
                              sqlstate::kFeatureNotSupported);
  return {};
}

Status add_view_columns(const PgQuery__ViewStmt& s, const Query& q, const Collations& collations,
                        CreateView* out) {
  for (const Target& t : q.targets) {
    if (t.hidden) continue;
    ColumnDefinition c;
    const size_t at = out->columns.size();
    c.name = at < s.n_aliases ? string_of(s.aliases[at]) : t.name;
    c.type = t.expr->type;
    if (t.expr->collation == kConflictingCollation && is_collatable(c.type.oid))
      return invalid_argument(
                 "could not determine which collation to use for view column \"" + c.name + "\"",
                 sqlstate::kIndeterminateCollation)
          .with_hint("Use the COLLATE clause to set the collation explicitly.");
    c.collation = collations.stored_for(t.expr->collation, c.type.oid);
    if (type_info(c.type.oid).is_pseudo() || c.type.oid == oid::kRecordArray)
      return invalid_argument(
          "column \"" + c.name + "\" has pseudo-type " + format_type(c.type.oid),
          sqlstate::kInvalidTableDefinition);
    for (const ColumnDefinition& other : out->columns)
      if (other.name == c.name)
        return invalid_argument("column \"" + c.name + "\" specified more than once",
                                sqlstate::kDuplicateColumn);
    out->columns.push_back(std::move(c));
    out->definition.output_names.push_back(t.name);
  }
  if (s.n_aliases <= out->columns.size()) return {};
  return invalid_argument("CREATE VIEW specifies more column names than columns",
                          sqlstate::kSyntaxError);
}

}  // namespace

Status check_option_fits(const Query& q, const ViewDefinition& view) {
  const char* why = view.check_option != CheckOption::kNone ? why_not_updatable(q, view) : nullptr;
  if (why == nullptr) return {};
  return invalid_argument("WITH CHECK OPTION is supported only on automatically updatable views",
                          sqlstate::kFeatureNotSupported)
      .with_hint(std::string("Views ") + why + " are not automatically updatable.");
}

Result<CreateView> DdlAnalyzer::create_view(const PgQuery__ViewStmt& s) {
  RETURN_IF_ERROR(check_view_statement(s));
  // First as part of the statement, for the positions of errors.
  ASSIGN_OR_RETURN(std::unique_ptr<Query> q, a_.query(s.query));
  a_.access.clear();  // checked when the view is used
  RETURN_IF_ERROR(a_.finish_params(q.get()));
  CreateView out;
  out.name = name_of(*s.view);
  out.name.position = 0;
  out.replace = s.replace != 0;
  RETURN_IF_ERROR(add_view_columns(s, *q, a_.collations(), &out));
  ViewDefinition& view = out.definition;
  view.sql = view_query_text(parsed_);
  ASSIGN_OR_RETURN(q, a_.bind_view(&view));
  ASSIGN_OR_RETURN(out.parameters, view_parameters(s));
  change_view_options(out.parameters, &view);
  RETURN_IF_ERROR(check_option_fits(*q, view));

  bool temporary = text_of(s.view->relpersistence) == "t";
  for (const auto& [location, source] : view.sources) {
    if (TablePtr t = a_.context().catalog->table(source.oid)) out.sources.push_back(std::move(t));
    if (temporary || !is_temporary_schema(source.schema)) continue;
    temporary = true;
    a_.context().notices.emplace_back(StatusCode::kFailedPrecondition, sqlstate::kSuccess,
                                      "view \"" + out.name.name + "\" will be a temporary view");
  }
  RETURN_IF_ERROR(place_relation(a_.context(), temporary, &out.name));
  return out;
}

Result<CreateView> DdlAnalyzer::create_materialized_view(const PgQuery__CreateTableAsStmt& s) {
  const PgQuery__IntoClause& into = *s.into;
  if (text_of(into.rel->relpersistence) == "u")
    return a_.fail(sqlstate::kFeatureNotSupported, "materialized views cannot be unlogged");
  if (!text_of(into.access_method).empty() && text_of(into.access_method) != "heap")
    return a_.unsupported("USING an access method");
  PgQuery__ViewStmt view{};
  view.view = into.rel;
  view.aliases = into.col_names;
  view.n_aliases = into.n_col_names;
  view.query = s.query;
  view.with_check_option = PG_QUERY__VIEW_CHECK_OPTION__NO_CHECK_OPTION;
  ASSIGN_OR_RETURN(CreateView out, create_view(view));
  if (out.name.schema == kTemporaryAlias)
    return a_.fail(sqlstate::kFeatureNotSupported,
                   "materialized views must not use temporary tables or views");
  if (out.name.schema.empty()) out.name.schema = default_creation_schema(a_.context());
  ASSIGN_OR_RETURN(out.parameters,
                   read_parameters(std::span(into.options, into.n_options), ParametersOf::kTable));
  out.materialized = true;
  out.tablespace = text_of(into.table_space_name);
  out.if_not_exists = s.if_not_exists != 0;
  out.with_data = into.skip_data == 0;
  return out;
}

}  // namespace quorate::sql
