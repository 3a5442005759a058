// CREATE INDEX, and the index of an exclusion constraint.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/normal/normal_form.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/index_method.h"
#include "values/types/btree_classes.h"

namespace quorate::sql {

namespace {

// 0 if there is none. An empty schema means the search path.
Oid find_class(const AnalyzeContext& context, IndexMethod method, const std::string& schema,
               const std::string& name) {
  const ExtensionPath path{*context.catalog, context.database, context.search_path};
  for (const BtreeClass& c : btree_classes())
    if (method == IndexMethod::kBtree && c.name == name && path.finds(schema, c.oid)) return c.oid;
  for (const IndexClass& c : index_classes())
    if (c.method == method && c.name == name && path.finds(schema, c.oid)) return c.oid;
  return 0;
}

Status read_class(const AnalyzeContext& context, const PgQuery__IndexElem& e, IndexMethod method,
                  CreateIndex::Column* out) {
  out->operator_class = method == IndexMethod::kBtree ? 0 : method_oid(method);
  if (e.n_opclass == 0) return {};
  const std::string name = string_of(e.opclass[e.n_opclass - 1]);
  const std::string schema = e.n_opclass > 1 ? string_of(e.opclass[e.n_opclass - 2]) : "";
  out->operator_class = find_class(context, method, schema, name);
  if (out->operator_class == 0 && method == IndexMethod::kHash &&
      routine_path(context).find_class(schema, name))
    return unimplemented("an index with a user's operator class");
  if (out->operator_class == 0)
    return no_such_class(schema.empty() ? name : schema + "." + name, method);
  if (e.n_opclassopts == 0) return {};
  const IndexClass* c = find_index_class(out->operator_class);
  if (c == nullptr || c->options == ClassOptions::kNone)
    return invalid_argument("operator class " + name + " has no options");
  ASSIGN_OR_RETURN(out->class_options, read_parameters(std::span(e.opclassopts, e.n_opclassopts),
                                                       parameters_of(c->options)));
  return {};
}

Status check_method_options(const PgQuery__IndexStmt& s, const IndexMethodInfo& method) {
  if (method.method == IndexMethod::kBtree) return {};
  const auto refuse = [&](const std::string& what) {
    return invalid_argument(
        "access method \"" + std::string(method.name) + "\" does not support " + what,
        sqlstate::kFeatureNotSupported);
  };
  if (s.unique) return refuse("unique indexes");
  if (s.n_index_including_params > 0 && !method.includes) return refuse("included columns");
  if (s.n_index_params > 1 && !method.many_columns) return refuse("multicolumn indexes");
  for (size_t i = 0; i < s.n_index_params; ++i) {
    const PgQuery__IndexElem& e = *s.index_params[i]->index_elem;
    if (e.ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT) return refuse("ASC/DESC options");
    if (e.nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT)
      return refuse("NULLS FIRST/LAST options");
  }
  return {};
}

Status check_included(const PgQuery__IndexElem& e) {
  if (e.expr != nullptr)
    return invalid_argument("expressions are not supported in included columns",
                            sqlstate::kFeatureNotSupported);
  std::string option;
  if (e.nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT)
    option = "NULLS FIRST/LAST options";
  if (e.ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT) option = "ASC/DESC options";
  if (e.n_opclass > 0) option = "an operator class";
  if (e.n_collation > 0) option = "a collation";
  if (option.empty()) return {};
  return invalid_argument("including column does not support " + option,
                          sqlstate::kInvalidObjectDefinition);
}

}  // namespace

Result<CreateIndex> DdlAnalyzer::create_index(const PgQuery__IndexStmt& s, TablePtr table) {
  CreateIndex out;
  out.name = text_of(s.idxname);
  out.table = name_of(*s.relation);
  out.only = !s.relation->inh;
  out.unique = s.unique != 0;
  out.concurrently = s.concurrent != 0;
  out.if_not_exists = s.if_not_exists != 0;
  const std::string method_name = text_of(s.access_method);
  const IndexMethodInfo* method = find_index_method(method_name.empty() ? "btree" : method_name);
  if (method == nullptr)
    return a_.fail(sqlstate::kUndefinedObject,
                   "access method \"" + method_name + "\" does not exist");
  RETURN_IF_ERROR(check_method_options(s, *method));
  if (table == nullptr) table = find_table(a_.context(), out.table.schema, out.table.name);
  const auto bind = [&](const Node* n, Place place, Oid literal) -> Result<ExprPtr> {
    if (table) return row_expression(n, table, place, literal);
    const std::string schema = out.table.schema.empty() ? "" : out.table.schema + ".";
    return a_.fail(sqlstate::kUndefinedTable,
                   "relation \"" + schema + out.table.name + "\" does not exist");
  };
  if (s.where_clause != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, bind(s.where_clause, Place::kIndexPredicate, oid::kBool));
    if (e->type.oid != oid::kBool)
      return a_.fail(sqlstate::kDatatypeMismatch,
                     "argument of WHERE must be type boolean, not type " + format_type(e->type.oid),
                     e->location);
    ASSIGN_OR_RETURN(out.predicate_sql, storable(*e, table));
    out.predicate_sql = normal::text_to_store(s.where_clause, a_.context(),
                                              normal::predicate_of(*table), out.predicate_sql);
  }
  for (size_t i = 0; i < s.n_index_including_params; ++i) {
    const PgQuery__IndexElem& e = *s.index_including_params[i]->index_elem;
    RETURN_IF_ERROR(check_included(e));
    out.included.push_back(text_of(e.name));
  }
  out.nulls_not_distinct = s.nulls_not_distinct != 0;
  out.tablespace = text_of(s.table_space);
  ASSIGN_OR_RETURN(out.parameters, read_parameters(std::span(s.options, s.n_options),
                                                   parameters_of(method->method)));
  for (size_t i = 0; i < s.n_index_params; ++i) {
    const PgQuery__IndexElem& e = *s.index_params[i]->index_elem;
    CreateIndex::Column c;
    c.name = text_of(e.name);
    if (e.n_collation > 0) {
      PgQuery__CollateClause clause = PG_QUERY__COLLATE_CLAUSE__INIT;
      std::tie(clause.collname, clause.n_collname) = std::pair(e.collation, e.n_collation);
      clause.location = -1;
      ASSIGN_OR_RETURN(const Oid collation, a_.collation_clause(clause, oid::kText));
      c.collation = stored_collation_name(collation);
    }
    if (const Node* written = e.expr; written != nullptr) {
      ASSIGN_OR_RETURN(ExprPtr key, bind(written, Place::kIndexExpression, oid::kText));
      c.name = figure_column_name(written);
      if (c.name == "?column?") c.name = "expr";
      // (a COLLATE "C") means a COLLATE "C".
      if (written->node_case == PG_QUERY__NODE__NODE_COLLATE_CLAUSE) {
        if (c.collation.empty()) c.collation = stored_collation_name(key->collate);
        while (written->node_case == PG_QUERY__NODE__NODE_COLLATE_CLAUSE)
          written = written->collate_clause->arg;
        ASSIGN_OR_RETURN(key, bind(written, Place::kIndexExpression, oid::kText));
      }
      if (key->kind != ExprKind::kColumn || key->collate != 0) {
        ASSIGN_OR_RETURN(c.expression_sql, storable(*key, table));
        c.expression_sql =
            normal::text_to_store(written, a_.context(), normal::key_of(*table), c.expression_sql);
      }
    }
    c.descending = e.ordering == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
    c.nulls_first =
        e.nulls_ordering == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ||
        (c.descending && e.nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST);
    RETURN_IF_ERROR(read_class(a_.context(), e, method->method, &c));
    out.columns.push_back(std::move(c));
  }
  return out;
}

Result<KeyDefinition> DdlAnalyzer::exclusion(const PgQuery__Constraint& c, const TablePtr& table) {
  if (table->partition_key)
    return a_.fail(sqlstate::kFeatureNotSupported,
                   "exclusion constraints are not supported on partitioned tables", c.location);
  std::vector<PgQuery__Node*> keys;
  for (const Node* pair : std::span(c.exclusions, c.n_exclusions))
    keys.push_back(pair->list->items[0]);
  PgQuery__RangeVar relation{};
  PgQuery__IndexStmt s{};
  s.relation = &relation;
  s.idxname = c.conname;
  s.access_method = c.access_method;
  s.table_space = c.indexspace;
  s.where_clause = c.where_clause;
  std::tie(s.index_params, s.n_index_params) = std::pair(keys.data(), keys.size());
  std::tie(s.options, s.n_options) = std::pair(c.options, c.n_options);
  ASSIGN_OR_RETURN(CreateIndex index, create_index(s, table));
  const IndexMethodInfo& method = *find_index_method(text_of(c.access_method));
  index.included = strings(c.including, c.n_including);
  const bool fits = index.included.empty() || method.includes;
  if (!fits || !method.excludes)
    return a_.fail(sqlstate::kFeatureNotSupported,
                   fmt::format("access method \"{}\" does not support {}", method.name,
                               fits ? "exclusion constraints" : "included columns"));
  for (size_t i = 0; i < keys.size(); ++i) {
    const PgQuery__List& name = *c.exclusions[i]->list->items[1]->list;
    const std::string& op = index.columns[i].excluded_by = string_of(name.items[name.n_items - 1]);
    // Only a type of an extension has its = in another schema.
    const std::string schema = name.n_items > 1 ? string_of(name.items[name.n_items - 2]) : "";
    if (schema.empty() || schema == "pg_catalog") continue;
    const ColumnDescriptor* column =
        index.columns[i].expression_sql.empty() ? table->column(index.columns[i].name) : nullptr;
    const ExtensionPath path{*a_.context().catalog, a_.context().database,
                             a_.context().search_path};
    const auto is_meant = [&](const OperatorInfo* o) {
      return path.finds(schema, o->oid) &&
             (column == nullptr || o->left == stored_as(column->type.oid));
    };
    if (op != "=" ||
        std::ranges::none_of(operators_named(op, Visibility::of_all_extensions()), is_meant))
      return a_.unsupported("a user's operator in an exclusion constraint", c.location);
  }
  KeyDefinition out;
  out.deferrable = deferrable_of(c);
  out.exclusion = std::make_shared<const CreateIndex>(std::move(index));
  return out;
}

}  // namespace quorate::sql
