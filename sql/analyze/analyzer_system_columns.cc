// System columns and TABLESAMPLE. A row has no address but its key, so they are computed from that
// and from xmin.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/ctid.h"
#include "sql/analyze/ctid_ranges.h"
#include "sql/analyze/query_walk.h"
#include "values/functions/extension.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

constexpr Oid kRowAddress = 13972, kSampled = 13973, kRowPartition = 13647;

ExprPtr row_address(const TableDescriptor& table, uint32_t relation) {
  ExprPtr e = make_expr(ExprKind::kCall, oid::kText);
  e->function = find_function(kRowAddress);
  e->args = key_columns(table, relation);
  return e;
}

// Inside a cast that does nothing, because a bare column is taken for a declared one.
ExprPtr hidden_column(const TableDescriptor& table, uint32_t relation) {
  const Oid type = table.partition_key ? oid::kBytea : table.rowid_type().oid;
  return make_expr(
      ExprKind::kCast, type,
      make_column(relation, static_cast<uint32_t>(table.columns.size()), Type{type, -1}));
}

// ctid = ANY (ARRAY(SELECT ...))
bool is_ctid_in_array_of_query(const Expr& e) {
  return e.kind == ExprKind::kAnyOf && !e.negated && e.op != nullptr &&
         e.op->comparison == ComparisonKind::kEqual && is_ctid(*e.args[0]) &&
         e.args[1]->kind == ExprKind::kArraySubquery &&
         e.args[1]->subquery->targets[0].expr->type.oid == oid::kTid;
}

RelationOf relations_in(const Scope* scope) {
  return [scope](const Expr& column) -> const Relation* {
    const Scope* s = scope;
    for (uint32_t i = 0; s != nullptr && i < column.levels_up; ++i) s = s->parent;
    if (s == nullptr || s->query == nullptr || column.relation >= s->query->relations.size())
      return nullptr;
    return &s->query->relations[column.relation];
  };
}

}  // namespace

std::vector<ExprPtr> key_columns(const TableDescriptor& table, uint32_t relation) {
  std::vector<ExprPtr> out;
  // The address in a partitioned table serves only where no index can.
  if (!table.indexes[0].primary || table.indexes[0].state != SchemaState::kPublic) {
    out.push_back(hidden_column(table, relation));
    return out;
  }
  for (const IndexColumn& key : table.indexes[0].columns) {
    const ColumnDescriptor* c = table.column(key.column);
    out.push_back(make_column(relation, static_cast<uint32_t>(c - table.columns.data()), c->type));
  }
  return out;
}

Result<ExprPtr> Analyzer::system_column(const ScopeItem& item, uint32_t levels,
                                        const std::string& name, int32_t location) {
  const bool versions = name == "xmin" || name == "xmax" || name == "cmin" || name == "cmax";
  if (!item.relation || (!versions && name != "ctid" && name != "tableoid")) return ExprPtr();
  const Scope* s = scope_;
  for (uint32_t i = 0; i < levels; ++i) s = s->parent;
  const Query& q = *s->query;
  const TablePtr& table = q.relations[*item.relation].table;
  const bool inserts = q.command == Command::kInsert, target = *item.relation == q.target;
  if (!table || table->view || (s->view_target && target) || (inserts && !target)) return ExprPtr();
  if (ExprPtr mark = upsert_mark(name, location)) return mark;
  if (name != "tableoid" && s->place == Place::kMergeWhen)
    return fail(sqlstate::kInvalidColumnReference,
                "cannot use system column \"" + name + "\" in MERGE WHEN condition", location);
  if (s->place == Place::kPartitionKey)
    return fail(sqlstate::kInvalidObjectDefinition,
                "partition key expressions cannot contain system column references");
  if (versions && name != "xmin") return unsupported("the system column " + name, location);
  if (name != "tableoid" && (s->place == Place::kTriggerWhen || s->place == Place::kCopyWhere))
    return unsupported(name + " in this place", location);
  for (Place stored : {Place::kCheck, Place::kDefault, Place::kGenerated, Place::kIndexExpression,
                       Place::kIndexPredicate, Place::kTransform})
    if (s->place == stored) return unsupported("a system column in a table's definition", location);
  access.need(q.relations[*item.relation].access, privilege::kSelect, kRowidColumn);
  ExprPtr e = make_const(Type{oid::kOid, -1}, Datum::of_int(table->oid));
  if (name == "xmin") {
    e = make_xmin(*table, *item.relation);
  } else if (name == "ctid") {
    if (inserts && !table->indexes[0].primary)
      return unsupported("ctid in an INSERT into a table that is not stored by a primary key",
                         location);
    e = make_ctid(*table, *item.relation);
  } else if (table->partition_key) {
    if (inserts && s->place != Place::kReturning)
      return unsupported("tableoid of a partitioned table in this place", location);
    e = make_expr(ExprKind::kCall, oid::kOid, hidden_column(*table, *item.relation));
    e->function = find_function(kRowPartition);
  } else if (!inserts) {
    // Null where an outer join found no row.
    ExprPtr found = make_expr(ExprKind::kIsNotNull, oid::kBool,
                              std::move(key_columns(*table, *item.relation)[0]));
    e = make_expr(ExprKind::kCase, oid::kOid, std::move(found), std::move(e),
                  make_const(Type{oid::kOid, -1}, Datum::null()));
  }
  names_system_column_ = true;
  shift_levels(*e, levels);
  visit_expr(*e, [location](Expr& x, uint32_t) { x.location = location; });
  return e;
}

Result<ExprPtr> Analyzer::find_system_column(const Scope& s, uint32_t levels,
                                             const std::string& name, int32_t location) {
  ExprPtr found;
  for (const ScopeItem& item : s.items) {
    if (!item.columns_visible || item.lateral_refused || (item.lateral_only && !s.lateral_active))
      continue;
    ASSIGN_OR_RETURN(ExprPtr e, system_column(item, levels, name, location));
    if (e && found)
      return fail(sqlstate::kAmbiguousColumn, "column reference \"" + name + "\" is ambiguous",
                  location);
    if (e) found = std::move(e);
  }
  return found;
}

Result<ExprPtr> Analyzer::with_ctid_search(Result<ExprPtr> comparison) {
  // A definition stays as it was written.
  if (!comparison.ok() || new_view_ != nullptr || (*comparison)->type.oid != oid::kBool)
    return comparison;
  const bool filters =
      scope_ == nullptr || scope_->place == Place::kWhere || scope_->place == Place::kJoin;
  comparison = compare_with_pages(std::move(*comparison), relations_in(scope_));
  if (!open_views_.empty() || !filters) return search_by_ctid(std::move(*comparison), nullptr);
  // An array would be searched for each row. IN is a join.
  if (Expr& e = **comparison;
      is_ctid_in_array_of_query(e) && scope_ != nullptr && scope_->query != nullptr) {
    const bool writes = scope_->query->command != Command::kSelect;
    // In a sub-query, IN might read its rows more often.
    if (writes || scope_->parent == nullptr) {
      std::unique_ptr<Query> q = with_known_tids(std::move(e.args[1]->subquery));
      e.args.pop_back();
      const auto guard = comparing_keys(&stored_, compare_keys_for_ctid(&e.args, q.get(), writes));
      return in_subquery(std::move(e.args), std::move(q), e.location);
    }
  }
  return search_by_ctid(std::move(*comparison), [this](ExprPtr column, ExprPtr value) {
    const auto guard = comparing_keys(&stored_);
    return operation("=", std::move(column), std::move(value), -1);
  });
}

ExprPtr Analyzer::with_page_of_ctid(ExprPtr operand, Type target) {
  if (target.oid != oid::kPoint || new_view_ != nullptr) return operand;
  const Expr* const param = find_kind(*operand, ExprKind::kParam);
  if (param != nullptr && is_literal(*param)) return operand;
  return show_first_page(std::move(operand), relations_in(scope_));
}

// (SELECT key FROM table ORDER BY random() LIMIT rows(argument)) JOIN table USING (key).
Result<std::unique_ptr<FromNode>> Analyzer::sample_of_rows(const PgQuery__RangeTableSample& s,
                                                           const FunctionInfo& rows,
                                                           std::unique_ptr<FromNode> out) {
  PgQuery__SelectStmt select = PG_QUERY__SELECT_STMT__INIT;
  Node* from = s.relation;
  select.n_from_clause = 1;
  select.from_clause = &from;
  select.limit_count = s.args[0];
  select.op = PG_QUERY__SET_OPERATION__SETOP_NONE;
  Node node = PG_QUERY__NODE__INIT;
  node.node_case = PG_QUERY__NODE__NODE_SELECT_STMT;
  node.select_stmt = &select;
  const bool before = std::exchange(scope_->lateral_active, true);
  Result<std::unique_ptr<Query>> analyzed = subquery(&node);
  scope_->lateral_active = before;
  ASSIGN_OR_RETURN(std::unique_ptr<Query> q, std::move(analyzed));

  const uint32_t sampled = *out->right->relation;
  const TablePtr table = scope_->query->relations[sampled].table;
  for (ExprPtr& key : key_columns(*table, *q->from->relation))
    q->targets.push_back({std::move(key), "key"});
  ASSIGN_OR_RETURN(ExprPtr random, call("random", {}, -1));
  q->order_by.push_back({static_cast<uint32_t>(q->targets.size())});
  q->targets.push_back({std::move(random), "random", true});
  q->limit =
      make_expr(ExprKind::kCall, oid::kInt8,
                q->limit ? std::move(q->limit) : make_const(Type{oid::kInt8}, Datum::null()));
  q->limit->function = &rows;

  Relation r;
  r.kind = Relation::Kind::kSubquery;
  visit_query(*q, [&r](const Expr& e, uint32_t depth) {
    r.lateral |= e.kind == ExprKind::kColumn && e.levels_up == depth + 1;
  });
  std::vector<ExprPtr> keys = key_columns(*table, sampled);
  for (const ExprPtr& key : keys) r.columns.push_back({"key", key->type});
  r.subquery = std::move(q);
  std::vector<ScopeItem> unnamed;
  ASSIGN_OR_RETURN(out->left, add_relation(std::move(r), nullptr, "sample", "", &unnamed));
  const auto guard = comparing_keys(&stored_);
  for (uint32_t i = 0; i < keys.size(); ++i) {
    ExprPtr chosen = make_column(*out->left->relation, i, keys[i]->type);
    ASSIGN_OR_RETURN(ExprPtr same, operation("=", std::move(keys[i]), std::move(chosen), -1));
    out->condition =
        i == 0 ? std::move(same)
               : make_expr(ExprKind::kAnd, oid::kBool, std::move(out->condition), std::move(same));
  }
  return out;
}

// VALUES (percentage, seed) JOIN table ON quorate.sampled(percentage, seed, ctid).
Result<std::unique_ptr<FromNode>> Analyzer::table_sample(const PgQuery__RangeTableSample& s,
                                                         std::vector<ScopeItem>* items) {
  auto out = std::make_unique<FromNode>();
  ASSIGN_OR_RETURN(out->right, from_item(s.relation, items));
  const TablePtr table = scope_->query->relations[*out->right->relation].table;
  if (!table)
    return fail(sqlstate::kFeatureNotSupported,
                "TABLESAMPLE clause can only be applied to tables and materialized views",
                s.relation->range_var->location);
  const std::string method = string_of(s.method[s.n_method - 1]);
  const RegistryLookup lookup = registry(written_schema(s.method, s.n_method), s.location);
  const SampleMethod* by_rows = find_sample_method(method, lookup.visible(method));
  if (by_rows == nullptr && method != "bernoulli" && method != "system")
    return fail(sqlstate::kUndefinedObject, "tablesample method " + method + " does not exist",
                s.location);
  if (s.n_args != 1)
    return fail(
        sqlstate::kInvalidTablesampleArgument,
        "tablesample method " + method + " requires 1 argument, not " + std::to_string(s.n_args),
        s.location);
  if (by_rows != nullptr) {
    if (s.repeatable != nullptr)
      return fail(sqlstate::kFeatureNotSupported,
                  "tablesample method " + lookup.schema + (s.n_method > 1 ? "." : "") + method +
                      " does not support REPEATABLE",
                  s.location);
    RETURN_IF_ERROR(lookup.use(by_rows->handler, method));
    return sample_of_rows(s, *by_rows->rows, std::move(out));
  }
  const Type number{oid::kFloat8, -1};
  Relation r;
  r.kind = Relation::Kind::kValues;
  r.columns = {{"percentage", number}, {"seed", number}};
  r.values.emplace_back();
  for (const Node* n : {s.args[0], s.repeatable}) {
    ASSIGN_OR_RETURN(ExprPtr e,
                     n != nullptr ? expr_in(n, Place::kFromFunction) : call("random", {}, -1));
    if (find_kind(*e, ExprKind::kSetReturning) != nullptr)
      return unsupported("a set-returning function in TABLESAMPLE", e->location);
    if (!can_coerce(*e, number.oid, CastContext::kAssignment))
      return fail(sqlstate::kDatatypeMismatch,
                  std::string("argument of ") +
                      (n == s.repeatable ? "REPEATABLE must be type double precision"
                                         : "TABLESAMPLE must be type real") +
                      ", not type " + format_type(e->type.oid),
                  e->location);
    ASSIGN_OR_RETURN(e, coerce(std::move(e), number, CastContext::kAssignment));
    r.values[0].push_back(std::move(e));
  }
  std::vector<ScopeItem> unnamed;
  ASSIGN_OR_RETURN(out->left, add_relation(std::move(r), nullptr, "sample", "", &unnamed));
  const uint32_t arguments = *out->left->relation;
  out->condition =
      make_expr(ExprKind::kCall, oid::kBool, make_column(arguments, 0, number),
                make_column(arguments, 1, number), row_address(*table, *out->right->relation));
  out->condition->function = find_function(kSampled);
  return out;
}

}  // namespace quorate::sql
