// MERGE: the source joined with the target, and the actions of its WHEN clauses.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/query_walk.h"

namespace quorate::sql {

Status Analyzer::merge_insert(const PgQuery__MergeWhenClause& when, MergeAction* action) {
  Query& q = *scope_->query;
  std::vector<int32_t> locations;
  RETURN_IF_ERROR(insert_target_columns(when.target_list, when.n_target_list, &locations));
  if (!scope_->inserted_parts.empty()) return unsupported("inserting a part of a column in MERGE");
  ASSIGN_OR_RETURN(auto items, values_items(when.values, when.n_values));
  std::vector<ExprPtr> given(items.size());
  for (size_t i = 0; i < given.size(); ++i) {
    if (is_set_to_default(items[i].node)) continue;
    ASSIGN_OR_RETURN(given[i], values_expr(items[i]));
  }
  const size_t width = q.insert_columns.size();
  const int32_t extra = given.size() > width && given[width] ? given[width]->location : -1;
  RETURN_IF_ERROR(check_insert_width(given.size(), when.n_target_list > 0, locations, extra));
  need_written_columns();
  const std::vector<uint32_t> columns = std::exchange(q.insert_columns, {});
  for (size_t i = 0; i < given.size(); ++i) {
    const ColumnDescriptor& c = target_table().columns[columns[i]];
    const bool replaced = c.identity != Identity::kNone &&
                          when.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE;
    if (!given[i] || replaced) continue;
    RETURN_IF_ERROR(
        check_insertable(c, when.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_SYSTEM_VALUE));
    ASSIGN_OR_RETURN(ExprPtr e, assign(std::move(given[i]), c.type, c.name));
    action->assignments.push_back({columns[i], std::move(e)});
    q.insert_columns.push_back(columns[i]);
  }
  RETURN_IF_ERROR(add_defaults());
  action->defaults = std::exchange(q.defaults, {});
  q.insert_columns.clear();
  return {};
}

Result<MergeAction> Analyzer::merge_action(const PgQuery__MergeWhenClause& when) {
  MergeAction action;
  action.matched = when.matched != 0;
  scope_->items[0].table_visible = scope_->items[0].columns_visible = action.matched;
  if (when.condition != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(when.condition, Place::kMergeWhen));
    ASSIGN_OR_RETURN(action.condition, coerce_bool(std::move(e), "WHEN"));
  }
  if (when.command_type == PG_QUERY__CMD_TYPE__CMD_INSERT) {
    action.command = Command::kInsert;
    access.need(scope_->target_access, privilege::kInsert);
    RETURN_IF_ERROR(merge_insert(when, &action));
  } else if (when.command_type == PG_QUERY__CMD_TYPE__CMD_UPDATE) {
    action.command = Command::kUpdate;
    RETURN_IF_ERROR(set_clause(when.target_list, when.n_target_list, &action.assignments));
  } else if (when.command_type == PG_QUERY__CMD_TYPE__CMD_DELETE) {
    action.command = Command::kDelete;
    access.need(scope_->target_access, privilege::kDelete);
  } else {
    access.need(scope_->target_access, privilege::kSelect);
  }
  return action;
}

Result<std::unique_ptr<Query>> Analyzer::merge(const PgQuery__MergeStmt& s) {
  if (s.with_clause != nullptr && s.with_clause->recursive)
    return fail(sqlstate::kSyntaxError, "WITH RECURSIVE is not supported for MERGE statement");
  bool settled[2] = {};
  for (size_t i = 0; i < s.n_merge_when_clauses; ++i) {
    const PgQuery__MergeWhenClause& when = *s.merge_when_clauses[i]->merge_when_clause;
    if (std::exchange(settled[when.matched != 0], when.condition == nullptr))
      return fail(sqlstate::kSyntaxError,
                  "unreachable WHEN clause specified after unconditional WHEN clause");
  }
  auto q = std::make_unique<Query>();
  q->command = Command::kMerge;
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  if (TablePtr t = find_table(context_, s.relation->schemaname, s.relation->relname);
      t && t->query() && bound_table(*s.relation) == nullptr)
    return fail(sqlstate::kFeatureNotSupported,
                "cannot execute MERGE on relation \"" + t->name + "\"")
        .with_detail(std::string("This operation is not supported for ") + t->noun() + "s.");
  RETURN_IF_ERROR(open_target(*s.relation, false));
  RETURN_IF_ERROR(from_clause(&s.source_relation, 1));
  if (scope->items.back().name == scope->items[0].name)
    return fail(sqlstate::kDuplicateAlias,
                "name \"" + scope->items[0].name + "\" specified more than once")
        .with_detail("The name is used both as MERGE target table and data source.");
  scope->items[0].table_visible = scope->items[0].columns_visible = true;
  auto both = std::make_unique<FromNode>();
  ASSIGN_OR_RETURN(ExprPtr on, expr_in(s.join_condition, Place::kJoin));
  ASSIGN_OR_RETURN(both->condition, coerce_bool(std::move(on), "JOIN/ON"));
  for (size_t i = 0; i < s.n_merge_when_clauses; ++i) {
    ASSIGN_OR_RETURN(MergeAction action, merge_action(*s.merge_when_clauses[i]->merge_when_clause));
    if (action.command == Command::kInsert) both->join = JoinKind::kLeft;
    q->merge_actions.push_back(std::move(action));
  }
  both->left = std::move(q->from);
  both->right = std::make_unique<FromNode>();
  both->right->relation = q->target;
  q->from = std::move(both);
  RETURN_IF_ERROR(add_checks());
  return q;
}

}  // namespace quorate::sql
