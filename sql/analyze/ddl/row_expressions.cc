// Expressions over a row in DDL: index keys, generated columns, ALTER COLUMN ... TYPE ... USING.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/function_body.h"
#include "sql/analyze/normal/normal_form.h"
#include "sql/analyze/stored_expr.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {

Result<ExprPtr> DdlAnalyzer::row_expression(const Node* n, const TablePtr& table, Place place,
                                            Oid literal) {
  Query q;
  ScopeGuard scope(a_, &q);
  scope->is_stored = place != Place::kPartitionBound;  // of which only the value is kept
  RETURN_IF_ERROR(a_.open_table(q, table));
  ASSIGN_OR_RETURN(ExprPtr e, a_.expr_in(n, place));
  if (e->type.oid == oid::kUnknown || (e->type.oid == oid::kRecord && is_row_type(literal))) {
    ASSIGN_OR_RETURN(e, a_.assign(std::move(e), Type{literal, -1}, ""));
  }
  RETURN_IF_ERROR(a_.settle_collations(q, e.get()));
  mark_immutable_calls(*e, a_.context().catalog);
  return e;
}

Result<std::string> DdlAnalyzer::storable(const Expr& e, const TablePtr& table) {
  // The text of a row value would lose the names of its fields.
  bool rows = false;
  walk(e, [&](const Expr& x) {
    rows |= x.type.oid == oid::kRecord || (x.kind == ExprKind::kRow && x.fields);
  });
  std::string text = stored_text(e, *table);
  if (rows || !bind_stored(text, table, a_.context().catalog).ok())
    return a_.unsupported("this expression in the definition of a table or an index", e.location);
  return text;
}

Status DdlAnalyzer::column_expression(const Node* n, const TablePtr& table,
                                      ColumnDefinition* column) {
  const bool generated = n->node_case == PG_QUERY__NODE__NODE_CONSTRAINT;
  const bool identity = column->identity != Identity::kNone;
  const bool again = !column->generated_sql.empty();
  if (again || (generated && (identity || column->serial || !column->default_sql.empty()))) {
    const std::string what = again && generated ? "multiple generation clauses"
                             : identity         ? "both identity and generation expression"
                                                : "both default and generation expression";
    return a_.fail(
        sqlstate::kSyntaxError,
        what + " specified for column \"" + column->name + "\" of table \"" + table->name + "\"",
        generated ? n->constraint->location : -1);
  }
  if (!generated) {
    ASSIGN_OR_RETURN(column->default_sql,
                     bound_text(n, table, Place::kDefault, column->type, column->name, nullptr));
    return {};
  }
  ASSIGN_OR_RETURN(ExprPtr e, row_expression(n->constraint->raw_expr, table, Place::kGenerated,
                                             column->type.oid));
  if (const Expr* row = find_kind(*e, ExprKind::kRow); row != nullptr && row->fields)
    return a_
        .fail(sqlstate::kInvalidObjectDefinition,
              "cannot use whole-row variable in column generation expression", row->location)
        .with_detail("This would cause the generated column to depend on its own value.");
  ASSIGN_OR_RETURN(column->generated_sql, storable(*e, table));
  column->generated_sql = normal::text_to_store(n->constraint->raw_expr, a_.context(),
                                                {table.get(), column->type}, column->generated_sql);
  return default_value(std::move(e), column->type, column->name).status();
}

Result<AlterAction> DdlAnalyzer::set_column_type(const PgQuery__AlterTableCmd& c,
                                                 const TablePtr& table) {
  const PgQuery__ColumnDef& d = *c.def->column_def;
  SetColumnType out;
  out.column = text_of(c.name);
  const ColumnDescriptor* old = table->column(std::string_view(out.column));
  if (old == nullptr) return missing_column(out.column, *table);
  ASSIGN_OR_RETURN(out.type, a_.type_name(*d.type_name));
  const std::string column = "column \"" + out.column + "\"", type = format_type(out.type.oid);
  if (type_info(out.type.oid).is_pseudo() || out.type.oid == oid::kRecordArray)
    return a_.fail(sqlstate::kInvalidTableDefinition, column + " has pseudo-type " + type);
  if (d.coll_clause != nullptr) {
    ASSIGN_OR_RETURN(Oid collation, a_.collation_clause(*d.coll_clause, out.type.oid));
    out.collation = a_.collations().stored_for(collation, out.type.oid);
  }
  const std::string no_cast = column + " cannot be cast automatically to type " + type;
  if (d.raw_default == nullptr) {
    out.using_sql = quoted_identifier(out.column);
    if (!can_cast(old->type.oid, out.type.oid, CastContext::kAssignment))
      return a_.fail(sqlstate::kDatatypeMismatch, no_cast)
          .with_hint("You might need to specify \"USING " + out.using_sql +
                     "::" + format_type(out.type) + "\".");
    return AlterAction(std::move(out));
  }
  if (!old->generated_sql.empty())
    return a_
        .fail(sqlstate::kInvalidColumnDefinition,
              "cannot specify USING when altering type of generated column")
        .with_detail("Column \"" + out.column + "\" is a generated column.");
  ASSIGN_OR_RETURN(ExprPtr e,
                   row_expression(d.raw_default, table, Place::kTransform, out.type.oid));
  if (!can_cast(e->type.oid, out.type.oid, CastContext::kAssignment))
    return a_.fail(sqlstate::kDatatypeMismatch, "result of USING clause for " + no_cast)
        .with_hint("You might need to add an explicit cast.");
  ASSIGN_OR_RETURN(out.using_sql, storable(*e, table));
  return AlterAction(std::move(out));
}

}  // namespace quorate::sql
