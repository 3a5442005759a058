// LANGUAGE sql, and the check of a new routine's body.
#include "sql/catalog/catalog_data.h"
#include "sql/routine/activation.h"
#include "sql/routine/extra_checks.h"

namespace quorate::sql::routine {

std::string SqlFunction::where() const {
  return fmt::format("SQL function \"{}\" statement {}", routine_.name, statement_);
}

Value SqlFunction::empty_result() const {
  if (routine_.returns_outputs()) return Value::row(output_shape(*program_), {});
  return runner_.null_value(Type{program_->result, -1});
}

Result<bool> SqlFunction::check_result(const RowShape* given, const Value& wanted) const {
  const Oid result = program_->result;
  const auto mismatch = [&](std::string detail) -> Status {
    return invalid_argument(
               "return type mismatch in function declared to return " + format_type(result),
               sqlstate::kInvalidFunctionDefinition)
        .with_detail(std::move(detail));
  };
  const auto fits = [](Oid from, Oid to) {
    return can_cast(from, to, CastContext::kAssignment) ||
           (is_row_type(from) && is_row_type(to) && (from == oid::kRecord || to == oid::kRecord));
  };
  if (given == nullptr)
    return mismatch("Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.");
  const std::vector<Type>& types = given->types;
  if (types.size() == 1 && !routine_.is_procedure() && fits(types[0].oid, result)) return true;
  if (!is_row_type(result))
    return mismatch(types.size() == 1 ? "Actual return type is " + format_type(types[0].oid) + "."
                                      : "Final statement must return exactly one column.");
  if (wanted.shape == nullptr) return false;
  for (size_t i = 0; i < types.size(); ++i) {
    if (i == wanted.fields.size()) return mismatch("Final statement returns too many columns.");
    if (const Oid type = wanted.shape->types[i].oid; !fits(types[i].oid, type))
      return mismatch(fmt::format("Final statement returns {} instead of {} at column {}.",
                                  format_type(types[i].oid), format_type(type), i + 1));
  }
  if (types.size() < wanted.fields.size())
    return mismatch("Final statement returns too few columns.");
  return false;
}

Result<Datum> SqlFunction::run_statements(RowSet* rows) {
  const Value wanted = empty_result();
  const bool returns = program_->result != oid::kVoid;
  Datum result;
  std::optional<bool> whole;
  const auto take = [&](const ShapePtr& shape, std::span<const Datum> row) -> Result<bool> {
    if (statement_ < program_->sql.size()) return true;
    if (!returns) {
      // PostgreSQL passes on the value of a last query that is itself of type void.
      if (row.size() == 1 && shape->types[0].oid == oid::kVoid) result = row[0].own();
      return true;
    }
    if (!whole) {
      ASSIGN_OR_RETURN(whole, check_result(shape.get(), wanted));
    }
    Value value = *whole ? Value::of(shape->types[0], row[0]) : Value::row(shape, row);
    if (routine_.returns_outputs() && !value.is_null()) {
      if (*whole) RETURN_IF_ERROR(check_result(value.shape.get(), wanted));
      Value outputs = wanted;
      for (size_t i = 0; i < value.fields.size(); ++i) {
        ASSIGN_OR_RETURN(const Value field,
                         runner_.convert(value.field(i), wanted.shape->types[i]));
        outputs.fields[i] = field.datum();
      }
      value = std::move(outputs);
    }
    ASSIGN_OR_RETURN(value, runner_.convert(std::move(value), wanted.type));
    result = value.datum();
    if (rows != nullptr) RETURN_IF_ERROR(rows->add({&result, 1}));
    return rows != nullptr;
  };
  Outcome last;
  for (Sql& sql : program_->sql) {
    ++statement_;
    if (sql.parsed.is_transaction_control())
      return invalid_argument(fmt::format("{} is not allowed in an SQL function", sql.parsed.tag()),
                              sqlstate::kFeatureNotSupported);
    ASSIGN_OR_RETURN(last, execute({&sql}, take));
  }
  if (returns && !whole) RETURN_IF_ERROR(check_result(last.shape.get(), wanted));
  return result;
}

Result<Datum> SqlFunction::run(RowSet* rows) {
  Result<Datum> result = run_statements(rows);
  if (!result.ok()) return runner_.located(result.status());
  return result;
}

Status SqlFunction::analyze_body(AnalyzeContext& context, BoundBody* bound, bool checks_result) {
  std::optional<RowShape> last;
  for (Sql& sql : program_->sql) {
    last.reset();
    if (!sql.parsed.is_query()) continue;
    Prepared prepared;
    Names names(*this, {&sql}, &prepared);
    names.new_body = bound;
    context.variables = &names;
    context.params.clear();
    const auto query = analyze(sql.parsed, context);
    context.variables = nullptr;
    if (!query.ok()) return query.status();
    if (!(*query)->targets.empty()) last.emplace();
    for (const Target& t : (*query)->targets)
      if (!t.hidden) last->types.push_back(t.expr->type);
  }
  if (program_->result == oid::kVoid || !checks_result) return {};
  return check_result(last ? &*last : nullptr, empty_result()).status();
}

Status validate(Runner& runner, RoutineDescriptor* r, const std::string& schema,
                bool checks_result) {
  AnalyzeContext context = runner.host.analyze_context();
  auto checked = std::make_shared<RoutineDescriptor>(*r);
  // Polymorphic types are known only in a call: any type will do to check the syntax.
  bool polymorphic = false;
  for (RoutineParameter& p : checked->parameters) {
    polymorphic |= is_polymorphic(p.type);
    if (is_polymorphic(p.type)) p.type = oid::kAnyElement;
  }
  if (is_polymorphic(checked->result)) checked->result = oid::kAnyElement;
  std::vector<Oid> types = checked->input_types();
  std::ranges::replace(types, oid::kAnyElement, oid::kText);
  ASSIGN_OR_RETURN(auto program, compile(checked, types, context));
  RETURN_IF_ERROR(report_shadowings(runner.host, *program));
  if (r->language != Language::kSql || polymorphic) return {};

  // The body may call the routine itself.
  const auto* data = dynamic_cast<const CatalogData*>(context.catalog.get());
  const SchemaDescriptor* home = context.catalog->schema(context.database, schema);
  checked->oid = kNewRoutine;
  if (data != nullptr && home != nullptr && r->body.find('(') != std::string::npos) {
    auto with_routine = std::make_shared<CatalogData>(*data);
    for (const RoutinePtr& old : routine_path(context).find(schema, r->name))
      if (old->input_types() == types) checked->oid = old->oid;
    checked->parent = home->oid;
    with_routine->put(ObjectPtr(checked));
    context.catalog = std::move(with_routine);
  }
  const bool standard = r->form != RoutineDescriptor::Form::kQuoted;
  BoundBody bound;
  bound.routine = r->name;
  Status done = SqlFunction(runner, program, {})
                    .analyze_body(context, standard ? &bound : nullptr, checks_result);
  if (!done.ok() && done.fields().position == 0)
    return std::move(done).with_where("SQL function \"" + r->name + "\"");
  if (!done.ok() || !standard) return done;
  for (const auto& [oid, column] : bound.names.dependencies)
    if (oid != checked->oid && std::ranges::count(r->depends_on, oid) == 0)
      r->depends_on.push_back(oid);
  r->bound = std::move(bound);
  return {};
}

}  // namespace quorate::sql::routine
