// CREATE, ALTER, DROP and COMMENT for statistics objects.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/stored_names.h"
#include "values/functions/text/quote.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

constexpr size_t kStatisticsKeysMax = 8;

Result<std::string> statistics_kinds(const std::vector<std::string>& names) {
  std::set<char> letters;
  for (const std::string& name : names) {
    if (name != "ndistinct" && name != "dependencies" && name != "mcv")
      return invalid_argument("unrecognized statistics kind \"" + name + "\"",
                              sqlstate::kSyntaxError);
    letters.insert(name == "ndistinct" ? 'd' : name == "mcv" ? 'm' : 'f');
  }
  return names.empty() ? "dfm" : std::string(letters.begin(), letters.end());
}

}  // namespace

Status DdlAnalyzer::add_statistics_key(const Node& n, ChangeStatistics* out) {
  const TablePtr& table = out->table;
  StatisticsHint& hint = out->values;
  const std::string name = text_of(n.stats_elem->name);
  if (!name.empty() && table->column(std::string_view(name)) == nullptr)
    return is_system_column(name)
               ? a_.fail(sqlstate::kFeatureNotSupported,
                         "statistics creation on system columns is not supported")
               : a_.fail(sqlstate::kUndefinedColumn, "column \"" + name + "\" does not exist");
  ASSIGN_OR_RETURN(
      const ExprPtr e,
      name.empty() ? row_expression(n.stats_elem->expr, table, Place::kIndexExpression, oid::kText)
                   : bind_stored(quoted_identifier(name), table, a_.context().catalog));
  std::set<uint32_t> read;
  add_columns_read(*e, &read);
  for (const uint32_t at : read) hint.columns_read.push_back(table->columns[at].id);
  if (e->kind == ExprKind::kColumn) {
    const ColumnDescriptor& column = table->columns[e->index];
    if (!can_be_key(column.type.oid))
      return a_.fail(sqlstate::kFeatureNotSupported,
                     fmt::format("column \"{}\" cannot be used in statistics because its type {} "
                                 "has no default btree operator class",
                                 column.name, format_type(column.type.oid)));
    if (std::ranges::count(hint.columns, column.id) > 0)
      return a_.fail(sqlstate::kDuplicateColumn, "duplicate column name in statistics definition");
    hint.columns.insert(std::ranges::lower_bound(hint.columns, column.id), column.id);
    return {};
  }
  ASSIGN_OR_RETURN(std::string sql, storable(*e, table));
  if (!stored_references(sql).empty() || !members_called(sql).empty() ||
      !scan_stored_names(sql).empty() || find_kind(*e, ExprKind::kField) != nullptr)
    return a_.unsupported("a statistics expression with a type or function that is not built in");
  if (std::ranges::count(hint.expressions, sql) > 0)
    return a_.fail(sqlstate::kDuplicateColumn, "duplicate expression in statistics definition");
  hint.expressions.push_back(std::move(sql));
  return {};
}

Result<ChangeStatistics> DdlAnalyzer::create_statistics(const PgQuery__CreateStatsStmt& s) {
  if (s.n_relations != 1 || s.relations[0]->node_case != PG_QUERY__NODE__NODE_RANGE_VAR)
    return a_.fail(sqlstate::kFeatureNotSupported,
                   "only a single relation is allowed in CREATE STATISTICS");
  const Result<TablePtr> table = a_.table_of(*s.relations[0]->range_var);
  if (!table.ok()) return Status(table.status()).with_position(0);
  if ((*table)->view)
    return a_
        .fail(sqlstate::kWrongObjectType,
              "cannot define statistics for relation \"" + (*table)->name + "\"")
        .with_detail("This operation is not supported for views.");
  if (s.n_exprs > kStatisticsKeysMax)
    return a_.fail(
        sqlstate::kTooManyColumns,
        fmt::format("cannot have more than {} columns in statistics", kStatisticsKeysMax));
  ChangeStatistics out;
  out.names = {name_of_list(s.defnames, s.n_defnames)};
  out.may_skip = s.if_not_exists != 0;
  out.table = *table;
  for (const Node* key : std::span(s.exprs, s.n_exprs))
    RETURN_IF_ERROR(add_statistics_key(*key, &out));
  if (s.n_exprs > 1) {
    ASSIGN_OR_RETURN(out.values.kinds, statistics_kinds(strings(s.stat_types, s.n_stat_types)));
  } else if (out.values.expressions.empty()) {
    return a_.fail(sqlstate::kInvalidObjectDefinition,
                   "extended statistics require at least 2 columns");
  } else if (s.n_stat_types > 0) {
    return a_.fail(
        sqlstate::kFeatureNotSupported,
        "when building statistics on a single expression, statistics kinds may not be specified");
  }
  if (!out.values.expressions.empty()) out.values.kinds += 'e';
  return out;
}

Result<std::optional<Ddl>> DdlAnalyzer::statistics_statement(const Node& n) {
  using Kind = ChangeStatistics::Kind;
  ChangeStatistics out;
  const auto take = [&](Kind kind, PgQuery__ObjectType type, const Node* name) {
    if (type != PG_QUERY__OBJECT_TYPE__OBJECT_STATISTIC_EXT) return false;
    out.kind = kind;
    out.names.push_back(name_of_list(name->list->items, name->list->n_items));
    return true;
  };
  switch (n.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_STATS_STMT:
      return wrap(create_statistics(*n.create_stats_stmt));
    case PG_QUERY__NODE__NODE_ALTER_STATS_STMT:
      out.kind = Kind::kTarget;
      out.names = {name_of_list(n.alter_stats_stmt->defnames, n.alter_stats_stmt->n_defnames)};
      out.may_skip = n.alter_stats_stmt->missing_ok != 0;
      out.values.target = n.alter_stats_stmt->stxstattarget;
      break;
    case PG_QUERY__NODE__NODE_DROP_STMT:
      for (const Node* name : std::span(n.drop_stmt->objects, n.drop_stmt->n_objects))
        take(Kind::kDrop, n.drop_stmt->remove_type, name);
      out.may_skip = n.drop_stmt->missing_ok != 0;
      break;
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      if (take(Kind::kRename, n.rename_stmt->rename_type, n.rename_stmt->object))
        out.values.name = n.rename_stmt->newname;
      break;
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      if (take(Kind::kComment, n.comment_stmt->objtype, n.comment_stmt->object))
        out.values.comment = text_of(n.comment_stmt->comment);
      break;
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      if (take(Kind::kOwner, n.alter_owner_stmt->object_type, n.alter_owner_stmt->object)) {
        ASSIGN_OR_RETURN(out.owner, resolve_role(a_.context(), *n.alter_owner_stmt->newowner));
      }
      break;
    default:
      break;
  }
  return out.names.empty() ? std::optional<Ddl>() : std::optional<Ddl>(std::move(out));
}

}  // namespace quorate::sql
