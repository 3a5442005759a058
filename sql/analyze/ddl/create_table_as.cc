// CREATE TABLE ... AS: the table that a query's columns make, and the INSERT that fills it.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {
namespace {

// The tree of CREATE TABLE AS, also where the statement is SELECT INTO.
class TableAsTree {
 public:
  explicit TableAsTree(const Node& n) {
    if (n.node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT) {
      statement_ = *n.create_table_as_stmt;
      return;
    }
    select_ = *n.select_stmt;
    query_ = n;
    query_.select_stmt = &select_;
    statement_.into = std::exchange(select_.into_clause, nullptr);
    statement_.query = &query_;
    statement_.objtype = PG_QUERY__OBJECT_TYPE__OBJECT_TABLE;
  }
  TableAsTree(const TableAsTree&) = delete;
  const PgQuery__CreateTableAsStmt& statement() const { return statement_; }

 private:
  PgQuery__CreateTableAsStmt statement_{};
  PgQuery__SelectStmt select_{};
  Node query_{};
};

Status add_query_columns(Analyzer& a, const Node* n, const PgQuery__IntoClause& into,
                         CreateTableAsStatement& out) {
  ASSIGN_OR_RETURN(std::unique_ptr<Query> query, a.query(n));
  RETURN_IF_ERROR(a.finish_params(query.get()));
  for (const Target& t : query->targets) {
    if (t.hidden) continue;
    ColumnDefinition c;
    const size_t at = out.table.columns.size();
    c.name = at < into.n_col_names ? string_of(into.col_names[at]) : t.name;
    c.type = t.expr->type.oid == oid::kUnknown ? Type{oid::kText, -1} : t.expr->type;
    if (t.expr->collation == kConflictingCollation && is_collatable(c.type.oid))
      return a
          .fail(sqlstate::kIndeterminateCollation, "no collation was derived for column \"" +
                                                       c.name + "\" with collatable type " +
                                                       format_type(c.type.oid))
          .with_hint("Use the COLLATE clause to set the collation explicitly.");
    c.collation = a.collations().stored_for(t.expr->collation, c.type.oid);
    if (type_info(c.type.oid).is_pseudo() || c.type.oid == oid::kRecordArray)
      return a.fail(sqlstate::kInvalidTableDefinition,
                    "column \"" + c.name + "\" has pseudo-type " + format_type(c.type.oid));
    for (const ColumnDefinition& other : out.table.columns) {
      if (other.name == c.name)
        return a.fail(sqlstate::kDuplicateColumn,
                      "column \"" + c.name + "\" specified more than once");
    }
    out.table.columns.push_back(std::move(c));
  }
  if (into.n_col_names > out.table.columns.size())
    return a.fail(sqlstate::kSyntaxError, "too many column names were specified");
  return {};
}

}  // namespace

Result<CreateTableAsStatement> analyze_create_table_as(const ParsedStatement& parsed, Analyzer& a) {
  const TableAsTree tree(*parsed.node());
  const PgQuery__CreateTableAsStmt& s = tree.statement();
  const PgQuery__IntoClause& into = *s.into;
  const PgQuery__RangeVar& name = *into.rel;
  CreateTableAsStatement out;
  ASSIGN_OR_RETURN(
      out.table.hints.parameters,
      read_parameters(std::span(into.options, into.n_options), ParametersOf::kNewTable));
  out.table.tablespace = text_of(into.table_space_name);
  out.parsed = parsed;
  out.with_data = into.skip_data == 0;
  out.table.name = {name.catalogname, name.schemaname, name.relname,
                    error_position(parsed.source(), name.location)};
  RETURN_IF_ERROR(place_table(a.context(), name, into.on_commit, &out.table));
  out.table.if_not_exists = s.if_not_exists != 0;
  if (s.query->node_case == PG_QUERY__NODE__NODE_EXECUTE_STMT) {
    out.execute = {s.query->execute_stmt->name, parsed.inner(s.query),
                   s.query->execute_stmt->n_params};
    return out;
  }
  RETURN_IF_ERROR(add_query_columns(a, s.query, into, out));
  return out;
}

Status analyze_create_table_as_prepared(CreateTableAsStatement* statement,
                                        AnalyzeContext& context) {
  const Node* query = statement->prepared.node();
  Analyzer a(statement->prepared, context);
  if (query == nullptr || query->node_case != PG_QUERY__NODE__NODE_SELECT_STMT)
    return a.fail(sqlstate::kWrongObjectType, "prepared statement is not a SELECT");
  return add_query_columns(a, query, *statement->parsed.node()->create_table_as_stmt->into,
                           *statement);
}

Result<std::unique_ptr<Query>> analyze_create_table_as_query(
    const CreateTableAsStatement& statement, AnalyzeContext& context) {
  if (statement.execute) return analyze(statement.prepared, context);
  const TableAsTree tree(*statement.parsed.node());
  return analyze(statement.parsed.inner(tree.statement().query), context);
}

// The tree of INSERT INTO name query, around the statement's own parts.
Result<std::unique_ptr<Query>> analyze_create_table_as_rows(const CreateTableAsStatement& statement,
                                                            AnalyzeContext& context) {
  const TableAsTree tree(*statement.parsed.node());
  const PgQuery__CreateTableAsStmt& s = tree.statement();
  PgQuery__InsertStmt insert = PG_QUERY__INSERT_STMT__INIT;
  // The new table may hide one that the query reads, or be hidden by a temporary one.
  std::string schema = statement.table.name.schema;
  if (schema.empty()) schema = default_creation_schema(context);
  PgQuery__RangeVar target = *s.into->rel;
  target.schemaname = schema.data();
  if (TablePtr table = find_table(context, schema, target.relname)) context.new_table = table->oid;
  insert.relation = &target;
  PgQuery__Node source = statement.execute ? *statement.prepared.node() : *s.query;
  insert.select_stmt = &source;
  // WITH stays at the top level, where it may write.
  PgQuery__SelectStmt select = *source.select_stmt;
  source.select_stmt = &select;
  insert.with_clause = std::exchange(select.with_clause, nullptr);

  insert.override = PG_QUERY__OVERRIDING_KIND__OVERRIDING_NOT_SET;
  PgQuery__Node node = PG_QUERY__NODE__INIT;
  node.node_case = PG_QUERY__NODE__NODE_INSERT_STMT;
  node.insert_stmt = &insert;
  return analyze((statement.execute ? statement.prepared : statement.parsed).inner(&node), context);
}

}  // namespace quorate::sql
