#include "sql/routine/interpreter.h"

#include "base/defect.h"
#include "base/work_meter.h"
#include "sql/exec/look_ahead.h"
#include "sql/parse/passphrase.h"
#include "values/types/array.h"

namespace quorate::sql::routine {

Status check_same_shape(const RowShape& given, const RowShape& wanted, const char* message) {
  std::string detail;
  for (size_t i = 0; detail.empty() && i < std::min(given.types.size(), wanted.types.size()); ++i)
    if (given.types[i].oid != wanted.types[i].oid)
      detail = fmt::format("Returned type {} does not match expected type {} in column {}.",
                           format_type(given.types[i]), format_type(wanted.types[i]), i + 1);
  if (detail.empty() && given.types.size() != wanted.types.size())
    detail =
        fmt::format("Number of returned columns ({}) does not match expected column count ({}).",
                    given.types.size(), wanted.types.size());
  if (detail.empty()) return {};
  return invalid_argument(message, sqlstate::kDatatypeMismatch).with_detail(std::move(detail));
}

std::string Interpreter::where() const {
  static constexpr const char* kKinds[] = {"SQL statement", "SQL expression",
                                           "PL/pgSQL assignment"};
  std::string out;
  if (running_ != nullptr)
    out = fmt::format("{} \"{}\"\n", kKinds[static_cast<int>(running_->kind)],
                      without_passphrase(running_->text));
  out += "PL/pgSQL function " + program_->signature;
  if (phase_.line != 0) out += fmt::format(" line {}", phase_.line);
  if (phase_.what != nullptr)
    out += phase_.what;
  else if (step_ != nullptr)
    out += fmt::format(" line {} at {}", step_->line, step_->what);
  return out;
}

// --- calls ---

Status Interpreter::run_body() {
  set_found(false);
  RETURN_IF_ERROR(run_step(program_->block));
  const bool needs_return =
      rows_ == nullptr && program_->outputs.empty() && program_->result != oid::kVoid;
  if (!needs_return || (jump_ != nullptr && jump_->kind == Step::Kind::kReturn)) return {};
  return runner_.located(invalid_argument(fmt::format("control reached end of {} without RETURN",
                                                      trigger ? "trigger procedure" : "function"),
                                          sqlstate::kFunctionExecutedNoReturnStatement));
}

Value Interpreter::outputs() const {
  if (!routine_.returns_outputs()) return values_[program_->outputs[0]];
  Value row = Value::row(output_shape(*program_), {});
  for (size_t i = 0; i < row.fields.size(); ++i)
    row.fields[i] = values_[program_->outputs[i]].datum();
  return row;
}

Result<Datum> Interpreter::result_of(Value value, bool of_set) {
  const Type type{program_->result, -1};
  if (value.shape != nullptr && !value.null_row && value.type.oid != type.oid) {
    if (const ShapePtr wanted = runner_.null_value(type).shape)
      RETURN_IF_ERROR(
          check_same_shape(*value.shape, *wanted,
                           of_set ? "wrong record type supplied in RETURN NEXT"
                                  : "returned record type does not match expected record type"));
  }
  ASSIGN_OR_RETURN(value, runner_.convert(std::move(value), type));
  return value.datum();
}

Result<Datum> Interpreter::run(RowSet* rows) {
  rows_ = rows;
  const auto& stack = runner_.stack;
  may_commit_ = (routine_.is_procedure() || routine_.oid == 0) && routine_.settings.empty() &&
                !routine_.security_definer &&
                (stack.size() == 1 ? host_.may_end_transaction()
                                   : stack[stack.size() - 2]->lets_callee_commit);
  RETURN_IF_ERROR(run_body());
  if (rows != nullptr || program_->result == oid::kVoid) return Datum::of_bytes("");
  Result<Datum> result =
      result_of(program_->outputs.empty() ? std::move(returned_) : outputs(), false);
  if (result.ok()) return result;
  phase_ = {" while casting return value to function's return type"};
  return runner_.located(result.status());
}

Result<bool> Interpreter::run_trigger(const TriggerCall& call, std::span<Datum> result) {
  trigger = &call;
  const TriggerDescriptor& t = *call.trigger;
  const TableDescriptor& table = *call.table;
  Value* v = &values_[program_->found + 1];
  ShapePtr& shape = program_->trigger_row;
  if (shape == nullptr || !is_shape_of(*shape, table)) shape = shape_of_table(table);
  *v = Value::table_row(table, shape, call.new_row,
                        t.for_each_row && call.event != TriggerEvent::kDelete);
  const Value new_row{v->type, {}, v->shape};
  for (size_t i = 0, field = 0; t.timing == TriggerTiming::kBefore && i < table.columns.size();
       ++i) {
    if (table.columns[i].dropped) continue;
    if (!table.columns[i].generated_sql.empty()) v->fields[field] = Datum::null();
    ++field;
  }
  *++v = Value::table_row(table, shape, call.old_row,
                          t.for_each_row && call.event != TriggerEvent::kInsert);
  const auto text = [](BytesView value) { return Datum::of_bytes(value); };
  std::vector<Datum> arguments;
  for (const std::string& a : t.arguments) arguments.push_back(text(a));
  const SchemaDescriptor* schema = host_.catalog()->schema(table.schema);
  for (const Datum& d :
       {text(t.name), text(keyword_of(t.timing)), text(t.for_each_row ? "ROW" : "STATEMENT"),
        text(keyword_of(call.event)), Datum::of_int(table.oid), text(table.name), text(table.name),
        schema ? text(schema->name) : Datum::null(), Datum::of_int(std::ssize(arguments)),
        arguments.empty() ? Datum::null() : Array::of(oid::kText, arguments, 0).to_datum()})
    (++v)->scalar = d;

  RETURN_IF_ERROR(run_body());
  if (returned_.is_null() || !t.for_each_row) return false;
  phase_ = {" during function exit"};
  RETURN_IF_ERROR(runner_.located(check_same_shape(
      *returned_.shape, *new_row.shape,
      "returned row structure does not match the structure of the triggering table")));
  if (result.empty()) return true;
  ASSIGN_OR_RETURN(Value row, runner_.convert(std::move(returned_), new_row.type));
  RETURN_IF_ERROR(check_same_shape(*row.shape, *new_row.shape, "the triggering table has changed"));
  for (size_t i = 0, field = 0; i < table.columns.size(); ++i)
    if (!table.columns[i].dropped) result[i] = std::move(row.fields[field++]);
  return true;
}

Status Interpreter::return_value(const Step& s) {
  Value value;
  if (s.sql != nullptr) {
    ASSIGN_OR_RETURN(value, evaluate(s.sql));
    if ((trigger != nullptr || is_row_type(program_->result)) && value.shape == nullptr &&
        !value.is_null())
      return invalid_argument(
          "cannot return non-composite value from function returning composite type",
          sqlstate::kDatatypeMismatch);
  }
  if (s.kind == Step::Kind::kReturn) {
    returned_ = std::move(value);
    jump_ = &s;
    return {};
  }
  ASSIGN_OR_RETURN(const Datum row,
                   result_of(s.sql != nullptr ? std::move(value) : outputs(), true));
  return rows_->add({&row, 1});
}

// --- statements ---

Status Interpreter::run_steps(const Steps& steps) {
  for (size_t i = 0; i < steps.size() && jump_ == nullptr; ++i) {
    RETURN_IF_ERROR(run_step(steps[i]));
    follow_row_types();
  }
  return {};
}

Status Interpreter::run_step(const Step& s) {
  count_work(kCallWork);
  const Step* outer = std::exchange(step_, &s);
  Status done = runner_.tick();
  std::optional<Statements> made;  // an error's context may quote them
  auto* const outer_statements = std::exchange(statements_, &made);
  try {
    if (done.ok()) done = dispatch(s);
  } catch (const Refusal& refusal) {
    done = refusal.status();
  }
  if (!done.ok()) done = runner_.located(std::move(done));
  statements_ = outer_statements;
  running_ = nullptr;
  phase_ = {};
  step_ = outer;
  return done;
}

// Queries are judged by their plans. Cursors belong to the session.
static bool can_be_rehearsed(const Step& s) {
  using enum Step::Kind;
  constexpr Step::Kind kWithEffects[] = {kCall,      kOpen,   kFetch,   kClose,
                                         kForCursor, kCommit, kRollback};
  return !s.dynamic && std::ranges::count(kWithEffects, s.kind) == 0;
}

Status Interpreter::dispatch(const Step& s) {
  using enum Step::Kind;
  if (runner_.rehearses() && !can_be_rehearsed(s)) return not_rehearsed();
  switch (s.kind) {
    case kBlock:
      return block(s);
    case kAssign:
      return assign(s.targets[0], s.sql);
    case kIf:
    case kCase:
      return branch(s);
    case kLoop:
      return loop(s);
    case kForInteger:
      return for_integer(s);
    case kForRows:
      return for_rows(s);
    case kForCursor:
      return for_cursor(s);
    case kForEach:
      return for_each(s);
    case kExit:
    case kContinue: {
      ASSIGN_OR_RETURN(const bool jumps, holds(s.sql));
      if (jumps) jump_ = &s;
      return {};
    }
    case kReturn:
    case kReturnNext:
      return return_value(s);
    case kReturnQuery:
      return return_query(s);
    case kRaise:
      return raise(s);
    case kAssert:
      return check_assertion(s);
    case kSql:
    case kPerform:
      return sql_statement(s);
    case kCall:
      return call(s);
    case kDiagnostics:
      return diagnostics(s);
    case kOpen:
      return open(s);
    case kFetch:
      return fetch(s);
    case kClose: {
      ASSIGN_OR_RETURN(const std::string name, cursor_name(s));
      return host_.close_cursor(name);
    }
    case kCommit:
    case kRollback:
      return end_transaction(s);
    case kNull:
      break;
  }
  return {};
}

Status Interpreter::initialize(int variable) {
  row_variables_.forget(variable);
  const Declaration& d = program_->variables[variable];
  if (d.initial == nullptr && base_type(d.type.oid) == d.type.oid) {
    values_[variable] = d.cursor != nullptr ? Value{d.type, Datum::of_bytes(d.name).own()}
                                            : runner_.null_value(d.type);
    return {};
  }
  phase_ = {" during statement block local variable initialization", d.line};
  Value value{Type{oid::kText, -1}};
  if (d.initial != nullptr) {
    ASSIGN_OR_RETURN(value, evaluate(d.initial));
  }
  return assign({variable}, std::move(value));
}

Status Interpreter::block(const Step& s) {
  for (int variable : s.declared) RETURN_IF_ERROR(initialize(variable));
  phase_ = {};
  // No handler may take the end of a rehearsal for an error.
  const bool guards = !s.branches.empty() && !runner_.rehearses();
  RETURN_IF_ERROR(guards ? guarded_block(s) : run_steps(s.body));
  if (jump_ != nullptr && !s.label.empty() && jump_->label == s.label) jump_ = nullptr;
  return {};
}

Status Interpreter::assign(const Reference& target, Value value) {
  follow_row_types();
  if (target.field.empty()) row_variables_.forget(target.variable);
  Value& v = values_[target.variable];
  if (!target.field.empty()) {
    ASSIGN_OR_RETURN(const size_t at, field_position(target));
    ASSIGN_OR_RETURN(value, runner_.convert(std::move(value), v.shape->types[at]));
    const Oid base = base_type(v.type.oid);
    // A domain over a row type checks the whole row again.
    Value copy = base != v.type.oid ? v : Value();
    Value& row = base != v.type.oid ? copy : v;
    row.fields[at] = value.datum();
    row.null_row = false;
    if (&row == &v) return {};
    copy.type.oid = base;
    value = std::move(copy);
  }
  const Declaration& d = program_->variables[target.variable];
  ASSIGN_OR_RETURN(value, runner_.convert(std::move(value), d.type));
  if (d.not_null && value.is_null())
    return invalid_argument(
        "null value cannot be assigned to variable \"" + d.name + "\" declared NOT NULL",
        sqlstate::kNullValueNotAllowed);
  v = std::move(value);
  return {};
}

Status Interpreter::assign(const Reference& target, Sql* expression) {
  const Declaration& d = program_->variables[target.variable];
  if (target.field.empty() && !d.not_null) {
    Datum scalar;
    ASSIGN_OR_RETURN(const bool done, try_evaluate(*expression, d.type, &scalar));
    if (done) {
      values_[target.variable].scalar = std::move(scalar);
      return {};
    }
  }
  ASSIGN_OR_RETURN(Value value, evaluate(expression));
  return assign(target, std::move(value));
}

Status Interpreter::assign_row(const std::vector<Reference>& targets, Value row) {
  if (targets.size() == 1 && targets[0].field.empty() &&
      is_row_type(program_->variables[targets[0].variable].type.oid))
    return assign(targets[0], std::move(row));
  if (row.shape != nullptr && row.fields.size() != targets.size())
    RETURN_IF_ERROR(report_unequal_assignment(host_));
  for (size_t i = 0; i < targets.size(); ++i)
    RETURN_IF_ERROR(
        assign(targets[i], i < row.fields.size() ? row.field(i) : Value{Type{oid::kText, -1}}));
  return {};
}

Result<Datum> Interpreter::evaluate_as(Sql* expression, Oid type) {
  Datum scalar;
  ASSIGN_OR_RETURN(const bool done, try_evaluate(*expression, Type{type, -1}, &scalar));
  if (done) return scalar;
  ASSIGN_OR_RETURN(Value value, evaluate(expression));
  ASSIGN_OR_RETURN(value, runner_.convert(std::move(value), Type{type, -1}));
  return std::move(value.scalar);
}

Result<bool> Interpreter::holds(Sql* condition) {
  if (condition == nullptr) return true;
  ASSIGN_OR_RETURN(const Datum value, evaluate_as(condition, oid::kBool));
  return !value.is_null() && value.as_bool();
}

Status Interpreter::branch(const Step& s) {
  if (s.sql != nullptr) {
    ASSIGN_OR_RETURN(values_[s.variable], evaluate(s.sql));
  }
  for (const Branch& b : s.branches) {
    ASSIGN_OR_RETURN(const bool taken, holds(b.condition));
    if (taken) return run_steps(b.body);
  }
  if (s.kind == Step::Kind::kIf) return {};
  return invalid_argument("case not found", sqlstate::kCaseNotFound)
      .with_hint("CASE statement is missing ELSE part.");
}

// --- loops ---

Result<bool> Interpreter::iterate(const Step& loop) {
  RETURN_IF_ERROR(runner_.tick());
  RETURN_IF_ERROR(run_steps(loop.body));
  if (jump_ == nullptr) return true;
  if (jump_->kind == Step::Kind::kReturn || (!jump_->label.empty() && jump_->label != loop.label))
    return false;
  return std::exchange(jump_, nullptr)->kind == Step::Kind::kContinue;
}

Status Interpreter::loop(const Step& s) {
  for (bool more = true; more;) {
    ASSIGN_OR_RETURN(more, holds(s.sql));
    if (!more) break;
    ASSIGN_OR_RETURN(more, iterate(s));
  }
  return {};
}

Status Interpreter::for_integer(const Step& s) {
  static constexpr const char* kParts[] = {"lower bound", "upper bound", "BY value"};
  int64_t parts[] = {0, 0, 1};
  for (size_t i = 0; i < s.arguments.size(); ++i) {
    ASSIGN_OR_RETURN(const Datum value, evaluate_as(s.arguments[i], oid::kInt4));
    if (value.is_null())
      return invalid_argument(fmt::format("{} of FOR loop cannot be null", kParts[i]),
                              sqlstate::kNullValueNotAllowed);
    parts[i] = value.as_int();
  }
  const auto [first, last, step] = parts;
  if (step <= 0) return invalid_argument("BY value of FOR loop must be greater than zero");
  bool more = true, found = false;
  for (int64_t i = first; more && (s.reverse ? i >= last : i <= last);
       i += s.reverse ? -step : step) {
    found = true;
    values_[s.targets[0].variable].scalar = Datum::of_int(i);
    ASSIGN_OR_RETURN(more, iterate(s));
  }
  set_found(found);
  return {};
}

Status Interpreter::for_each(const Step& s) {
  ASSIGN_OR_RETURN(const Value value, evaluate(s.sql));
  if (value.is_null())
    return invalid_argument("FOREACH expression must not be null", sqlstate::kNullValueNotAllowed);
  const Oid type = base_type(value.type.oid), element = element_type(type);
  if (element == 0)
    return invalid_argument("FOREACH expression must yield an array, not type " + format_type(type),
                            sqlstate::kDatatypeMismatch);
  const Array array = Array::open(value.scalar);
  if (s.slice > std::ssize(array.dimensions))
    return invalid_argument(fmt::format("slice dimension ({}) is out of the valid range 0..{}",
                                        s.slice, array.dimensions.size()),
                            sqlstate::kArraySubscriptError);
  const bool takes_arrays = s.targets.size() == 1 &&
                            element_type(program_->variables[s.targets[0].variable].type.oid) != 0;
  if (takes_arrays != (s.slice > 0))
    return invalid_argument(takes_arrays
                                ? "FOREACH loop variable must not be of an array type"
                                : "FOREACH ... SLICE loop variable must be of an array type",
                            sqlstate::kDatatypeMismatch);
  Array slice{array.element, {array.dimensions.end() - s.slice, array.dimensions.end()}, {}};
  ptrdiff_t size = 1;
  for (const ArrayDimension& d : slice.dimensions) size *= d.length;
  bool more = true;
  for (auto at = array.values.begin(); more && at != array.values.end(); at += size) {
    slice.values.assign(at, at + size);
    Value item =
        s.slice > 0 ? Value::of({type, -1}, slice.to_datum()) : Value::of({element, -1}, *at);
    if (s.targets.size() > 1 && item.shape == nullptr && !item.is_null())
      return invalid_argument("cannot assign non-composite value to a row variable",
                              sqlstate::kDatatypeMismatch);
    RETURN_IF_ERROR(s.targets.size() > 1 ? assign_row(s.targets, std::move(item))
                                         : assign(s.targets[0], std::move(item)));
    ASSIGN_OR_RETURN(more, iterate(s));
  }
  set_found(!array.values.empty());
  return {};
}

}  // namespace quorate::sql::routine
