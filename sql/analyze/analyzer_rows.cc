// Row values: ROW(), whole-row references, fields, and the columns of functions in FROM.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "fmt/format.h"
#include "sql/analyze/analyzer.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

constexpr size_t kRowFieldsMax = 1664;

int32_t field_count_key(int32_t location) { return -2 - location; }

ExprPtr row_node(ExprKind kind, Type type, int32_t location, ExprPtr arg = nullptr) {
  auto e = std::make_unique<Expr>();
  e->kind = kind;
  e->type = type;
  e->location = location;
  if (arg) e->args.push_back(std::move(arg));
  return e;
}

// A column that is null only where an outer join found no row. It is added if there is none.
ExprPtr presence_column(Relation& r, uint32_t relation, uint32_t levels) {
  const auto column = [&](size_t i) {
    return make_column(relation, static_cast<uint32_t>(i),
                       i < r.columns.size() ? r.columns[i].type : Type{oid::kInt8}, levels);
  };
  if (r.table) {
    size_t i = 0;
    while (i < r.table->columns.size() && !r.table->columns[i].not_null) ++i;
    if (i < r.table->columns.size()) return column(i);
    return make_column(relation, static_cast<uint32_t>(i), r.table->rowid_type(), levels);
  }
  if (r.system_table != nullptr) return column(0);
  if (r.kind == Relation::Kind::kFunction) {
    if (!std::exchange(r.with_ordinality, true))
      r.columns.push_back({"ordinality", Type{oid::kInt8}});
  } else if (!r.subquery) {
    return nullptr;
  } else if (r.columns.empty() || r.columns.back().name != "*present*") {
    r.subquery = wrap_query(std::move(r.subquery));
    r.subquery->targets.push_back(
        {make_const(Type{oid::kBool}, Datum::of_bool(true)), "*present*"});
    r.columns.push_back({"*present*", Type{oid::kBool}});
  }
  return column(r.columns.size() - 1);
}

}  // namespace

std::shared_ptr<const RowFields> fields_of(const Expr& e) {
  check_stack();
  if (!is_row_type(e.type.oid)) return nullptr;
  if (e.fields) return e.fields;
  RowFields out;
  if (e.type.oid != oid::kRecord) {
    Result<RowFields> fields = composite_fields(base_type(e.type.oid));
    if (!fields.ok()) return nullptr;
    out = std::move(*fields);
  } else if (e.kind == ExprKind::kRow) {
    for (const ExprPtr& a : e.args) out.push_back({fmt::format("f{}", out.size() + 1), a->type});
  } else if (e.kind == ExprKind::kScalarSubquery) {
    return fields_of(*e.subquery->targets[0].expr);
  } else if (e.function != nullptr && !e.function->columns.empty()) {
    for (const OutColumn& c : e.function->columns)
      out.push_back({std::string(c.name), Type{c.type}});
  } else {
    return nullptr;
  }
  return std::make_shared<const RowFields>(std::move(out));
}

Result<ExprPtr> Analyzer::whole_row(const ScopeItem& item, uint32_t levels, int32_t location) {
  if (item.lateral_refused) return lateral_refused(item, location);
  RETURN_IF_ERROR(count_nodes(item.columns.size()));
  const Scope* scope = scope_;
  for (uint32_t i = 0; i < levels; ++i) scope = scope->parent;
  Query& q = *scope->query;
  Relation* r = item.relation ? &q.relations[*item.relation] : nullptr;
  ExprPtr row = row_node(ExprKind::kRow, Type{oid::kRecord}, location);
  if (r != nullptr && r->kind == Relation::Kind::kFunction && !r->rows_from) {
    const Expr& function = *r->function;
    if (!is_row_type(function.type.oid) && item.columns.size() == 1)
      return use_column(item.columns[0], levels, location);
    if (function.fields && function.fields->size() == item.columns.size())
      row->type = base_type(function.type);
  } else if (r != nullptr && (r->table || r->view)) {
    const bool through_view = scope->view_target && r->table == scope->view_target->table &&
                              (*item.relation == q.target || item.name == "excluded");
    const Oid table = (through_view ? scope->view_target->view
                       : r->table   ? r->table
                                    : r->view)
                          ->oid;
    if (context_.catalog->table(table)) row->type.oid = row_type_of(table);
  }
  RowFields fields;
  std::vector<Datum> names;
  for (const ScopeColumn& c : item.columns) {
    row->args.push_back(use_column(c, levels, location));
    fields.push_back({c.name, c.expr->type});
    names.push_back(Datum::of_bytes(c.name));
  }
  // The row type also has the columns that are newer than the view being read.
  const TablePtr source = r == nullptr || bound_names() == nullptr ? nullptr
                          : r->table                               ? r->table
                                                                   : r->view;
  for (uint32_t i = 0; source && i < source->columns.size(); ++i) {
    if (item.columns.empty() || !r->columns[i].name.empty() || source->columns[i].dropped) continue;
    access.need(item.columns[0].access, privilege::kSelect,
                static_cast<int16_t>(source->columns[i].id));
    row->args.push_back(make_column(*item.relation, i, r->columns[i].type, levels));
  }
  if (row->type.oid == oid::kRecord)
    row->value = Array::of(oid::kText, std::move(names)).to_datum();
  row->fields = std::make_shared<const RowFields>(std::move(fields));
  if (!item.nullable) return row;
  // Where an outer join found no row there is none, rather than one of nulls.
  ExprPtr present = r != nullptr ? presence_column(*r, *item.relation, levels) : nullptr;
  if (!present) return unsupported("a whole-row reference to this side of an outer join", location);
  ExprPtr out =
      row_node(ExprKind::kCase, row->type, location,
               row_node(ExprKind::kIsNull, Type{oid::kBool}, location, std::move(present)));
  out->args[0]->whole_value = true;
  out->fields = row->fields;
  out->args.push_back(make_const(row->type, Datum::null()));
  out->args.push_back(std::move(row));
  return out;
}

ExprPtr Analyzer::field_at(ExprPtr row, const RowFields& fields, size_t at) {
  if (const TablePtr t = context_.catalog->table(defining_object(base_type(row->type.oid))))
    if (const ColumnDescriptor* c = t->column(std::string_view(fields[at].name)))
      note_dependency(t->oid, c->id);
  // Where an outer join found no row (see whole_row()), its columns are null too.
  if (row->kind == ExprKind::kCase && row->fields && row->fields == row->args.back()->fields &&
      row->args.size() == 3 && row->args[0]->whole_value) {
    ExprPtr columns = std::move(row->args.back());
    row = std::move(columns);
  }
  // A row that was cast to a composite type has the collations of that type.
  const bool recollated = is_composite(row->type.oid) && !row->fields &&
                          (is_collatable(fields[at].type.oid) || holds_rows(fields[at].type.oid));
  if (row->kind == ExprKind::kRow && at < row->args.size() && !recollated)
    return std::move(row->args[at]);
  const int32_t location = row->location;
  ExprPtr e = row_node(ExprKind::kField, fields[at].type, location, std::move(row));
  e->index = static_cast<uint32_t>(at);
  e->value = Datum::of_bytes(fields[at].name);
  return e;
}

Result<ExprPtr> Analyzer::field(ExprPtr row, const std::string& name) {
  const auto fields = fields_of(*row);
  for (size_t i = 0; fields && i < fields->size(); ++i)
    if ((*fields)[i].name == name) return field_at(std::move(row), *fields, i);
  const std::string type = format_type(row->type.oid);
  if (!is_row_type(row->type.oid))
    return fail(sqlstate::kWrongObjectType,
                fmt::format("column notation .{} applied to type {}, which is not a composite type",
                            name, type),
                row->location);
  return fail(sqlstate::kUndefinedColumn,
              row->type.oid == oid::kRecord
                  ? fmt::format("could not identify column \"{}\" in record data type", name)
                  : fmt::format("column \"{}\" not found in data type {}", name, type),
              row->location);
}

// A view keeps the number of fields that a row type had when the view was created.
size_t Analyzer::fields_in_view(size_t count, int32_t location) {
  if (new_view_ != nullptr)
    new_view_->constants[field_count_key(location)] = {oid::kInt4, std::to_string(count)};
  return bound_names() != nullptr ? bound_field_count(*bound_names(), location, count) : count;
}

size_t bound_field_count(const ViewDefinition& view, int32_t location, size_t count) {
  const auto kept = view.constants.find(field_count_key(location));
  if (kept == view.constants.end() || kept->second.type != oid::kInt4) return count;
  return std::min<size_t>(count, std::stoul(kept->second.text));
}

Result<bool> Analyzer::expand_fields(const Node* n, Place place, std::vector<Target>* out) {
  if (n->node_case != PG_QUERY__NODE__NODE_A_INDIRECTION) return false;
  PgQuery__AIndirection steps = *n->a_indirection;
  if (steps.indirection[--steps.n_indirection]->node_case != PG_QUERY__NODE__NODE_A_STAR)
    return false;
  Node without_star = *n;
  without_star.a_indirection = &steps;
  ASSIGN_OR_RETURN(const ExprPtr row, expr_in(&without_star, place));
  const auto fields = fields_of(*row);
  if (!fields)
    return fail(sqlstate::kWrongObjectType,
                row->type.oid == oid::kRecord
                    ? "record type has not been registered"
                    : "type " + format_type(row->type.oid) + " is not composite");
  const size_t count = fields_in_view(fields->size(), row->location);
  for (size_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(ExprPtr copy, repeat(*row));
    out->push_back({field_at(std::move(copy), *fields, i), (*fields)[i].name});
  }
  return true;
}

Result<std::vector<ExprPtr>> Analyzer::row_items(Node* const* nodes, size_t n) {
  std::vector<Target> targets;
  for (size_t i = 0; i < n; ++i) {
    const auto* ref =
        nodes[i]->node_case == PG_QUERY__NODE__NODE_COLUMN_REF ? nodes[i]->column_ref : nullptr;
    ASSIGN_OR_RETURN(const bool expanded, expand_fields(nodes[i], scope_->place, &targets));
    if (ref != nullptr && scope_->place != Place::kDefault &&
        ref->fields[ref->n_fields - 1]->node_case == PG_QUERY__NODE__NODE_A_STAR) {
      RETURN_IF_ERROR(expand_star(*ref, &targets));
    } else if (!expanded) {
      ASSIGN_OR_RETURN(targets.emplace_back().expr, expr(nodes[i]));
    }
    if (targets.size() > kRowFieldsMax)
      return fail(sqlstate::kTooManyColumns, "ROW expressions can have at most 1664 entries");
  }
  std::vector<ExprPtr> out;
  for (Target& t : targets) out.push_back(std::move(t.expr));
  return out;
}

bool is_star(const Node& n) {
  const Node* last = &n;
  if (n.node_case == PG_QUERY__NODE__NODE_A_INDIRECTION)
    last = n.a_indirection->indirection[n.a_indirection->n_indirection - 1];
  if (n.node_case == PG_QUERY__NODE__NODE_COLUMN_REF)
    last = n.column_ref->fields[n.column_ref->n_fields - 1];
  return last->node_case == PG_QUERY__NODE__NODE_A_STAR;
}

Result<std::vector<Analyzer::ValuesItem>> Analyzer::values_items(Node* const* nodes, size_t n) {
  std::vector<ValuesItem> out;
  out.reserve(n);
  for (size_t i = 0; i < n; ++i) {
    // Views of release 0.2 took the star for one column, and must keep their width.
    if (!is_star(*nodes[i]) || bound_names() != nullptr) {
      out.push_back({nodes[i], nullptr});
      continue;
    }
    if (new_view_ != nullptr)
      return unsupported("* in VALUES or SET of a view or an SQL function body");
    const Place before = std::exchange(scope_->place, Place::kValues);
    Result<std::vector<ExprPtr>> columns = row_items(nodes + i, 1);
    scope_->place = before;
    RETURN_IF_ERROR(columns.status());
    for (ExprPtr& column : *columns) out.push_back({nodes[i], std::move(column)});
    if (out.size() > kRowFieldsMax)
      return fail(sqlstate::kTooManyColumns, "VALUES lists can have at most 1664 entries");
  }
  return out;
}

Result<ExprPtr> Analyzer::values_expr(ValuesItem& item) {
  if (item.column) return std::move(item.column);
  return expr_in(item.node,
                 scope_->place == Place::kOnlyInsertedRow ? scope_->place : Place::kValues);
}

Result<ExprPtr> Analyzer::coerce_row(ExprPtr row, Oid target, CastContext how) {
  ASSIGN_OR_RETURN(const RowFields fields, composite_fields(target));
  const auto refuse = [&](const std::string& detail, int32_t location) {
    return fail(sqlstate::kCannotCoerce, "cannot cast type record to " + format_type(target),
                how == CastContext::kExplicit ? -1 : location)
        .with_detail(detail);
  };
  // A stored text may be older than the last fields.
  while ((stored_ || bound_names() != nullptr) && row->args.size() < fields.size())
    row->args.push_back(make_const(fields[row->args.size()].type, Datum::null()));
  if (row->args.size() != fields.size())
    return refuse(row->args.size() < fields.size() ? "Input has too few columns."
                                                   : "Input has too many columns.",
                  row->location);
  for (size_t i = 0; i < fields.size(); ++i) {
    ExprPtr& arg = row->args[i];
    if (std::exchange(arg->untyped, false)) {
      arg->type = Type{};
      if (arg->kind == ExprKind::kParam) context_.params[arg->index] = Type{};
    }
    const Oid given = arg->type.oid;
    const int32_t location = arg->location;
    ASSIGN_OR_RETURN(arg, coerce(std::move(arg), fields[i].type, how));
    if (!arg)
      return refuse(fmt::format("Cannot cast type {} to {} in column {}.", format_type(given),
                                format_type(fields[i].type.oid), i + 1),
                    location);
  }
  row->type = Type{target};
  row->value = Datum::null();
  row->fields = nullptr;
  return row;
}

Status Analyzer::define_columns(Expr& function, Node* const* definitions, size_t n) {
  const bool named = function.function != nullptr && !function.function->columns.empty();
  const auto known = fields_of(function);
  if (n == 0) {
    if (!known && function.type.oid == oid::kRecord)
      return fail(sqlstate::kSyntaxError,
                  "a column definition list is required for functions returning \"record\"",
                  function.location);
    if (!known || (named && function.kind == ExprKind::kSetReturning)) return {};
    if (const TablePtr t = context_.catalog->table(defining_object(base_type(function.type.oid))))
      for (const ColumnDescriptor& c : t->columns)
        if (!c.dropped) note_dependency(t->oid, c.id);
    RowFields fields = *known;
    fields.resize(fields_in_view(fields.size(), function.location));
    function.fields = std::make_shared<const RowFields>(std::move(fields));
    return {};
  }
  const bool outputs =
      named || (known && function.type.oid == oid::kRecord && called_routine(function) != 0);
  if (outputs || function.type.oid != oid::kRecord)
    return fail(
        sqlstate::kSyntaxError,
        !known    ? "a column definition list is only allowed for functions returning \"record\""
        : outputs ? "a column definition list is redundant for a function with OUT parameters"
                  : "a column definition list is redundant for a function returning a named "
                    "composite type",
        definitions[0]->column_def->location);
  if (n > 1600)
    return fail(sqlstate::kTooManyColumns, "column definition lists can have at most 1600 entries");
  RowFields fields;
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__ColumnDef& d = *definitions[i]->column_def;
    const std::string name = d.colname;
    ASSIGN_OR_RETURN(const Type type, type_name(*d.type_name));
    if (type_info(type.oid).is_pseudo() && type.oid != oid::kRecord)
      return fail(sqlstate::kInvalidTableDefinition,
                  "column \"" + name + "\" has pseudo-type " + format_type(type));
    if (std::ranges::count(fields, name, &RowField::name) > 0)
      return fail(sqlstate::kDuplicateColumn,
                  "column name \"" + name + "\" specified more than once");
    fields.push_back({name, type});
    if (d.coll_clause == nullptr) continue;
    ASSIGN_OR_RETURN(fields.back().collation, collation_clause(*d.coll_clause, type.oid));
  }
  function.fields = std::make_shared<const RowFields>(std::move(fields));
  return {};
}

}  // namespace quorate::sql
