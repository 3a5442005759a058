// The doors of the analyzer to queries and expressions.
#include "sql/analyze/analyze.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/memory.h"
#include "sql/analyze/analyzer.h"

namespace quorate::sql {

static void restore_unknown_fields(Expr* row) {
  if (row->kind != ExprKind::kRow || row->type.oid != oid::kRecord) return;
  for (const ExprPtr& field : row->args) {
    if (field->untyped && field->type.oid == oid::kText) field->type = Type{oid::kUnknown};
    restore_unknown_fields(field.get());
  }
}

// The binary form of ROW('a') tells the client that its field has the type unknown. Wherever a row
// is compared or used further, such a field is text.
static void show_unknown_fields(Query* q) {
  if (q->command != Command::kSelect || q->distinct || !q->group_by.empty()) return;
  for (uint32_t i = 0; i < q->targets.size(); ++i)
    if (std::ranges::count(q->order_by, i, &SortItem::target) == 0)
      restore_unknown_fields(q->targets[i].expr.get());
}

Result<std::unique_ptr<Query>> analyze(const ParsedStatement& statement, AnalyzeContext& context) {
  return within_limits(AllocationLimit::kAnySize, [&]() -> Result<std::unique_ptr<Query>> {
    Analyzer a(statement, context);
    a.enter_body();
    ASSIGN_OR_RETURN(auto q, a.query(statement.node()));
    if (context.variables != nullptr && context.variables->new_body != nullptr) {
      a.access.clear();  // checked when the routine is called
      forget_ambiguous_stars(&context.variables->new_body->names);
    }
    RETURN_IF_ERROR(a.finish_params(q.get()));
    if (context.variables == nullptr) show_unknown_fields(q.get());
    return q;
  });
}

Result<std::vector<ExprPtr>> analyze_execute_args(const ExecuteStatement& statement,
                                                  const std::vector<Type>& params,
                                                  AnalyzeContext& context) {
  Analyzer a(statement.parsed, context);
  const PgQuery__ExecuteStmt& s = *statement.parsed.node()->execute_stmt;
  if (s.n_params != params.size())
    return Status(StatusCode::kInvalidArgument, sqlstate::kSyntaxError,
                  "wrong number of parameters for prepared statement \"" + statement.name + "\"")
        .with_detail("Expected " + std::to_string(params.size()) + " parameters but got " +
                     std::to_string(s.n_params) + ".");
  Query none;
  ScopeGuard scope(a, &none);
  std::vector<ExprPtr> out;
  for (size_t i = 0; i < params.size(); ++i) {
    ASSIGN_OR_RETURN(ExprPtr e, a.expr_in(s.params[i], Place::kExecute));
    Type given = e->type;
    int32_t location = e->location;
    auto cast = a.assign(std::move(e), params[i], "");
    if (!cast.ok() && cast.status().sqlstate() == sqlstate::kDatatypeMismatch)
      return a
          .fail(sqlstate::kDatatypeMismatch,
                "parameter $" + std::to_string(i + 1) + " of type " + format_type(given.oid) +
                    " cannot be coerced to the expected type " + format_type(params[i].oid),
                location)
          .with_hint("You will need to rewrite or cast the expression.");
    if (!cast.ok()) return cast.status();
    RETURN_IF_ERROR(a.settle_collations(none, cast->get()));
    out.push_back(std::move(cast).value());
  }
  return out;
}

static Result<ExprPtr> bind_stored_text(std::string_view sql, TablePtr table,
                                        std::optional<Type> type, AnalyzeContext& context,
                                        bool needs_casts) {
  ASSIGN_OR_RETURN(auto list, parse("SELECT " + std::string(sql)));
  CHECK(list.size() == 1);
  const PgQuery__SelectStmt& s = *list[0].node()->select_stmt;
  CHECK(s.n_target_list == 1);
  Analyzer a(list[0], context);
  a.read_stored_names(needs_casts);
  Query q;
  ScopeGuard scope(a, &q);
  RETURN_IF_ERROR(a.open_table(q, std::move(table)));
  ASSIGN_OR_RETURN(ExprPtr e, a.expr_in(s.target_list[0]->res_target->val, Place::kReturning));
  trust_identity_default(*q.relations[0].table, sql, e.get());
  if (type) {
    a.read_stored_names(true);  // this cast is not part of the text
    ASSIGN_OR_RETURN(e, a.assign(std::move(e), *type, ""));
  }
  RETURN_IF_ERROR(a.settle_collations(q, e.get()));
  return e;
}

Result<ExprPtr> bind_table_expression(std::string_view sql, TablePtr table,
                                      std::optional<Type> type, AnalyzeContext& context) {
  Result<ExprPtr> e = bind_stored_text(sql, table, type, context, false);
  if (e.ok()) return e;
  return bind_stored_text(sql, std::move(table), type, context, true);
}

}  // namespace quorate::sql
