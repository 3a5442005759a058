#include "sql/analyze/own_statements.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/subscription.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/gin.h"
#include "sql/parse/own_statements.h"

namespace quorate::sql {
namespace {

// Points into `name`.
PgQuery__RangeVar as_range_var(QualifiedName& name) {
  PgQuery__RangeVar out = PG_QUERY__RANGE_VAR__INIT;
  out.catalogname = name.database.data();
  out.schemaname = name.schema.data();
  out.relname = name.name.data();
  out.inh = 1;
  out.location = static_cast<int32_t>(name.begin);
  return out;
}

Result<StatementBody> analyze_own(SplitAtSyntax s, const Node& stand_in, Analyzer& a) {
  SplitAtStatement out;
  out.unsplit = s.unsplit;
  const std::string verb = s.unsplit ? "UNSPLIT" : "SPLIT AT";
  const PgQuery__RangeVar relation = as_range_var(s.relation);
  ASSIGN_OR_RETURN(out.table,
                   s.of_index ? a.table_of_index(relation, &out.index) : a.table_of(relation));
  if (out.table->view)
    return a.fail(sqlstate::kWrongObjectType, "\"" + out.table->name + "\" is not a table");
  if (out.table->partition_key)
    return a.unsupported(verb + " of a partitioned table")
        .with_hint(s.unsplit ? "Unsplit its partitions." : "Split its partitions.");
  const IndexDescriptor& index = out.table->indexes[out.index];
  if (has_extents(index))
    return a.unsupported(verb + " of a GiST index or an exclusion constraint");
  if (is_gin(index)) return a.unsupported(verb + " of a GIN index");
  Query q;
  ScopeGuard scope(a, &q);
  const PgQuery__SelectStmt& v = *stand_in.select_stmt;
  for (size_t i = 0; i < v.n_values_lists; ++i) {
    const PgQuery__List& row = *v.values_lists[i]->list;
    if (row.n_items > index.columns.size())
      return a.fail(sqlstate::kSyntaxError,
                    out.index == 0 ? verb + " has more values than the primary key has columns"
                                   : verb + " has more values than the index has columns");
    auto& values = out.rows.emplace_back();
    for (size_t k = 0; k < row.n_items; ++k) {
      const ColumnDescriptor* c = out.table->column(index.columns[k].column);
      Type type = c != nullptr ? c->type : out.table->rowid_type();
      if (index.columns[k].column == 0) type = index.columns[k].type;
      ASSIGN_OR_RETURN(ExprPtr e, a.expr_in(row.items[k], Place::kValues));
      ASSIGN_OR_RETURN(e, a.assign(std::move(e), type, c != nullptr ? c->name : "rowid"));
      if (!is_constant(*e) || e->value.is_null())
        return a
            .fail(sqlstate::kSyntaxError, verb + " takes constants that are not null", e->location)
            .with_hint("Write a literal that fits the column's type.");
      values.push_back(e->value);
    }
  }
  return StatementBody(std::move(out));
}

// DETACH BACKUP is a DROP of what the attachment holds.
Result<StatementBody> analyze_own(BackupStatement s, const Node&, Analyzer& a) {
  if (s.verb != BackupStatement::Verb::kDetach) return StatementBody(std::move(s));
  AnalyzeContext& context = a.context();
  DropObjects drop{.cascade = s.cascade,
                   .objects = attached_objects(*context.catalog, context.database, s.name)};
  if (drop.objects.empty()) {
    const std::string missing = "no backup is attached as \"" + s.name + "\"";
    if (!s.if_exists) return a.fail(sqlstate::kUndefinedObject, missing);
    context.notices.push_back(failed_precondition(missing + ", skipping", sqlstate::kSuccess));
  }
  return StatementBody(Ddl(std::move(drop)));
}

Result<StatementBody> analyze_own(RefreshSequencesSyntax s, const Node&, Analyzer&) {
  const SubscriptionOrder order{SubscriptionOrder::Kind::kRefreshSequences,
                                std::move(s.subscription)};
  return StatementBody(SubscriptionStatement{std::make_shared<SubscriptionOrder>(order)});
}

// A statement without names or expressions is its own analysis.
template <class Syntax>
Result<StatementBody> analyze_own(Syntax s, const Node&, Analyzer&) {
  return StatementBody(std::move(s));
}

}  // namespace

Result<StatementBody> analyze_own_statement(const ParsedStatement& parsed, Analyzer& a) {
  return std::visit([&](const auto& syntax) { return analyze_own(syntax, *parsed.node(), a); },
                    parsed.own()->syntax);
}

}  // namespace quorate::sql
