// Scopes and column references.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/work_meter.h"
#include "sql/analyze/analyzer.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/released_builtins.h"
#include "values/types/array.h"

namespace quorate::sql {

Status Analyzer::at(Status s, int32_t location) const {
  if (s.ok() || location < 0 || s.fields().position != 0) return s;
  return std::move(s).with_position(error_position(statement_.source(), location));
}

Status Analyzer::fail(SqlState state, std::string message, int32_t location) const {
  return at(Status(StatusCode::kInvalidArgument, state, std::move(message)), location);
}

Status Analyzer::unsupported(std::string_view construct, int32_t location) const {
  return at(unimplemented(construct), location);
}

bool Analyzer::is_defining() const {
  if (new_view_ != nullptr || scope_ == nullptr) return new_view_ != nullptr;
  const Place p = scope_->place;
  return scope_->is_stored || p == Place::kDefault || p == Place::kCheck ||
         p == Place::kIndexExpression || p == Place::kIndexPredicate || p == Place::kPartitionKey ||
         p == Place::kGenerated || p == Place::kTransform || p == Place::kTriggerWhen;
}

Status Analyzer::allow_recent(std::string_view what, int32_t location) const {
  if (context_.may_store_recent_builtins || !is_defining()) return {};
  return at(recent_builtin_refusal(what), location);
}

Analyzer::Analyzer(const ParsedStatement& statement, AnalyzeContext& context)
    : statement_(statement), context_(context) {
  types_.hides_cast = [this](Oid function) { return is_later_cast(function); };
  if (context.infer_params) return;
  for (const Type& t : context.params) literals_.push_back(t.oid == oid::kUnknown);
}

const IoContext& Analyzer::io() const {
  static const IoContext kDefault;
  return context_.io != nullptr ? *context_.io : kDefault;
}

void Analyzer::use_table(Oid oid, TableMode mode) {
  const auto add = [](TableUses& used, TableUse one) {
    auto at = std::lower_bound(used.begin(), used.end(), one);
    if (at == used.end() || *at != one) used.insert(at, one);
  };
  const auto use = [&](TableUse one) {
    add(context_.used_tables, one);
    add(context_.named_tables, one);
  };
  use({oid, mode});
  const TablePtr table = context_.catalog->table(oid);
  for (const TablePtr& t : with_ancestors(*context_.catalog, table))
    if (t != table) use({t->oid, TableMode::kNone});
  for (const TablePtr& t : with_attached_partitions(*context_.catalog, table))
    add(context_.used_tables, {t->oid, mode});
}

TablePtr Analyzer::use_family(TablePtr table, TableMode mode) {
  table = family_of(*context_.catalog, std::move(table));
  if (table && is_family(*table))
    for (const TablePtr& member : with_partitions(*context_.catalog, table))
      use_table(member->oid, mode);
  return table;
}

void Analyzer::use_for_row_locks(const Relation& relation) {
  if (relation.table && is_family(*relation.table))
    use_family(relation.table, TableMode::kRowShare);
  if (const TablePtr& t = relation.table ? relation.table : relation.view)
    use_table(t->oid, TableMode::kRowShare);
  if (relation.kind == Relation::Kind::kSubquery && relation.subquery)
    for (const Relation& inner : relation.subquery->relations) use_for_row_locks(inner);
}

std::string string_of(const Node* n) {
  return n != nullptr && n->node_case == PG_QUERY__NODE__NODE_STRING ? n->string->sval
                                                                     : std::string();
}

ExprPtr Analyzer::use_column(const ScopeColumn& c, uint32_t levels, int32_t location) {
  note_dependency(c.table_oid, c.number);
  note_target_reference(c, location);
  access.need(c.access, privilege::kSelect, c.number);
  ExprPtr e = clone(*c.expr);
  shift_levels(*e, levels);
  e->location = location;
  return e;
}

Status Analyzer::lateral_refused(const ScopeItem& item, int32_t location) const {
  Status s =
      fail(sqlstate::kInvalidColumnReference,
           "invalid reference to FROM-clause entry for table \"" + item.name + "\"", location);
  if (item.is_target)
    return std::move(s).with_hint("There is an entry for table \"" + item.name +
                                  "\", but it cannot be referenced from this part of the query.");
  return std::move(s).with_detail(
      "The combining JOIN type must be INNER or LEFT for a LATERAL reference.");
}

ExprPtr Analyzer::upsert_mark(const std::string& name, int32_t location) const {
  if (name != "xmax" || scope_->place != Place::kReturning ||
      scope_->query->command != Command::kInsert)
    return nullptr;
  // Inside a cast that does nothing, because a bare column is taken for one of the table's.
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kCast;
  e->type = Type{oid::kXid, -1};
  e->location = location;
  e->args.push_back(make_column(scope_->query->target, xmax_column(target_table()), e->type));
  return e;
}

Result<ExprPtr> Analyzer::find_unqualified(const std::string& name, int32_t location) {
  uint32_t levels = 0;
  for (Scope* s = scope_; s != nullptr; s = s->parent, ++levels) {
    const ScopeColumn* found = nullptr;
    const ScopeItem* of = nullptr;
    for (const ScopeItem& item : s->items) {
      if (!item.columns_visible || (item.lateral_only && !s->lateral_active)) continue;
      count_work(kByteWork * (1 + item.columns.size()));
      for (const ScopeColumn& c : item.columns) {
        if (c.name != name) continue;
        if (found != nullptr)
          return fail(sqlstate::kAmbiguousColumn, "column reference \"" + name + "\" is ambiguous",
                      location);
        found = &c;
        of = &item;
      }
    }
    if (found != nullptr && of->lateral_refused) return lateral_refused(*of, location);
    if (found != nullptr) return use_column(*found, levels, location);
    ASSIGN_OR_RETURN(ExprPtr system, find_system_column(*s, levels, name, location));
    if (system) return system;
  }
  if (ExprPtr mark = upsert_mark(name, location)) return mark;
  if (name == "tableoid" && scope_ != nullptr && scope_->items.size() == 1) {
    if (auto own = find_qualified("", scope_->items[0].name, name, location); own.ok()) return own;
  }
  // A table's name alone is its row.
  bool ambiguous = false;
  if (const ScopeItem* item = find_item("", name, &levels, &ambiguous); item != nullptr) {
    if (!ambiguous) return whole_row(*item, levels, location);
    return fail(sqlstate::kAmbiguousAlias, "table reference \"" + name + "\" is ambiguous",
                location);
  }
  return missing_column("", name, location);
}

ScopeItem* Analyzer::find_item(const std::string& schema, const std::string& table,
                               uint32_t* levels, bool* ambiguous) {
  *levels = 0;
  for (Scope* s = scope_; s != nullptr; s = s->parent, ++*levels) {
    ScopeItem* found = nullptr;
    count_work(kByteWork * s->items.size());
    for (ScopeItem& item : s->items) {
      if (!item.table_visible || item.name != table || item.name.empty()) continue;
      if (!schema.empty() && item.schema != schema) continue;
      if (item.lateral_only && !s->lateral_active) continue;
      if (found != nullptr) *ambiguous = true;
      found = &item;
    }
    if (found != nullptr) return found;
  }
  return nullptr;
}

Result<ExprPtr> Analyzer::find_qualified(const std::string& schema, const std::string& table,
                                         const std::string& column, int32_t location) {
  uint32_t levels = 0;
  bool ambiguous = false;
  ScopeItem* item = find_item(schema, table, &levels, &ambiguous);
  if (ambiguous)
    return fail(sqlstate::kAmbiguousAlias, "table reference \"" + table + "\" is ambiguous",
                location);
  if (item == nullptr) return missing_table(table, location);
  if (item->lateral_refused) return lateral_refused(*item, location);
  const ScopeColumn* found = nullptr;
  for (const ScopeColumn& c : item->columns) {
    if (c.name != column) continue;
    if (found != nullptr)
      return fail(sqlstate::kAmbiguousColumn, "column reference \"" + column + "\" is ambiguous",
                  location);
    found = &c;
  }
  if (found == nullptr) {
    ASSIGN_OR_RETURN(ExprPtr system, system_column(*item, levels, column, location));
    if (system) return system;
  }
  // Of a catalog, for psql: which catalog it is.
  if (found == nullptr && column == "tableoid" && !item->columns.empty() &&
      item->columns[0].table_oid != 0 && item->columns[0].table_oid < kFirstUserOid)
    return make_const(Type{oid::kOid, -1}, Datum::of_int(item->columns[0].table_oid));
  if (ExprPtr mark = found == nullptr ? upsert_mark(column, location) : nullptr) return mark;
  if (found == nullptr) return missing_column(table, column, location);
  return use_column(*found, levels, location);
}

Result<ExprPtr> Analyzer::column_ref(const PgQuery__ColumnRef& ref) {
  std::vector<std::string> names;
  for (size_t i = 0; i < ref.n_fields; ++i) {
    if (ref.fields[i]->node_case == PG_QUERY__NODE__NODE_A_STAR) {
      uint32_t levels = 0;
      bool ambiguous = false;
      if (names.empty()) return unsupported("* in this place", ref.location);
      const ScopeItem* item =
          find_item(i > 1 ? names[i - 2] : "", names.back(), &levels, &ambiguous);
      if (item == nullptr || ambiguous) return missing_table(names.back(), ref.location);
      return whole_row(*item, levels, ref.location);
    }
    names.push_back(string_of(ref.fields[i]));
  }
  switch (names.size()) {
    case 1:
      return find_unqualified(names[0], ref.location);
    case 2:
      return find_qualified("", names[0], names[1], ref.location);
    case 3:
      return find_qualified(names[0], names[1], names[2], ref.location);
    case 4:
      // A view outlives the name of its database.
      if (names[0] != context_.database_name && bound_names() == nullptr)
        return fail(sqlstate::kFeatureNotSupported,
                    "cross-database references are not implemented: " + names[0] + "." + names[1] +
                        "." + names[2] + "." + names[3],
                    ref.location);
      return find_qualified(names[1], names[2], names[3], ref.location);
    default:
      return fail(sqlstate::kSyntaxError, "improper qualified name (too many dotted names)",
                  ref.location);
  }
}

Status Analyzer::missing_table(const std::string& table, int32_t location) {
  for (Scope* s = scope_; s != nullptr; s = s->parent) {
    for (const ScopeItem& item : s->items) {
      bool same = item.name == table;
      const Relation* r = item.relation && *item.relation < s->query->relations.size()
                              ? &s->query->relations[*item.relation]
                              : nullptr;
      if (same) {
        return fail(sqlstate::kUndefinedTable,
                    "invalid reference to FROM-clause entry for table \"" + table + "\"", location)
            .with_hint("There is an entry for table \"" + table +
                       "\", but it cannot be referenced from this part of the query.");
      }
      if (r != nullptr && r->table && r->table->name == table) {
        return fail(sqlstate::kUndefinedTable,
                    "invalid reference to FROM-clause entry for table \"" + table + "\"", location)
            .with_hint("Perhaps you meant to reference the table alias \"" + item.name + "\".");
      }
    }
  }
  return fail(sqlstate::kUndefinedTable, "missing FROM-clause entry for table \"" + table + "\"",
              location);
}

namespace {

// Levenshtein's distance, given up beyond `max`.
size_t distance(std::string_view a, std::string_view b, size_t max) {
  if (a.size() > b.size() + max || b.size() > a.size() + max) return max + 1;
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      size_t up = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = up;
    }
  }
  return row[b.size()];
}

}  // namespace

// PostgreSQL's hint: the column within three edits and at most half of the name, nearest first; two
// that are equally near are both named, more give none.
Status Analyzer::missing_column(const std::string& table, const std::string& column,
                                int32_t location) {
  std::string message = table.empty() ? "column \"" + column + "\" does not exist"
                                      : "column " + table + "." + column + " does not exist";
  Status error = fail(sqlstate::kUndefinedColumn, std::move(message), location);
  size_t best = std::min<size_t>(3, column.size() / 2) + 1;
  std::vector<std::string> near;
  for (Scope* s = scope_; s != nullptr; s = s->parent) {
    for (const ScopeItem& item : s->items) {
      if (!item.relation) continue;
      size_t penalty = 0;
      if (!table.empty()) penalty = distance(table, item.name, 3);
      for (const ScopeColumn& c : item.columns) {
        std::string full = item.name + "." + c.name;
        if (c.name == column && penalty == 0) {
          return std::move(error).with_hint(
              "There is a column named \"" + column + "\" in table \"" + item.name +
              "\", but it cannot be referenced from this part of the query.");
        }
        size_t d = distance(column, c.name, 3) + penalty;
        if (d > best || d > column.size() / 2 || d > 3) continue;
        if (d < best) near.clear();
        best = d;
        near.push_back(std::move(full));
      }
    }
  }
  if (near.size() == 1)
    return std::move(error).with_hint("Perhaps you meant to reference the column \"" + near[0] +
                                      "\".");
  if (near.size() == 2)
    return std::move(error).with_hint("Perhaps you meant to reference the column \"" + near[0] +
                                      "\" or the column \"" + near[1] + "\".");
  return error;
}

Status Analyzer::expand_star(const PgQuery__ColumnRef& ref, std::vector<Target>* out) {
  ASSIGN_OR_RETURN(const bool of_variable, expand_variable(ref, out));
  if (of_variable) return {};
  auto add = [&](const ScopeItem& item, uint32_t levels) {
    note_star(item, ref.location);
    for (const ScopeColumn& c : item.columns) {
      Target t;
      t.expr = use_column(c, levels, ref.location);
      t.name = c.name;
      t.table_oid = c.table_oid;
      t.column_number = c.number;
      out->push_back(std::move(t));
    }
  };
  if (ref.n_fields == 1) {
    bool any = false;
    for (const ScopeItem& item : scope_->items) {
      if (!item.columns_visible) continue;
      any = true;
      add(item, 0);
    }
    if (!any)
      return fail(sqlstate::kSyntaxError, "SELECT * with no tables specified is not valid",
                  ref.location);
    return {};
  }
  std::string schema = ref.n_fields == 3 ? string_of(ref.fields[0]) : "";
  std::string table = string_of(ref.fields[ref.n_fields - 2]);
  uint32_t levels = 0;
  bool ambiguous = false;
  ScopeItem* item = find_item(schema, table, &levels, &ambiguous);
  if (ambiguous)
    return fail(sqlstate::kAmbiguousAlias, "table reference \"" + table + "\" is ambiguous",
                ref.location);
  if (item == nullptr) return missing_table(table, ref.location);
  add(*item, levels);
  return {};
}

}  // namespace quorate::sql
