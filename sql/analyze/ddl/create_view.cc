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

Result<CheckOption> view_check_option(const PgQuery__ViewStmt& s) {
  CheckOption out = CheckOption::kNone;
  if (s.with_check_option == PG_QUERY__VIEW_CHECK_OPTION__LOCAL_CHECK_OPTION)
    out = CheckOption::kLocal;
  if (s.with_check_option == PG_QUERY__VIEW_CHECK_OPTION__CASCADED_CHECK_OPTION)
    out = CheckOption::kCascaded;
  for (size_t i = 0; i < s.n_options; ++i) {
    const PgQuery__DefElem& d = *s.options[i]->def_elem;
    const std::string name = text_of(d.defname);
    if (name == "security_invoker") continue;
    if (name == "security_barrier") return unimplemented("the view option " + name);
    if (name != "check_option") return invalid_argument("unrecognized parameter \"" + name + "\"");
    if (out != CheckOption::kNone)
      return invalid_argument("parameter \"check_option\" specified more than once");
    // The grammar reads a bare word as the name of a type.
    const bool word = d.arg != nullptr && d.arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME;
    const std::string value = string_of(word ? d.arg->type_name->names[0] : d.arg);
    if (value != "local" && value != "cascaded")
      return invalid_argument("invalid value for enum option \"check_option\": " + value)
          .with_detail("Valid values are \"local\" and \"cascaded\".");
    out = value == "local" ? CheckOption::kLocal : CheckOption::kCascaded;
  }
  return out;
}

Result<bool> view_security_invoker(const PgQuery__ViewStmt& s) {
  for (size_t i = 0; i < s.n_options; ++i) {
    if (text_of(s.options[i]->def_elem->defname) != "security_invoker") continue;
    const Node* arg = s.options[i]->def_elem->arg;
    if (arg == nullptr) return true;
    if (arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) arg = arg->type_name->names[0];
    const std::string text = arg->node_case == PG_QUERY__NODE__NODE_INTEGER
                                 ? std::to_string(arg->integer->ival)
                                 : string_of(arg);
    const Result<Datum> value = input_text(Type{oid::kBool, -1}, text, IoContext());
    if (value.ok()) return value->as_bool();
    return invalid_argument("invalid value for boolean option \"security_invoker\": " + text);
  }
  return false;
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

Status add_view_columns(const PgQuery__ViewStmt& s, const Query& q, CreateView* out) {
  for (const Target& t : q.targets) {
    if (t.hidden) continue;
    ColumnDefinition c;
    const size_t at = out->columns.size();
    c.name = at < s.n_aliases ? string_of(s.aliases[at]) : t.name;
    c.type = t.expr->type;
    if (const Collation* collation = find_collation(t.expr->collation);
        collation != nullptr && collation->oid() != kDefaultCollation)
      c.collation = collation->name();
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
  RETURN_IF_ERROR(add_view_columns(s, *q, &out));
  ViewDefinition& view = out.definition;
  view.sql = view_query_text(parsed_);
  ASSIGN_OR_RETURN(q, a_.bind_view(&view));
  ASSIGN_OR_RETURN(view.check_option, view_check_option(s));
  ASSIGN_OR_RETURN(view.security_invoker, view_security_invoker(s));
  if (view.check_option != CheckOption::kNone)
    if (const char* why = why_not_updatable(*q, view))
      return a_
          .fail(sqlstate::kFeatureNotSupported,
                "WITH CHECK OPTION is supported only on automatically updatable views")
          .with_hint(std::string("Views ") + why + " are not automatically updatable.");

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

}  // namespace quorate::sql
