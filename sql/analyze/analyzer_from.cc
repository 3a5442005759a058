// FROM: relations, joins and the names they give.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/depth.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/relation_path.h"
#include "sql/catalog/temporary_schema.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

std::unique_ptr<FromNode> join_nodes(std::unique_ptr<FromNode> left,
                                     std::unique_ptr<FromNode> right, JoinKind kind) {
  auto n = std::make_unique<FromNode>();
  n->join = kind;
  n->left = std::move(left);
  n->right = std::move(right);
  return n;
}

void take(std::vector<ScopeItem>& to, std::vector<ScopeItem>& from) {
  for (auto& i : from) to.push_back(std::move(i));
  from.clear();
}

// A sequence in FROM is a call of quorate.sequence_state().
Relation sequence_relation(const SequenceDescriptor& sequence) {
  constexpr Oid kSequenceState = 13961;
  Relation r;
  r.kind = Relation::Kind::kFunction;
  r.function = std::make_unique<Expr>();
  r.function->kind = ExprKind::kSetReturning;
  r.function->type = Type{oid::kRecord, -1};
  r.function->function = find_function(kSequenceState);
  r.function->args.push_back(make_const(Type{oid::kRegclass, -1}, Datum::of_int(sequence.oid)));
  for (const OutColumn& c : r.function->function->columns)
    r.columns.push_back({std::string(c.name), Type{c.type, -1}});
  return r;
}

// A column definition list after the alias.
Status check_outer_column_list(const PgQuery__RangeFunction& f, bool also_inside) {
  const auto refuse = [](const char* why) { return invalid_argument(why, sqlstate::kSyntaxError); };
  if (also_inside)
    return refuse("multiple column definition lists are not allowed for the same function");
  if (f.n_functions > 1)
    return refuse("ROWS FROM() with multiple functions cannot have a column definition list")
        .with_hint("Put a separate column definition list for each function inside ROWS FROM().");
  if (f.ordinality)
    return refuse("WITH ORDINALITY cannot be used with a column definition list")
        .with_hint("Put the column definition list inside ROWS FROM().");
  return {};
}

ScopeColumn copy_column(const ScopeColumn& c) {
  return {c.name, clone(*c.expr), c.table_oid, c.number, c.access};
}

}  // namespace

// PostgreSQL's order: an explicit schema; else the search path, with pg_catalog in front where it
// isn't named.
namespace {
// What `find` gives for the oid of that schema, or of the first of the search path that has any.
template <class F>
auto first_in_path(const AnalyzeContext& context, std::string_view schema, std::string_view name,
                   F find) -> decltype(find(Oid())) {
  auto in = [&](std::string_view s) -> decltype(find(Oid())) {
    const SchemaDescriptor* d = context.catalog->schema(context.database, s);
    return d != nullptr ? find(d->oid) : nullptr;
  };
  if (!schema.empty()) return in(resolve_schema_name(context.search_path, schema));
  for (const auto& s : relation_path(context.search_path, context.system_tables, name))
    if (auto found = in(s)) return found;
  return nullptr;
}
}  // namespace

TablePtr find_table(const AnalyzeContext& context, std::string_view schema, std::string_view name) {
  return first_in_path(context, schema, name, [&](Oid s) {
    TablePtr t = context.catalog->table(s, name);
    return t && t->oid == context.new_table && schema.empty() ? nullptr : t;
  });
}

SequencePtr find_sequence(const AnalyzeContext& context, std::string_view schema,
                          std::string_view name) {
  return first_in_path(context, schema, name,
                       [&](Oid s) { return context.catalog->sequence(s, name); });
}

const SystemTable* find_system(const AnalyzeContext& context, const std::string& schema,
                               const std::string& name) {
  if (context.system_tables == nullptr) return nullptr;
  if (!schema.empty() && name.starts_with("pg_stat_statements")) {
    const ObjectPtr e =
        installed_extension(*context.catalog, context.database, "pg_stat_statements");
    if (e != nullptr && context.catalog->schema(e->parent)->name == schema)
      return context.system_tables->find("pg_catalog", name);
  }
  if (!schema.empty()) return context.system_tables->find(schema, name);
  const auto& path = context.search_path;
  for (const std::string& s : before_pg_catalog(path)) {
    if (s.empty()) continue;
    const TablePtr t = find_table(context, s, name);
    if ((t && t->oid != context.new_table) || find_sequence(context, s, name)) return nullptr;
  }
  if (std::find(path.begin(), path.end(), "pg_catalog") == path.end())
    if (const auto* t = context.system_tables->find("pg_catalog", name)) return t;
  for (const auto& s : path)
    if (is_system_schema(s))
      if (const auto* t = context.system_tables->find(s, name)) return t;
  return nullptr;
}

Cte* Analyzer::find_cte(const std::string& name, uint32_t* levels) {
  *levels = 0;
  for (Scope* s = scope_; s != nullptr; s = s->parent, ++*levels)
    for (auto it = s->ctes.rbegin(); it != s->ctes.rend(); ++it)
      if (it->name == name) return &*it;
  return nullptr;
}

Result<TablePtr> Analyzer::table_of(const PgQuery__RangeVar& v) {
  std::string schema = text_of(v.schemaname), name = text_of(v.relname);
  TablePtr t = bound_table(v);
  if (t) schema = context_.catalog->schema(t->schema)->name;
  if (!t && !text_of(v.catalogname).empty() && text_of(v.catalogname) != context_.database_name)
    return fail(sqlstate::kFeatureNotSupported,
                "cross-database references are not implemented: \"" + text_of(v.catalogname) + "." +
                    schema + "." + name + "\"",
                v.location);
  if (open_views_.empty() && is_other_temporary_schema(context_.search_path, schema))
    return fail(sqlstate::kFeatureNotSupported, "cannot access temporary tables of other sessions");
  if (!t) {
    RETURN_IF_ERROR(at(require_schema_usage(context_, schema), v.location));
    t = find_table(context_, schema, name);
  }
  if (t && t->composite)
    return fail(sqlstate::kWrongObjectType, "\"" + name + "\" is a composite type", v.location);
  if (t) {
    use_table(t->oid);
    return t;
  }
  std::string full = schema.empty() ? name : schema + "." + name;
  if (find_sequence(context_, schema, name) != nullptr)
    return unsupported("a sequence used as a table", v.location);
  return fail(sqlstate::kUndefinedTable, "relation \"" + full + "\" does not exist", v.location);
}

Result<TablePtr> Analyzer::table_of_index(const PgQuery__RangeVar& v, size_t* position) {
  const std::string schema = text_of(v.schemaname), name = text_of(v.relname);
  TablePtr t = first_in_path(context_, schema, name, [&](Oid s) {
    return context_.catalog->table_of_index(s, name, position);
  });
  if (t == nullptr) {
    const std::string full = schema.empty() ? name : schema + "." + name;
    return fail(sqlstate::kUndefinedTable, "relation \"" + full + "\" does not exist", v.location);
  }
  use_table(t->oid);
  return t;
}

Result<std::unique_ptr<FromNode>> Analyzer::add_relation(Relation r, const PgQuery__Alias* alias,
                                                         std::string_view own_name,
                                                         std::string_view schema,
                                                         std::vector<ScopeItem>* items) {
  auto index = static_cast<uint32_t>(scope_->query->relations.size());
  ScopeItem item;
  item.name = alias != nullptr ? alias->aliasname : std::string(own_name);
  if (alias == nullptr) item.schema = schema;
  item.relation = index;
  r.alias = item.name;
  size_t renamed = 0, live = 0;
  for (size_t i = 0; i < r.columns.size(); ++i) {
    RelationColumn& c = r.columns[i];
    if (c.name.empty() && (r.table || r.view)) continue;  // dropped, or newer than the view
    ++live;
    if (alias != nullptr && renamed < alias->n_colnames)
      c.name = string_of(alias->colnames[renamed++]);
    ScopeColumn column{c.name, make_column(index, static_cast<uint32_t>(i), c.type), 0, 0};
    if (c.type.oid == oid::kRecord && r.subquery && i < r.subquery->targets.size())
      column.expr->fields = fields_of(*r.subquery->targets[i].expr);
    if (r.table) {
      column.table_oid = r.table->oid;
      column.number = static_cast<int16_t>(r.table->columns[i].id);
    } else if (r.view) {
      column.table_oid = r.view->oid;
      column.number = static_cast<int16_t>(i + 1);
    } else if (r.system_table != nullptr) {
      column.table_oid = r.system_table->oid();
      column.number = static_cast<int16_t>(i + 1);
    }
    item.columns.push_back(std::move(column));
  }
  if (alias != nullptr && alias->n_colnames > live)
    return fail(sqlstate::kInvalidColumnReference,
                "table \"" + item.name + "\" has " + std::to_string(live) +
                    " columns available but " + std::to_string(alias->n_colnames) +
                    " columns specified");
  scope_->query->relations.push_back(std::move(r));
  ++relations_;
  items->push_back(std::move(item));
  auto leaf = std::make_unique<FromNode>();
  leaf->relation = index;
  return leaf;
}

Status Analyzer::open_table(Query& q, TablePtr table) {
  CHECK(q.relations.empty());
  Relation r;
  r.kind = Relation::Kind::kTable;
  for (const auto& c : table->columns) r.columns.push_back({c.dropped ? "" : c.name, c.type});
  std::string name = table->name;
  r.table = std::move(table);
  return add_relation(std::move(r), nullptr, name, "", &scope_->items).status();
}

Result<std::unique_ptr<FromNode>> Analyzer::sequence_source(const PgQuery__RangeVar& v,
                                                            const SequenceDescriptor& sequence,
                                                            const std::string& schema,
                                                            std::vector<ScopeItem>* items) {
  if (new_view_ != nullptr) new_view_->sources[v.location] = {sequence.oid, schema, {}};
  note_dependency(sequence.oid, 0);
  return add_relation(sequence_relation(sequence), v.alias, v.relname, schema, items);
}

Result<std::unique_ptr<FromNode>> Analyzer::range_var(const PgQuery__RangeVar& v,
                                                      std::vector<ScopeItem>* items) {
  std::string schema = text_of(v.schemaname), name = text_of(v.relname);
  Relation r;
  uint32_t levels = 0;
  if (Cte* cte = schema.empty() ? find_cte(name, &levels) : nullptr) {
    ASSIGN_OR_RETURN(r, cte_reference(cte, levels, v.location));
    return add_relation(std::move(r), v.alias, name, "", items);
  }
  if (bound_table(v) != nullptr) {
    ASSIGN_OR_RETURN(TablePtr table, table_of(v));
    return stored_relation(v, std::move(table), nullptr, items);
  }
  if (bound_names() != nullptr) return view_source(v, items);
  if (schema.empty() && variables() != nullptr &&
      (r.system_table = variables()->transition_table(name))) {
    r.kind = Relation::Kind::kSystemTable;
    for (const SystemColumn& c : r.system_table->columns()) {
      r.columns.push_back({std::string(c.name), c.type});
      r.columns.back().collation = c.collation;
    }
    return add_relation(std::move(r), v.alias, name, "", items);
  }
  if (const SystemTable* t = find_system(context_, schema, name))
    return stored_relation(v, nullptr, t, items);
  if (SequencePtr sequence = find_sequence(context_, schema, name);
      sequence != nullptr && find_table(context_, schema, name) == nullptr) {
    if (new_view_ != nullptr && new_body_ == nullptr)
      return unsupported("a view that reads a sequence", v.location);
    RETURN_IF_ERROR(at(require_schema_usage(context_, schema), v.location));
    return sequence_source(v, *sequence, context_.catalog->schema(sequence->schema)->name, items);
  }
  ASSIGN_OR_RETURN(TablePtr table, table_of(v));
  return stored_relation(v, std::move(table), nullptr, items);
}

Result<std::unique_ptr<FromNode>> Analyzer::range_subselect(const PgQuery__RangeSubselect& s,
                                                            std::vector<ScopeItem>* items) {
  if (s.alias == nullptr) {
    bool values = s.subquery->node_case == PG_QUERY__NODE__NODE_SELECT_STMT &&
                  s.subquery->select_stmt->n_values_lists > 0;
    return fail(sqlstate::kSyntaxError, values ? "VALUES in FROM must have an alias"
                                               : "subquery in FROM must have an alias")
        .with_hint(values ? "For example, FROM (VALUES ...) [AS] foo."
                          : "For example, FROM (SELECT ...) [AS] foo.");
  }
  bool before = std::exchange(scope_->lateral_active, s.lateral != 0);
  const Place place = std::exchange(scope_->place, Place::kFromSubselect);
  auto q = subquery(s.subquery);
  scope_->place = place;
  scope_->lateral_active = before;
  if (!q.ok()) return q.status();
  Relation r;
  r.kind = Relation::Kind::kSubquery;
  r.lateral = s.lateral != 0;
  for (const auto& t : (*q)->targets)
    if (!t.hidden) r.columns.push_back({t.name, t.expr->type});
  r.subquery = std::move(q).value();
  return add_relation(std::move(r), s.alias, "", "", items);
}

// Appends the call. unnest(a, b) stands for unnest(a), unnest(b).
Status Analyzer::from_function(const Node* n, std::vector<ExprPtr>* calls) {
  if (n->node_case == PG_QUERY__NODE__NODE_FUNC_CALL && n->func_call->n_args > 1 &&
      string_of(n->func_call->funcname[0]) == "unnest") {
    PgQuery__FuncCall one = *n->func_call;
    one.n_args = 1;
    for (size_t i = 0; i < n->func_call->n_args; ++i, ++one.args) {
      ASSIGN_OR_RETURN(ExprPtr e, func_call(one));
      calls->push_back(std::move(e));
    }
    return {};
  }
  ASSIGN_OR_RETURN(ExprPtr e, expr(n));
  ASSIGN_OR_RETURN(e, resolve_unknown(std::move(e)));
  calls->push_back(std::move(e));
  return {};
}

Result<std::unique_ptr<FromNode>> Analyzer::range_function(const PgQuery__RangeFunction& f,
                                                           std::vector<ScopeItem>* items) {
  std::vector<ExprPtr> calls;
  std::vector<std::string> names;
  for (size_t i = 0; i < f.n_functions; ++i) {
    const PgQuery__List& entry = *f.functions[i]->list;
    const bool own_list = entry.n_items > 1 && entry.items[1] != nullptr &&
                          entry.items[1]->node_case == PG_QUERY__NODE__NODE_LIST;
    if (f.n_coldeflist > 0)
      RETURN_IF_ERROR(
          at(check_outer_column_list(f, own_list), f.coldeflist[0]->column_def->location));
    // A function in FROM may always look to its left.
    bool before = std::exchange(scope_->lateral_active, true);
    Place place = std::exchange(scope_->place, Place::kFromFunction);
    Status bound = from_function(entry.items[0], &calls);
    scope_->lateral_active = before;
    scope_->place = place;
    RETURN_IF_ERROR(bound);
    for (size_t k = names.size(); k < calls.size(); ++k)
      RETURN_IF_ERROR(own_list ? define_columns(*calls[k], entry.items[1]->list->items,
                                                entry.items[1]->list->n_items)
                               : define_columns(*calls[k], f.coldeflist, f.n_coldeflist));
    names.resize(calls.size(), figure_column_name(entry.items[0]));
  }
  Relation r;
  r.kind = Relation::Kind::kFunction;
  r.with_ordinality = f.ordinality != 0;
  r.rows_from = calls.size() > 1;
  for (size_t i = 0; i < calls.size(); ++i) {
    Expr& function = *calls[i];
    for (const ExprPtr& arg : function.args)
      if (const Expr* set = arg ? find_kind(*arg, ExprKind::kSetReturning) : nullptr)
        return fail(sqlstate::kFeatureNotSupported,
                    "set-returning functions must appear at top level of FROM", set->location);
    std::span<const OutColumn> out;
    if (function.kind == ExprKind::kSetReturning) out = function.function->columns;
    visit_expr(function, [&](Expr& x, uint32_t depth) {
      if (x.kind == ExprKind::kColumn && x.levels_up == depth) r.lateral = true;
    });
    if (function.fields) {
      for (const RowField& c : *function.fields) r.columns.push_back({c.name, c.type});
      continue;
    }
    if (const RoutinePtr routine = called_routine(function)
                                       ? find_routine(*context_.catalog, called_routine(function))
                                       : nullptr) {
      const auto output = std::ranges::find_if(routine->parameters, &RoutineParameter::is_output);
      if (output != routine->parameters.end() && !output->name.empty()) {
        r.columns.push_back({output->name, function.type});
        continue;
      }
    }
    for (const OutColumn& c : out) r.columns.push_back({std::string(c.name), Type{c.type, -1}});
    if (out.empty())
      r.columns.push_back(
          {f.alias != nullptr && !r.rows_from ? f.alias->aliasname : names[i], function.type});
  }
  if (r.with_ordinality) r.columns.push_back({"ordinality", Type{oid::kInt8, -1}});
  if (r.rows_from) {
    r.function = std::make_unique<Expr>();
    r.function->kind = ExprKind::kRow;
    r.function->type = Type{oid::kRecord, -1};
    r.function->args = std::move(calls);
  } else {
    r.function = std::move(calls[0]);
  }
  ASSIGN_OR_RETURN(auto leaf, add_relation(std::move(r), f.alias, names[0], "", items));
  if (new_view_ != nullptr && f.n_functions > 1) {
    std::string list;
    for (const ScopeColumn& c : items->back().columns)
      list += (list.empty() ? "" : ", ") + quoted_identifier(c.name);
    new_view_->constants[rows_from_key(f)] = {oid::kName, std::move(list)};
  }
  return leaf;
}

Status Analyzer::check_names(const std::vector<ScopeItem>& a, const std::vector<ScopeItem>& b) {
  for (const auto& x : a) {
    if (x.name.empty() || !x.table_visible) continue;
    for (const auto& y : b) {
      if (!y.table_visible || x.name != y.name) continue;
      // public.t and other.t may stand side by side.
      if (!x.schema.empty() && !y.schema.empty() && x.schema != y.schema) continue;
      return fail(sqlstate::kDuplicateAlias,
                  "table name \"" + x.name + "\" specified more than once");
    }
  }
  return {};
}

Status Analyzer::join_using(const PgQuery__JoinExpr& j, std::vector<ScopeItem>& left,
                            std::vector<ScopeItem>& right, FromNode* node, ScopeItem* merged) {
  auto visible_columns = [](std::vector<ScopeItem>& items) {
    std::vector<ScopeColumn*> out;
    for (auto& i : items)
      if (i.columns_visible)
        for (auto& c : i.columns) out.push_back(&c);
    return out;
  };
  auto left_columns = visible_columns(left), right_columns = visible_columns(right);
  std::vector<std::string> names;
  for (size_t i = 0; i < j.n_using_clause; ++i) names.push_back(string_of(j.using_clause[i]));
  if (j.is_natural)
    for (auto* l : left_columns)
      for (auto* r : right_columns)
        if (l->name == r->name) {
          names.push_back(l->name);
          break;
        }
  auto find = [&](std::vector<ScopeColumn*>& list, const std::string& name,
                  const char* side) -> Result<ScopeColumn*> {
    ScopeColumn* found = nullptr;
    for (auto* c : list) {
      if (c->name != name) continue;
      if (found != nullptr)
        return fail(
            sqlstate::kAmbiguousColumn,
            "common column name \"" + name + "\" appears more than once in " + side + " table");
      found = c;
    }
    if (found == nullptr)
      return fail(sqlstate::kUndefinedColumn, "column \"" + name + "\" specified in USING clause " +
                                                  "does not exist in " + side + " table");
    return found;
  };
  std::vector<ScopeColumn*> used_left, used_right;
  std::vector<ExprPtr> conditions;
  for (const auto& name : names) {
    ASSIGN_OR_RETURN(ScopeColumn * l, find(left_columns, name, "left"));
    ASSIGN_OR_RETURN(ScopeColumn * r, find(right_columns, name, "right"));
    used_left.push_back(l);
    used_right.push_back(r);
    note_dependency(l->table_oid, l->number);
    note_dependency(r->table_oid, r->number);
    for (const ScopeColumn* c : {l, r}) access.need(c->access, privilege::kSelect, c->number);
    ASSIGN_OR_RETURN(ExprPtr same,
                     implied_operation("USING", "=", clone(*l->expr), clone(*r->expr), -1));
    ASSIGN_OR_RETURN(same, coerce_bool(std::move(same), "JOIN/USING"));
    conditions.push_back(std::move(same));
    ExprPtr a = clone(*l->expr), b = clone(*r->expr);
    ASSIGN_OR_RETURN(Type type, unify("JOIN/USING", {&a, &b}));
    ScopeColumn column;
    column.name = name;
    if (node->join == JoinKind::kFull) {
      column.expr = std::make_unique<Expr>();
      column.expr->kind = ExprKind::kCoalesce;
      column.expr->type = type;
      column.expr->args.push_back(std::move(a));
      column.expr->args.push_back(std::move(b));
    } else {
      const ScopeColumn& kept = node->join == JoinKind::kRight ? *r : *l;
      column.expr = std::move(node->join == JoinKind::kRight ? b : a);
      column.table_oid = kept.table_oid;
      column.number = kept.number;
    }
    merged->columns.push_back(std::move(column));
  }
  if (conditions.size() == 1) {
    node->condition = std::move(conditions[0]);
  } else if (!conditions.empty()) {
    node->condition = std::make_unique<Expr>();
    node->condition->kind = ExprKind::kAnd;
    node->condition->type = Type{oid::kBool, -1};
    node->condition->args = std::move(conditions);
  }
  auto rest = [&](std::vector<ScopeColumn*>& list, std::vector<ScopeColumn*>& used) {
    for (auto* c : list)
      if (std::find(used.begin(), used.end(), c) == used.end())
        merged->columns.push_back(copy_column(*c));
  };
  rest(left_columns, used_left);
  rest(right_columns, used_right);
  return {};
}

Result<std::unique_ptr<FromNode>> Analyzer::join(const PgQuery__JoinExpr& j,
                                                 std::vector<ScopeItem>* items) {
  std::vector<ScopeItem> left, right;
  ASSIGN_OR_RETURN(auto left_node, from_item(j.larg, &left));
  JoinKind kind = j.jointype == PG_QUERY__JOIN_TYPE__JOIN_LEFT    ? JoinKind::kLeft
                  : j.jointype == PG_QUERY__JOIN_TYPE__JOIN_RIGHT ? JoinKind::kRight
                  : j.jointype == PG_QUERY__JOIN_TYPE__JOIN_FULL  ? JoinKind::kFull
                                                                  : JoinKind::kInner;
  // The right side may look at the left one where it is LATERAL.
  size_t outer = scope_->items.size();
  size_t left_size = left.size();
  for (auto& i : left) {
    scope_->items.push_back(std::move(i));
    scope_->items.back().lateral_only = true;
    scope_->items.back().lateral_refused = kind == JoinKind::kRight || kind == JoinKind::kFull;
  }
  auto right_result = from_item(j.rarg, &right);
  for (size_t i = 0; i < left_size; ++i) {
    left[i] = std::move(scope_->items[outer + i]);
    left[i].lateral_only = left[i].lateral_refused = false;
  }
  scope_->items.resize(outer);
  if (!right_result.ok()) return right_result.status();
  RETURN_IF_ERROR(check_names(left, right));
  auto out = join_nodes(std::move(left_node), std::move(right_result).value(), kind);

  ScopeItem merged;
  bool has_using = j.is_natural || j.n_using_clause > 0;
  if (has_using) {
    RETURN_IF_ERROR(join_using(j, left, right, out.get(), &merged));
  } else if (j.quals != nullptr) {
    // ON sees both sides and what is around the query, not the rest of FROM.
    std::vector<ScopeItem> saved = std::move(scope_->items);
    scope_->items.clear();
    take(scope_->items, left);
    take(scope_->items, right);
    size_t n = left_size;
    auto e = expr_in(j.quals, Place::kJoin);
    for (size_t i = 0; i < scope_->items.size(); ++i)
      (i < n ? left : right).push_back(std::move(scope_->items[i]));
    scope_->items = std::move(saved);
    if (!e.ok()) return e.status();
    ASSIGN_OR_RETURN(out->condition, coerce_bool(std::move(e).value(), "JOIN/ON"));
  }
  for (ScopeItem& i : left) i.nullable |= kind == JoinKind::kRight || kind == JoinKind::kFull;
  for (ScopeItem& i : right) i.nullable |= kind == JoinKind::kLeft || kind == JoinKind::kFull;
  if (j.alias != nullptr) {
    if (!has_using)
      for (auto* side : {&left, &right})
        for (auto& i : *side)
          if (i.columns_visible)
            for (auto& c : i.columns) merged.columns.push_back(copy_column(c));
    merged.name = j.alias->aliasname;
    if (j.alias->n_colnames > merged.columns.size())
      return fail(sqlstate::kInvalidColumnReference,
                  "join expression \"" + merged.name + "\" has " +
                      std::to_string(merged.columns.size()) + " columns available but " +
                      std::to_string(j.alias->n_colnames) + " columns specified");
    for (size_t i = 0; i < j.alias->n_colnames; ++i)
      merged.columns[i].name = string_of(j.alias->colnames[i]);
    items->push_back(std::move(merged));  // hides what is inside
    return out;
  }
  if (has_using) {
    for (auto* side : {&left, &right})
      for (auto& i : *side) i.columns_visible = false;
    merged.table_visible = false;
  }
  if (j.join_using_alias != nullptr) {
    std::vector<ScopeItem> alias(1);
    alias[0].name = j.join_using_alias->aliasname;
    alias[0].columns_visible = false;
    for (size_t i = 0; i < j.n_using_clause; ++i)
      alias[0].columns.push_back(copy_column(merged.columns[i]));
    RETURN_IF_ERROR(check_names(left, alias));
    RETURN_IF_ERROR(check_names(right, alias));
    take(right, alias);
  }
  take(*items, left);
  take(*items, right);
  if (has_using) items->push_back(std::move(merged));
  return out;
}

Result<std::unique_ptr<FromNode>> Analyzer::from_item(const Node* n,
                                                      std::vector<ScopeItem>* items) {
  check_stack();
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_RANGE_VAR:
      return range_var(*n->range_var, items);
    case PG_QUERY__NODE__NODE_RANGE_SUBSELECT:
      return range_subselect(*n->range_subselect, items);
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
      return range_function(*n->range_function, items);
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
      return join(*n->join_expr, items);
    case PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE:
      return table_sample(*n->range_table_sample, items);
    case PG_QUERY__NODE__NODE_RANGE_TABLE_FUNC:
      return unsupported("XMLTABLE", n->range_table_func->location);
    default:
      return unsupported("this entry of FROM");
  }
}

// Extends query->from, which may already hold an UPDATE's or DELETE's table.
Status Analyzer::from_clause(Node* const* nodes, size_t n) {
  if (n > kTreeDepthMax) return too_deep();
  const size_t targets = scope_->items.size();
  const auto hide_target = [&](bool hidden) {
    for (size_t k = 0; k < targets; ++k)
      scope_->items[k].lateral_refused = scope_->items[k].is_target = hidden;
  };
  hide_target(true);
  for (size_t i = 0; i < n; ++i) {
    std::vector<ScopeItem> items;
    // What stands left of it is seen by LATERAL alone.
    std::vector<bool> before;
    for (auto& item : scope_->items) before.push_back(std::exchange(item.lateral_only, true));
    auto leaf = from_item(nodes[i], &items);
    for (size_t k = 0; k < before.size(); ++k) scope_->items[k].lateral_only = before[k];
    if (!leaf.ok()) return leaf.status();
    RETURN_IF_ERROR(check_names(scope_->items, items));
    take(scope_->items, items);
    auto& from = scope_->query->from;
    from = from ? join_nodes(std::move(from), std::move(leaf).value(), JoinKind::kInner)
                : std::move(leaf).value();
  }
  hide_target(false);
  // The list has become a chain. Short ones add little to what the parse tree bounds.
  return n > 4 ? check_depth(*scope_->query) : Status();
}

}  // namespace quorate::sql
