// Statements inside routines: variables, their types and assignments; the WHEN of triggers.
#include <fmt/ranges.h>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/routines.h"
#include "values/functions/special_calls.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {
namespace {

std::vector<std::string> reference_parts(const PgQuery__ColumnRef& ref) {
  std::vector<std::string> out;
  for (size_t i = 0; i < ref.n_fields; ++i)
    if (ref.fields[i]->node_case == PG_QUERY__NODE__NODE_STRING)
      out.push_back(string_of(ref.fields[i]));
  return out;
}

Result<Datum> convert_through_text(const IoContext& io, Type from, Type to, bool, const Datum& v) {
  return input_text(to, to_text(from, v, io), io);
}

// Null unless the statement is a SELECT of one expression.
const Node* only_target(const ParsedStatement& parsed) {
  const PgQuery__SelectStmt& s = *parsed.node()->select_stmt;
  return s.n_target_list == 1 ? s.target_list[0]->res_target->val : nullptr;
}

Status no_such_relation(std::span<const std::string> name) {
  return not_found(fmt::format("relation \"{}\" does not exist", fmt::join(name, ".")),
                   sqlstate::kUndefinedTable);
}

}  // namespace

Variables* Analyzer::variables() const {
  const bool in_view = (new_view_ != nullptr && new_body_ == nullptr) || !open_views_.empty();
  return stored_ || in_view ? nullptr : context_.variables;
}

Result<ExprPtr> Analyzer::variable(const std::vector<std::string>& name, int32_t location) {
  ASSIGN_OR_RETURN(ExprPtr e, variables()->find(name));
  if (!e) return e;
  e->location = location;
  if (e->kind != ExprKind::kParam) return e;
  if (e->index >= context_.params.size())
    context_.params.resize(e->index + 1, Type{oid::kText, -1});
  context_.params[e->index] = e->type;
  return e;
}

Result<ExprPtr> Analyzer::column_or_variable(const PgQuery__ColumnRef& ref) {
  if (variables() == nullptr) return column_or_call(ref);
  const std::vector<std::string> name = reference_parts(ref);
  if (name.empty() || (name.size() < ref.n_fields && !variables()->fields(name)))
    return column_ref(ref);
  Result<ExprPtr> own = variable(name, ref.location);
  const bool found = own.ok() && *own != nullptr;
  if (found && variables()->conflict == Variables::Conflict::kVariable) return own;
  Result<ExprPtr> column = column_or_call(ref);
  if (!column.ok() && column.status().sqlstate() != sqlstate::kAmbiguousColumn &&
      (found || !own.ok())) {
    if (new_body_ == nullptr) return own;
    new_body_->parameters.insert(ref.location);
    // The body depends on the field of `parameter.field`, as it does on that of `(parameter).field`.
    const std::vector<std::string> row(name.begin(), name.end() - 1);
    if (found && !row.empty() && variables()->fields(row)) {
      ASSIGN_OR_RETURN(ExprPtr whole, variable(row, ref.location));
      RETURN_IF_ERROR(field(std::move(whole), name.back()).status());
    }
    return own;
  }
  if (!column.ok() || !found || variables()->conflict == Variables::Conflict::kColumn)
    return column;
  return fail(sqlstate::kAmbiguousColumn,
              fmt::format("column reference \"{}\" is ambiguous", fmt::join(name, ".")),
              ref.location)
      .with_detail("It could refer to either a PL/pgSQL variable or a table column.");
}

Result<bool> Analyzer::expand_variable(const PgQuery__ColumnRef& ref, std::vector<Target>* out) {
  if (variables() == nullptr || ref.n_fields == 1) return false;
  std::vector<std::string> name = reference_parts(ref);
  uint32_t levels = 0;
  bool ambiguous = false;
  if (variables()->conflict != Variables::Conflict::kVariable &&
      find_item("", name.back(), &levels, &ambiguous))
    return false;
  const auto fields = variables()->fields(name);
  if (!fields) return false;
  if (new_body_ != nullptr) new_body_->parameters.insert(ref.location);
  name.emplace_back();
  for (size_t i = 0; i < fields->size(); ++i) {
    name.back() = (*fields)[i];
    const bool repeated = std::ranges::count(*fields, name.back()) > 1;
    if (repeated)
      return unsupported("expanding a record with several fields of one name", ref.location);
    ASSIGN_OR_RETURN(ExprPtr e, variable(name, ref.location));
    if (!e) return false;
    out->push_back({std::move(e), name.back()});
  }
  return true;
}

Result<ExprPtr> Analyzer::convert(ExprPtr e, Type target) {
  if (!can_coerce(*e, target.oid, CastContext::kAssignment)) {
    ExprPtr cast = make_const(base_type(target), Datum::null());
    cast->kind = ExprKind::kCast;
    cast->cast.fn = convert_through_text;
    cast->args.push_back(std::move(e));
    e = std::move(cast);
  }
  return assign(std::move(e), target, "");
}

Result<ExprPtr> Analyzer::replace_part(ExprPtr whole, std::span<Node* const> steps,
                                       const Node* value) {
  const Type type = whole->type;
  if (steps.empty()) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(value, Place::kUpdate));
    return convert(std::move(e), type);
  }
  whole = as_base_type(std::move(whole));
  ExprPtr out = make_const(whole->type, Datum::null());
  size_t n = 0;
  while (n < steps.size() && steps[n]->node_case == PG_QUERY__NODE__NODE_A_INDICES) ++n;
  if (n == 0) {
    const std::string name = string_of(steps[0]);
    RETURN_IF_ERROR(field(clone(*whole), name));
    const auto fields = fields_of(*whole);
    out->kind = ExprKind::kRow;
    for (size_t i = 0; i < fields->size(); ++i) {
      ASSIGN_OR_RETURN(ExprPtr part, repeat(*whole));
      out->args.push_back(field_at(std::move(part), *fields, i));
      if ((*fields)[i].name != name) continue;
      ASSIGN_OR_RETURN(out->args[i],
                       replace_part(std::move(out->args[i]), steps.subspan(1), value));
    }
    return convert(std::move(out), type);
  }
  out->kind = ExprKind::kCall;
  ExprPtr part = make_const(whole->type, Datum::null());
  if (whole->type.oid == oid::kJsonb) {
    out->function = jsonb_assignment();
    out->args.push_back(std::move(whole));
    for (const Node* step : steps.first(n)) {
      ASSIGN_OR_RETURN(out->args.emplace_back(), jsonb_subscript(step, -1));
    }
  } else {
    ASSIGN_OR_RETURN(part, subscripts(std::move(whole), steps.data(), n));
    if (!type_info(out->type.oid).is_array() && type_info(out->type.oid).category != 'G' &&
        !is_extension_type(out->type.oid))
      return unsupported("assignment to a subscript of this type");
    out->function = array_assignment(part->slice);
    ASSIGN_OR_RETURN(const ExprPtr access, repeat(*part));
    out->args = std::move(access->args);
  }
  ASSIGN_OR_RETURN(out->args.emplace_back(),
                   replace_part(std::move(part), steps.subspan(n), value));
  return convert(std::move(out), type);
}

Result<std::unique_ptr<Query>> Analyzer::part_assignment(const PgQuery__SelectStmt& s) {
  if (s.n_target_list != 2 || s.n_from_clause > 0 || s.where_clause != nullptr ||
      s.target_list[0]->res_target->val->node_case != PG_QUERY__NODE__NODE_A_INDIRECTION)
    return unsupported("this assignment to a part of a variable");
  auto q = std::make_unique<Query>();
  ScopeGuard scope(*this, q.get());
  const PgQuery__AIndirection& target = *s.target_list[0]->res_target->val->a_indirection;
  ASSIGN_OR_RETURN(ExprPtr e, expr(target.arg));
  ASSIGN_OR_RETURN(q->targets.emplace_back().expr,
                   replace_part(std::move(e), {target.indirection, target.n_indirection},
                                s.target_list[1]->res_target->val));
  return q;
}

Result<ExprPtr> Analyzer::trigger_condition(const Node* n, const TablePtr& table) {
  Query q;
  ScopeGuard scope(*this, &q);
  for (const char* name : {"old", "new"}) {
    Relation r;
    r.table = table;
    for (const ColumnDescriptor& c : table->columns)
      r.columns.push_back({c.dropped ? "" : c.name, c.type});
    RETURN_IF_ERROR(add_relation(std::move(r), nullptr, name, "", &scope->items));
  }
  ASSIGN_OR_RETURN(ExprPtr e, expr_in(n, Place::kTriggerWhen));
  ASSIGN_OR_RETURN(e, coerce_bool(std::move(e), "WHEN"));
  RETURN_IF_ERROR(settle_collations(q, e.get()));
  return e;
}

Result<ExprPtr> bind_trigger_condition(std::string_view sql, const TablePtr& table,
                                       const CatalogPtr& catalog) {
  ASSIGN_OR_RETURN(const ParsedStatement parsed, parse_one(fmt::format("SELECT {}", sql), nullptr));
  AnalyzeContext context;
  context.catalog = catalog;
  Analyzer a(parsed, context);
  a.read_stored_names();
  return a.trigger_condition(only_target(parsed), table);
}

std::string trigger_condition_text(ExprPtr e, const TableDescriptor& table,
                                   std::vector<ColumnId>* columns) {
  // A whole row stays one, so that it has the columns that are added later.
  constexpr uint32_t kWholeRow = UINT32_MAX;
  visit_places(e, [&](ExprPtr& x, uint32_t) {
    if (x->kind == ExprKind::kRow && x->fields && !x->args.empty() &&
        x->args[0]->kind == ExprKind::kColumn)
      x = make_column(x->args[0]->relation, kWholeRow, x->type);
    return true;
  });
  columns->clear();
  return deparse(*e, [&](uint32_t relation, uint32_t at) {
    if (at != kWholeRow) columns->push_back(table.columns[at].id);
    return fmt::format("{}.{}", relation == 0 ? "old" : "new",
                       at == kWholeRow ? "*" : quoted_identifier(table.columns[at].name));
  });
}

Result<ExprPtr> bind_conversion(Type from, Type to, AnalyzeContext& context) {
  Analyzer a(ParsedStatement(), context);
  Query q;
  ScopeGuard scope(a, &q);
  ExprPtr value =
      make_const(from.oid == oid::kUnknown ? Type{oid::kText, -1} : from, Datum::null());
  value->kind = ExprKind::kParam;
  return a.convert(std::move(value), to);
}

Result<Type> type_named(std::string_view text, AnalyzeContext& context) {
  ASSIGN_OR_RETURN(const ParsedStatement parsed,
                   parse_one(fmt::format("SELECT CAST(NULL AS {})", text), nullptr));
  const Node* cast = only_target(parsed);
  if (cast == nullptr || cast->node_case != PG_QUERY__NODE__NODE_TYPE_CAST)
    return invalid_argument(fmt::format("invalid type name \"{}\"", text), sqlstate::kSyntaxError);
  return Analyzer(parsed, context).type_name(*cast->type_cast->type_name);
}

Result<Type> row_type_named(std::span<const std::string> relation, AnalyzeContext& context) {
  const std::string schema = relation.size() > 1 ? relation[relation.size() - 2] : "";
  if (const TablePtr t = find_table(context, schema, relation.back()))
    return Type{row_type_of(t->oid), -1};
  // System relations have no row type.
  if (context.system_tables != nullptr &&
      context.system_tables->find(schema.empty() ? "pg_catalog" : schema, relation.back()))
    return Type{oid::kRecord, -1};
  return no_such_relation(relation);
}

Result<Type> column_type_named(std::span<const std::string> column, AnalyzeContext& context,
                               Oid* collation) {
  const auto relation = column.first(column.size() - 1);
  if (relation.empty()) return no_such_relation(column);
  RETURN_IF_ERROR(row_type_named(relation, context));
  const std::string schema = relation.size() > 1 ? relation[relation.size() - 2] : "";
  if (const TablePtr t = find_table(context, schema, relation.back())) {
    if (const ColumnDescriptor* c = t->column(std::string_view(column.back()))) {
      if (collation != nullptr && is_collatable(c->type.oid))
        *collation = Collations(context.catalog.get(), context.database).of_column(*c);
      return c->type;
    }
  } else {
    for (const SystemColumn& c :
         context.system_tables->find(schema.empty() ? "pg_catalog" : schema, relation.back())
             ->columns())
      if (c.name == column.back()) return c.type;
  }
  return not_found(fmt::format("column \"{}\" of relation \"{}\" does not exist", column.back(),
                               relation.back()),
                   sqlstate::kUndefinedColumn);
}

Result<Oid> collation_named(std::span<const std::string> name, AnalyzeContext& context) {
  Analyzer a(ParsedStatement(), context);
  ASSIGN_OR_RETURN(const Oid oid, a.collation_named(name, -1));
  return a.collations().of_oid(oid);
}

std::optional<std::string> string_literal(std::string_view token) {
  const Result<ParsedStatement> parsed = parse_one(fmt::format("SELECT {}", token), nullptr);
  const Node* n = parsed.ok() ? only_target(*parsed) : nullptr;
  if (n == nullptr || n->node_case != PG_QUERY__NODE__NODE_A_CONST ||
      n->a_const->val_case != PG_QUERY__A__CONST__VAL_SVAL)
    return std::nullopt;
  return text_of(n->a_const->sval->sval);
}

std::string upper_keyword(std::string_view word) {
  std::string out(word);
  for (char& c : out) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  return out;
}

int32_t body_position(const ParsedStatement& statement, std::string_view body) {
  const size_t at = statement.text().rfind(body);
  return at == body.npos
             ? 0
             : error_position(statement.source(), static_cast<int32_t>(statement.begin() + at));
}

Status from_body(Status error, int32_t body) {
  if (error.ok() || error.fields().position == 0) return error;
  const int32_t position = body == 0 ? 0 : body + error.fields().position - 1;
  return std::move(error).with_position(position);
}

}  // namespace quorate::sql
