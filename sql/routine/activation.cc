#include "sql/routine/activation.h"

#include <algorithm>

#include "sql/catalog/collation.h"
#include "sql/exec/look_ahead.h"
#include "sql/plan/nodes/compute.h"

namespace quorate::sql::routine {
namespace {

using runtime::Fiber;

// A plan reads it for whichever firing of its trigger is the innermost call.
class TransitionTable final : public SystemTable {
 public:
  TransitionTable(const Runner& runner, const TableDescriptor& table, std::string_view name,
                  bool old)
      : runner_(runner), name_(name), shape_(shape_of_table(table)), old_(old) {
    const Collations collations(runner.host.catalog().get(), table);
    for (size_t i = 0; i < shape_->names.size(); ++i)
      columns_.push_back({shape_->names[i], shape_->types[i],
                          collations.of_column(*table.column(std::string_view(shape_->names[i])))});
  }
  std::string_view schema() const override { return {}; }
  std::string_view name() const override { return name_; }
  Oid oid() const override { return 0; }
  std::span<const SystemColumn> columns() const override { return columns_; }
  runtime::Task<Result<TriggerCall::Rows>> rows(SystemTableContext) const override {
    const TriggerCall& call = *runner_.stack.back()->trigger;
    co_return *(old_ ? call.old_rows : call.new_rows);
  }

 private:
  const Runner& runner_;
  const std::string name_;
  const ShapePtr shape_;
  const bool old_;
  std::vector<SystemColumn> columns_;
};

const CompiledExpr* simple_expression(const Plan& plan) {
  const auto* root = plan.root->get_if<ProjectNode>();
  const bool simple = root != nullptr && plan.subplans.empty() && plan.columns.size() == 1 &&
                      root->exprs.size() == 1 && root->children[0]->kind == NodeKind::kResult;
  return simple ? &root->exprs[0] : nullptr;
}

// PostgreSQL inlines such a function before it makes the table, so the name means another there.
Status check_table_is_not_filled(Oid filled, const RoutineDescriptor& r, const Plan& plan) {
  const bool may_be_inlined = r.language == Language::kSql && r.returns_set &&
                              r.volatility != 'v' && !r.strict && !r.security_definer &&
                              r.settings.empty();
  if (filled == 0 || !may_be_inlined || plan.tables == nullptr ||
      !covers(*plan.tables, {filled, TableMode::kAccessShare}))
    return {};
  return unimplemented("an SQL function that returns rows of the table that it fills")
      .with_hint("Qualify the table's name in the function with its schema.");
}

}  // namespace

RowSet::RowSet(Host& host, uint32_t width) : rows_(context_, width) {
  host.fill_exec(&context_, {});
  context_.system.catalog = nullptr;
  batch_.reset(width);
}

Status RowSet::add(std::span<const Datum> row) {
  rows_.add(row);
  return rows_.full() ? Fiber::wait(rows_.relieve()) : Status();
}

Result<bool> RowSet::next(std::vector<Datum>* row) {
  if (position_ == rows_.rows()) return false;
  batch_.reset(batch_.width());
  RETURN_IF_ERROR(Fiber::wait(rows_.give(position_++, &batch_)));
  row->clear();
  for (const Datum& d : batch_.row(0)) row->push_back(d.own());
  return true;
}

const ShapePtr& output_shape(Program& program) {
  if (program.output_row != nullptr) return program.output_row;
  auto shape = std::make_shared<RowShape>();
  for (int variable : program.outputs) {
    const Declaration& d = program.variables[variable];
    shape->types.push_back(d.type);
    shape->names.push_back(d.name.empty() ? fmt::format("column{}", shape->types.size()) : d.name);
  }
  return program.output_row = std::move(shape);
}

// --- names ---

Activation::Names::Names(Activation& owner, Source source, Prepared* prepared)
    : owner_(owner), source_(source), prepared_(prepared) {
  conflict = owner.program_->conflict;
  assigns_part = source.sql->assigns_part;
  if (owner.routine_.form != RoutineDescriptor::Form::kQuoted) standard_body = &owner.routine_;
}

Reference Activation::Names::resolve(std::span<const std::string> name) const {
  size_t used = 0;
  const Reference r = owner_.program_->resolve(source_.sql->scope, name, &used);
  return used == name.size() ? r : Reference();
}

Result<ExprPtr> Activation::Names::find(std::span<const std::string> name) {
  for (size_t i = 0; source_.arguments != nullptr && i < source_.arguments->size(); ++i)
    if (const Value& v = (*source_.arguments)[i]; name[0] == fmt::format("${}", i + 1))
      return make_const(v.type, v.datum());
  const Reference r = resolve(name);
  if (r.variable == kNone) return ExprPtr();
  Type type;
  Datum datum;
  RETURN_IF_ERROR(owner_.read(r, &type, &datum));
  ExprPtr e = make_const(type, prepared_ != nullptr ? Datum::null() : datum);
  ASSIGN_OR_RETURN(e->declared_collation, owner_.collation_of(r));
  return prepared_ != nullptr ? as_input(std::move(e), r) : std::move(e);
}

ExprPtr Activation::Names::as_input(ExprPtr e, const Reference& r) {
  auto& inputs = prepared_->inputs;
  e->kind = ExprKind::kParam;
  e->index =
      static_cast<uint32_t>(std::ranges::find(inputs, std::pair(r, e->type)) - inputs.begin());
  if (e->index == inputs.size()) inputs.emplace_back(r, e->type);
  return e;
}

std::optional<std::vector<std::string>> Activation::Names::fields(
    std::span<const std::string> name) {
  const Reference r = resolve(name);
  if (r.variable == kNone || !r.field.empty()) return std::nullopt;
  const Value& v = owner_.values_[r.variable];
  if (v.shape == nullptr) return std::nullopt;
  if (prepared_ != nullptr && v.type.oid == oid::kRecord) prepared_->records[r.variable] = v.shape;
  return v.shape->names;
}

std::string Activation::Names::cursor(const std::string& name) {
  const Reference r = resolve({&name, 1});
  if (r.variable == kNone) return name;
  const Value& v = owner_.values_[r.variable];
  return v.type.oid == oid::kRefcursor && !v.is_null() ? std::string(v.scalar.as_bytes()) : name;
}

ExprPtr Activation::Names::cursor_key(const std::string& name, const TablePtr& table, size_t column,
                                      Type type) {
  if (prepared_ == nullptr) return nullptr;
  // Only one cursor's key can be parameters.
  std::optional<Prepared::AtCursor>& at = prepared_->at_cursor;
  if (at && (at->name != name || at->table->oid != table->oid)) return nullptr;
  at = {name, table};
  return as_input(make_const(type, Datum::null()), {kNone, std::to_string(column)});
}

const SystemTable* Activation::Names::transition_table(std::string_view name) {
  const TriggerCall* call = owner_.trigger;
  if (call == nullptr || (name != call->trigger->old_table && name != call->trigger->new_table))
    return nullptr;
  auto& tables = prepared_ != nullptr ? prepared_->transition_tables : tables_;
  return tables
      .emplace_back(std::make_unique<TransitionTable>(owner_.runner_, *call->table, name,
                                                      name == call->trigger->old_table))
      .get();
}

Status Activation::Names::add_output(const Expr& argument, const std::string& parameter) {
  if (owner_.routine_.language == Language::kSql)
    return invalid_argument(
        "calling procedures with output arguments is not supported in SQL functions",
        sqlstate::kFeatureNotSupported);
  if (source_.arguments != nullptr || prepared_ == nullptr) return {};
  if (argument.kind != ExprKind::kParam)
    return invalid_argument(
        "procedure parameter " + parameter +
            " is an output parameter but corresponding argument is not writable",
        sqlstate::kSyntaxError);
  const Reference& r = prepared_->outputs.emplace_back(prepared_->inputs[argument.index].first);
  if (const Declaration& d = owner_.program_->variables[r.variable]; d.constant)
    return invalid_argument("variable \"" + d.name + "\" is declared CONSTANT",
                            sqlstate::kErrorInAssignment);
  return {};
}

// --- variables ---

Activation::Activation(Runner& runner, std::shared_ptr<Program> program,
                       std::span<const Datum> args)
    : runner_(runner),
      host_(runner.host),
      program_(std::move(program)),
      routine_(*program_->routine) {
  values_.reserve(program_->variables.size());
  for (size_t i = 0, given = 0; i < program_->variables.size(); ++i) {
    const bool input = given < args.size() && routine_.parameters[i].is_input();
    const Type type = program_->variables[i].type;
    row_variables_.add(*host_.catalog(), type.oid);
    values_.push_back(input ? Value::of(type, args[given++]) : runner_.null_value(type));
  }
  runner_.stack.push_back(this);
}

Result<size_t> Activation::field_position(const Reference& r) const {
  const std::string& name = program_->variables[r.variable].name;
  const RowShape* shape = values_[r.variable].shape.get();
  if (shape == nullptr)
    return failed_precondition("record \"" + name + "\" is not assigned yet")
        .with_detail("The tuple structure of a not-yet-assigned record is indeterminate.");
  const auto at = std::ranges::find(shape->names, r.field);
  if (at != shape->names.end()) return static_cast<size_t>(at - shape->names.begin());
  return invalid_argument("record \"" + name + "\" has no field \"" + r.field + "\"",
                          sqlstate::kUndefinedColumn);
}

Status Activation::read(const Reference& r, Type* type, Datum* datum) const {
  const Value& v = values_[r.variable];
  if (r.field.empty()) {
    RETURN_IF_ERROR(row_variables_.check(r.variable, v));
    *type = v.type;
    *datum = v.datum();
    return {};
  }
  ASSIGN_OR_RETURN(const size_t at, field_position(r));
  *type = v.shape->types[at];
  *datum = v.fields[at];
  return {};
}

Result<Oid> Activation::collation_of(const Reference& r) const {
  const Value& v = values_[r.variable];
  if (v.shape == nullptr) {
    const Oid declared = program_->variables[r.variable].collation;
    return !is_collatable(v.type.oid) ? 0 : declared != 0 ? declared : program_->collation.id();
  }
  const Oid of_row =
      v.type.oid == oid::kRecord
          ? row_collation(v.shape->collations)
          : Collations(host_.catalog().get(), host_.analyze_context().database).of_type(v.type.oid);
  if (r.field.empty() || of_row == 0) return of_row;
  ASSIGN_OR_RETURN(const size_t at, field_position(r));
  const Collation* field = find_collation(of_row)->field(at);
  return field != nullptr ? field->id() : 0;
}

bool Activation::read_inputs(const Prepared& p, Inputs* params) const {
  for (const auto& [variable, shape] : p.records)
    if (const ShapePtr& now = values_[variable].shape; now != shape && (!now || *now != *shape))
      return false;
  params->clear();
  for (const auto& [reference, planned] : p.inputs) {
    if (reference.variable == kNone) {
      params->emplace_back();
      continue;
    }
    const Value& v = values_[reference.variable];
    Type type = v.type;
    if (v.shape == nullptr && reference.field.empty() && row_variables_.empty())
      params->push_back(v.scalar);
    else if (!read(reference, &type, &params->emplace_back()).ok())
      return false;
    if (type != planned) return false;
  }
  return true;
}

bool Activation::read_cursor(Source source, const Prepared& p, Started* out) {
  if (!p.at_cursor) return true;
  const Prepared::AtCursor& at = *p.at_cursor;
  out->cursor = {};
  const auto key =
      host_.current_row(Names(*this, source, nullptr).cursor(at.name), *at.table, &out->cursor);
  if (!key.ok() || !*key) return false;
  for (size_t i = 0, column = 0; i < p.inputs.size(); ++i)
    if (p.inputs[i].first.variable == kNone) out->params[i] = (*key)->at(column++).own();
  const bool checks_row = !out->cursor.keys.empty();
  if (!at.checks_row) at.checks_row = checks_row;
  return at.checks_row == checks_row;
}

// --- statements ---

Status Activation::check_volatile(std::string_view tag) const {
  if (routine_.volatility == 'v') return {};
  return invalid_argument(fmt::format("{} is not allowed in a non-volatile function", tag),
                          sqlstate::kFeatureNotSupported);
}

Status Activation::prepare(Source source, Started* out) {
  Sql& sql = *source.sql;
  auto made = std::make_shared<Prepared>();
  Names names(*this, source, made.get());
  const Result<PlanRef> plan = host_.plan(sql.parsed, &names, &made->cacheable);
  if (!plan.ok()) {
    running_ = &sql;
    return plan.status();
  }
  made->plan = *plan;
  made->generation = runner_.generation();
  made->key = host_.plan_key();
  made->simple = simple_expression(**plan);
  if (const auto input = made->simple != nullptr ? made->simple->plain_parameter() : std::nullopt;
      input && made->inputs[*input].first.field.empty())
    made->whole_variable = made->inputs[*input].first.variable;
  const bool selects = (*plan)->command == Command::kSelect && !sql.parsed.is_call();
  if (selects || !(*plan)->columns.empty()) made->shape = shape_of((*plan)->columns);
  if (made->cacheable && source.arguments == nullptr) ++runner_.plans_made;
  out->prepared = sql.prepared = made;
  read_inputs(*made, &out->params);
  read_cursor(source, *made, out);
  return {};
}

Result<PlanRef> Activation::plan_with_keys(Source source, const Prepared& query) {
  if (query.keyed != nullptr) return query.keyed->plan;
  auto made = std::make_shared<Prepared>();
  made->inputs = query.inputs;
  Names names(*this, source, made.get());
  ASSIGN_OR_RETURN(made->plan, host_.plan_with_keys(source.sql->parsed, &names, query.plan));
  if (made->inputs.size() != query.inputs.size())
    return internal_error("a cursor reads other variables than its query");
  query.keyed = made;
  return made->plan;
}

Result<std::shared_ptr<const Prepared>> Activation::start(Source source,
                                                          std::vector<Datum>* params) {
  Started started{.for_cursor = true};
  RETURN_IF_ERROR(start(source, &started));
  params->assign(started.params.begin(), started.params.end());
  return std::move(started.prepared);
}

Status Activation::start(Source source, Started* out) {
  host_.follow_settings();
  follow_row_types();
  const Sql& sql = *source.sql;
  out->prepared = sql.prepared;
  const Prepared* const p = sql.prepared.get();
  const bool is_valid = p != nullptr && p->cacheable && p->generation == runner_.generation() &&
                        p->key == host_.plan_key() && read_inputs(*p, &out->params) &&
                        read_cursor(source, *p, out);
  // A rehearsal takes neither table locks nor a snapshot.
  if (runner_.rehearses()) {
    if (!is_valid || !p->plan->read_only || sql.parsed.is_call()) return not_rehearsed();
    if (runner_.on_trial && p->simple == nullptr) return not_rehearsed();
    return start_execution(sql, nullptr, out);
  }
  if (!is_valid || !host_.try_use(*p->plan)) RETURN_IF_ERROR(prepare(source, out));
  if (out->prepared->plan->named_tables == nullptr) return start_execution(sql, nullptr, out);
  RETURN_IF_ERROR(runner_.check_may_wait());
  const auto attempt = [&] { return start_on_partitions(source, out); };
  const auto plan_again = [&] {
    running_ = nullptr;
    return prepare(source, out);
  };
  return host_.repeat_for_partitions(attempt, plan_again);
}

Status Activation::start_on_partitions(Source source, Started* out) {
  running_ = source.sql;
  const PlanRef& plan = out->prepared->plan;
  PlanRef chosen;
  if (out->for_cursor) {
    RETURN_IF_ERROR(host_.lock_all_partitions(*plan));
  } else {
    ASSIGN_OR_RETURN(chosen, host_.lock_partitions(plan, out->params));
  }
  return start_execution(*source.sql, chosen, out);
}

Status Activation::start_execution(const Sql& sql, const PlanRef& on_partitions, Started* out) {
  const Prepared& p = *out->prepared;
  if (p.simple != nullptr && !p.simple->has_effects() && !p.plan->calls_routines) {
    if (p.cacheable && p.plan->tables == nullptr && !is_row_type(p.shape->types[0].oid))
      p.pure_in = runner_.circumstances();
    return {};
  }
  running_ = &sql;
  if (!runner_.rehearses()) {
    const std::string_view tag = sql.parsed.tag();
    if (!p.plan->read_only || sql.parsed.is_call())
      RETURN_IF_ERROR(
          check_volatile(tag == "SELECT" && !p.plan->writes_in_with ? "SELECT FOR UPDATE" : tag));
    // Other functions read with the snapshot of the statement that called them.
    if (routine_.volatility == 'v') RETURN_IF_ERROR(host_.begin_statement(*p.plan));
  }
  if (p.simple == nullptr && !out->for_cursor) {
    RETURN_IF_ERROR(runner_.check_may_wait());
    RETURN_IF_ERROR(check_table_is_not_filled(runner_.filled_table, routine_, *p.plan));
    ExecContext* const context = &out->context.emplace();
    if (p.at_cursor && p.cacheable) context->cursor = &out->cursor;
    if (runner_.rehearses()) share_rehearsal(*runner_.rehearsal, context);
    ASSIGN_OR_RETURN(out->execution,
                     on_partitions != nullptr
                         ? host_.start_on_partitions(on_partitions, context, out->params)
                         : host_.start(p.plan, context, out->params));
  }
  running_ = nullptr;
  return {};
}

Status Activation::compute(const CompiledExpr& e, std::span<const Datum> params, Datum* out) {
  Frame frame;
  frame.params = params;
  frame.context = &host_.eval();
  return e.eval(frame, out) ? Status() : std::move(frame.error);
}

Result<Activation::Outcome> Activation::take_rows(const Sql* sql, Started* started,
                                                  const RowHandler& handler) {
  const Prepared& p = *started->prepared;
  if (p.simple != nullptr) {
    Datum value;
    running_ = sql->kind == Sql::Kind::kStatement ? sql : nullptr;
    RETURN_IF_ERROR(compute(*p.simple, started->params, &value));
    running_ = nullptr;
    RETURN_IF_ERROR(handler(p.shape, {&value, 1}));
    return Outcome{p.shape, 1};
  }
  Execution& execution = *started->execution;
  const bool reads = p.plan->command == Command::kSelect || p.plan->command == Command::kValues;
  uint64_t rows = 0;
  bool wanted = true;
  for (RowBatch batch; (wanted || !reads || p.plan->writes_in_with) && !execution.finished();) {
    running_ = sql;
    RETURN_IF_ERROR(Fiber::wait(execution.next(&batch)));
    running_ = nullptr;
    for (size_t i = 0; wanted && p.shape != nullptr && i < batch.rows(); ++i, ++rows) {
      ASSIGN_OR_RETURN(wanted, handler(p.shape, batch.row(i).first(p.shape->types.size())));
    }
  }
  return Outcome{p.shape, reads ? rows : execution.rows_affected()};
}

Result<Activation::Outcome> Activation::run_utility(Source source, const RowHandler& handler) {
  if (runner_.rehearses()) return not_rehearsed();
  running_ = source.sql;
  RETURN_IF_ERROR(check_volatile(source.sql->parsed.tag()));
  Names names(*this, source, nullptr);
  ASSIGN_OR_RETURN(const UtilityResult result, host_.run_utility(source.sql->parsed, &names));
  running_ = nullptr;
  const ShapePtr shape = result.columns.empty() ? nullptr : shape_of(result.columns);
  for (const std::vector<Datum>& row : result.rows) {
    ASSIGN_OR_RETURN(const bool wanted, handler(shape, row));
    if (!wanted) break;
  }
  return Outcome{shape, shape ? result.rows.size() : result.count};
}

Result<Activation::Outcome> Activation::execute(Source source, const RowHandler& handler) {
  if (!source.sql->parsed.is_query()) return run_utility(source, handler);
  Started started;
  RETURN_IF_ERROR(start(source, &started));
  return take_rows(source.sql, &started, handler);
}

Result<bool> Activation::try_evaluate(const Sql& expression, Type type, Datum* out) {
  const Prepared* const p = expression.prepared.get();
  if (p == nullptr || p->pure_in != runner_.circumstances()) return false;
  const Type given = p->shape->types[0];
  if (given.oid != type.oid || (type.typmod >= 0 && type.typmod != given.typmod)) return false;
  follow_row_types();
  Inputs params;
  if (!read_inputs(*p, &params)) return false;
  RETURN_IF_ERROR(compute(*p->simple, params, out));
  if (out->is_view()) *out = out->own();
  return true;
}

Result<Value> Activation::evaluate(Sql* expression) {
  Datum out;
  const Prepared* const p = expression->prepared.get();
  if (p != nullptr && p->whole_variable != kNone) {
    follow_row_types();
    // A row is passed on field by field.
    if (const Value& v = values_[p->whole_variable]; v.shape != nullptr && !v.null_row) {
      RETURN_IF_ERROR(row_variables_.check(p->whole_variable, v));
      return v;
    }
  }
  if (p != nullptr && p->pure_in) {
    const Type type = p->shape->types[0];
    ASSIGN_OR_RETURN(const bool done, try_evaluate(*expression, type, &out));
    if (done) return Value{type, std::move(out)};
  }
  Started started;
  RETURN_IF_ERROR(start({expression}, &started));
  const RowShape& shape = *started.prepared->shape;
  if (shape.types.size() != 1)
    return invalid_argument(
        fmt::format("{} returned {} columns",
                    expression->kind == Sql::Kind::kAssignment ? "assignment source" : "query",
                    shape.types.size()),
        sqlstate::kSyntaxError);
  bool found = false;
  RETURN_IF_ERROR(take_rows(expression, &started,
                            [&](const ShapePtr&, std::span<const Datum> row) -> Result<bool> {
                              if (std::exchange(found, true))
                                return invalid_argument("query returned more than one row",
                                                        sqlstate::kCardinalityViolation);
                              out = row[0].own();
                              return true;
                            }));
  return Value::of_column(shape, 0, std::move(out));
}

}  // namespace quorate::sql::routine
