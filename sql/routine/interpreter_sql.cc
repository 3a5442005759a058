// PL/pgSQL's queries, EXECUTE, cursors and COMMIT.
#include "base/work_meter.h"
#include "sql/routine/interpreter.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"

namespace quorate::sql::routine {
namespace {

bool changes_rows(const Sql& sql) {
  return sql.parsed.is_query() && !sql.parsed.is_call() && sql.parsed.tag() != "SELECT";
}

Status gives_no_rows(const Sql& sql) {
  return invalid_argument(fmt::format("cannot open {} query as cursor", sql.parsed.tag()),
                          sqlstate::kInvalidCursorDefinition);
}

// What the targets get when a query has no row. A row variable's fields become null even if their
// domains forbid that, as in PostgreSQL.
Value no_row_for(const std::vector<Reference>& targets, const Program& program, ShapePtr shape) {
  const bool whole = targets.size() == 1 && targets[0].field.empty();
  const Type type = whole ? program.variables[targets[0].variable].type : Type();
  if (!is_composite(type.oid)) return Value::row(std::move(shape), {});
  Value row = Value::of(type, Datum::null());
  row.null_row = false;
  return row;
}

}  // namespace

Status Interpreter::statements_of(const Step& s) {
  Statements& out = statements_->emplace();
  if (s.dynamic) {
    ASSIGN_OR_RETURN(const auto text, evaluate_text(s.sql));
    if (!text)
      return invalid_argument("query string argument of EXECUTE is null",
                              sqlstate::kNullValueNotAllowed);
    for (Sql* argument : s.arguments) {
      ASSIGN_OR_RETURN(out.arguments.emplace_back(), evaluate(argument));
    }
    ASSIGN_OR_RETURN(const auto list, interruptibly([&] { return parse(*text); }));
    out.parsed.resize(list.size());
    for (size_t i = 0; i < list.size(); ++i) {
      out.parsed[i].text = list.size() == 1 ? *text : std::string(list[i].text());
      out.parsed[i].parsed = list[i];
      out.list.push_back({&out.parsed[i], &out.arguments});
    }
  } else {
    out.list.push_back({s.sql});
  }
  for (const Source& source : out.list) {
    if (source.sql->parsed.is_transaction_control())
      return invalid_argument(s.dynamic ? "EXECUTE of transaction commands is not implemented"
                                        : "unsupported transaction command in PL/pgSQL",
                              sqlstate::kFeatureNotSupported);
    if (source.sql->parsed.tag() == "COPY")
      return invalid_argument("cannot COPY to/from client in PL/pgSQL",
                              sqlstate::kFeatureNotSupported);
  }
  return {};
}

Result<Activation::Source> Interpreter::query_of(const Step& s) {
  RETURN_IF_ERROR(statements_of(s));
  if (statements().list.size() == 1) return statements().list[0];
  return invalid_argument("cannot open multi-query plan as cursor",
                          sqlstate::kInvalidCursorDefinition);
}

Status Interpreter::strict_error(const Step& s, Source source, bool too_many) {
  std::string detail;
  const auto add = [&](const std::string& name, Type type, const Datum& value) {
    detail += fmt::format(
        "{}{} = {}", detail.empty() ? "parameters: " : ", ", name,
        value.is_null() ? "NULL" : quoted_literal(to_text(type, value, host_.eval().io)));
  };
  if (program_->print_strict_params && source.sql->prepared != nullptr) {
    for (size_t i = 0; i < statements().arguments.size(); ++i)
      add(fmt::format("${}", i + 1), statements().arguments[i].type,
          statements().arguments[i].datum());
    for (const auto& [r, type] : source.sql->prepared->inputs)
      if (r.variable != kNone && r.field.empty())
        add(program_->variables[r.variable].name, values_[r.variable].type,
            values_[r.variable].datum());
  }
  if (!too_many)
    return invalid_argument("query returned no rows", sqlstate::kNoDataFound).with_detail(detail);
  return invalid_argument("query returned more than one row", sqlstate::kTooManyRows)
      .with_detail(detail)
      .with_hint(s.dynamic ? "" : "Make sure the query returns a single row, or use LIMIT 1.");
}

Status Interpreter::sql_statement(const Step& s) {
  RETURN_IF_ERROR(statements_of(s));
  const bool into = !s.targets.empty();
  if (into && !too_many_rows_) too_many_rows_ = level_of_check(host_, kTooManyRows);
  const bool counts = into && !s.dynamic && too_many_rows_ != CheckLevel::kOff;
  Outcome outcome;
  std::optional<Value> first;
  for (const Source& source : statements().list) {
    first.reset();
    ASSIGN_OR_RETURN(outcome,
                     execute(source, [&](const ShapePtr& shape, std::span<const Datum> row) {
                       const bool second = first.has_value();
                       if (into && !second) first = Value::row(shape, row);
                       return Result<bool>(!into || s.dynamic || ((s.strict || counts) && !second));
                     }));
  }
  row_count_ = outcome.rows;
  if (!s.dynamic && s.sql->parsed.is_query()) set_found(outcome.rows > 0);
  if (!into) {
    if (outcome.shape == nullptr || s.dynamic || s.kind == Step::Kind::kPerform) return {};
    return invalid_argument("query has no destination for result data", sqlstate::kSyntaxError)
        .with_hint(s.sql->parsed.tag() == "SELECT"
                       ? "If you want to discard the results of a SELECT, use PERFORM instead."
                       : "");
  }
  if (outcome.shape == nullptr)
    return invalid_argument("INTO used with a command that cannot return data",
                            sqlstate::kSyntaxError);
  if (s.strict ? outcome.rows != 1 : outcome.rows > 1 && changes_rows(*s.sql))
    return strict_error(s, statements().list.back(), outcome.rows > 1);
  if (counts && outcome.rows > 1)
    RETURN_IF_ERROR(
        report_finding(host_, *too_many_rows_, strict_error(s, statements().list.back(), true)));
  return assign_row(s.targets,
                    first ? std::move(*first) : no_row_for(s.targets, *program_, outcome.shape));
}

Status Interpreter::call(const Step& s) {
  Value result;
  lets_callee_commit = may_commit_ && subtransactions_ == 0;
  const Result<Outcome> done =
      execute({s.sql}, [&](const ShapePtr& shape, std::span<const Datum> row) {
        result = Value::row(shape, row);
        return Result<bool>(true);
      });
  lets_callee_commit = false;
  RETURN_IF_ERROR(done);
  const std::vector<Reference> targets = s.sql->prepared->outputs;
  for (size_t i = 0; i < std::min(result.fields.size(), targets.size()); ++i)
    RETURN_IF_ERROR(assign(targets[i], result.field(i)));
  return {};
}

Status Interpreter::for_rows(const Step& s) {
  ASSIGN_OR_RETURN(const Source source, query_of(s));
  bool more = true;
  const auto round = [&](const ShapePtr& shape, std::span<const Datum> row) -> Status {
    RETURN_IF_ERROR(assign_row(s.targets, Value::row(shape, row)));
    ASSIGN_OR_RETURN(more, iterate(s));
    return {};
  };
  // A query can't go on after a COMMIT, nor write beside the loop's body: then it is read first.
  std::optional<RowSet> kept;
  const auto take = [&](const ShapePtr& shape, std::span<const Datum> row) -> Result<bool> {
    const Prepared* p = source.sql->prepared.get();
    if (may_commit_ || (p != nullptr && !p->plan->read_only)) {
      if (!kept) kept.emplace(host_, static_cast<uint32_t>(row.size()));
      RETURN_IF_ERROR(kept->add(row));
    } else {
      RETURN_IF_ERROR(host_.nested([&] { return round(shape, row); }));
    }
    return more;
  };
  ASSIGN_OR_RETURN(const Outcome outcome, execute(source, take));
  if (outcome.shape == nullptr) return gives_no_rows(*source.sql);
  for (std::vector<Datum> row; kept && more;) {
    ASSIGN_OR_RETURN(more, kept->next(&row));
    if (more) RETURN_IF_ERROR(round(outcome.shape, row));
  }
  set_found(outcome.rows > 0);
  return outcome.rows > 0 ? Status()
                          : assign_row(s.targets, no_row_for(s.targets, *program_, outcome.shape));
}

Status Interpreter::return_query(const Step& s) {
  ASSIGN_OR_RETURN(const Source source, query_of(s));
  const Type type{program_->result, -1};
  const bool scalar = !is_row_type(type.oid);
  const ShapePtr wanted = scalar ? std::make_shared<const RowShape>(RowShape{{""}, {type}})
                          : routine_.returns_outputs() ? output_shape(*program_)
                                                       : Value::of(type, Datum::null()).shape;
  const auto check = [&](const ShapePtr& shape) {
    running_ = source.sql;
    return wanted ? check_same_shape(*shape, *wanted,
                                     "structure of query does not match function result type")
                  : Status();
  };
  const auto take = [&](const ShapePtr& shape, std::span<const Datum> row) -> Result<bool> {
    RETURN_IF_ERROR(check(shape));
    ASSIGN_OR_RETURN(
        const Datum value,
        scalar ? Result<Datum>(row[0])
               : result_of(Value::row(routine_.returns_outputs() ? wanted : shape, row), true));
    RETURN_IF_ERROR(rows_->add({&value, 1}));
    return true;
  };
  ASSIGN_OR_RETURN(const Outcome outcome, execute(source, take));
  if (outcome.shape == nullptr)
    return invalid_argument(
        fmt::format("{} query does not return tuples", source.sql->parsed.tag()),
        sqlstate::kSyntaxError);
  row_count_ = outcome.rows;
  set_found(outcome.rows > 0);
  return check(outcome.shape);
}

// --- cursors ---

Result<std::string> Interpreter::cursor_name(const Step& s) const {
  if (const Value& v = values_[s.variable]; !v.is_null()) return std::string(v.scalar.as_bytes());
  return invalid_argument(
      "cursor variable \"" + program_->variables[s.variable].name + "\" is null",
      sqlstate::kNullValueNotAllowed);
}

Status Interpreter::open(const Step& s) {
  const Declaration& d = program_->variables[s.variable];
  Datum& variable = values_[s.variable].scalar;
  if (d.constant && variable.is_null())
    return invalid_argument("variable \"" + d.name + "\" is declared CONSTANT",
                            sqlstate::kErrorInAssignment);
  for (size_t i = 0; i < d.cursor_parameters.size(); ++i) {
    ASSIGN_OR_RETURN(Value value, evaluate(s.arguments[i]));
    RETURN_IF_ERROR(assign({d.cursor_parameters[i]}, std::move(value)));
  }
  ASSIGN_OR_RETURN(const Source source,
                   d.cursor != nullptr ? Result<Source>(Source{d.cursor}) : query_of(s));
  std::vector<Datum> params;
  std::shared_ptr<const Prepared> query;  // its plans refer to its transition tables
  PlanRef plan, keyed;
  if (const std::string_view tag = source.sql->parsed.tag(); source.sql->parsed.is_query()) {
    ASSIGN_OR_RETURN(query, start(source, &params));
    if (query->shape == nullptr) return gives_no_rows(*source.sql);
    plan = query->plan;
    ASSIGN_OR_RETURN(keyed, plan_with_keys(source, *query));
  } else if (tag == "EXECUTE" || tag == "EXPLAIN" || tag == "SHOW" || tag == "FETCH") {
    RETURN_IF_ERROR(check_volatile(tag));
  } else {
    return gives_no_rows(*source.sql);
  }
  std::string name(variable.as_bytes());
  Names names(*this, source, nullptr);
  RETURN_IF_ERROR(host_.open_cursor(&name, source.sql->parsed, &names, plan, keyed,
                                    std::move(params), d.scroll && s.scroll));
  variable = Datum::of_bytes(name);
  return {};
}

Status Interpreter::fetch(const Step& s) {
  FetchStatement request = s.fetch;
  ASSIGN_OR_RETURN(request.name, cursor_name(s));
  if (s.sql != nullptr) {
    ASSIGN_OR_RETURN(const Datum count, evaluate_as(s.sql, oid::kInt4));
    if (count.is_null())
      return invalid_argument("relative or absolute cursor position is null",
                              sqlstate::kNullValueNotAllowed);
    request.count = count.as_int();
  }
  ASSIGN_OR_RETURN(const UtilityResult result, host_.fetch(request));
  row_count_ = result.count;
  set_found(result.count > 0);
  const ShapePtr shape = shape_of(result.columns);
  return assign_row(s.targets, result.rows.empty() ? no_row_for(s.targets, *program_, shape)
                                                   : Value::row(shape, result.rows[0]));
}

Status Interpreter::for_cursor(const Step& s) {
  const Datum before = values_[s.variable].scalar;
  RETURN_IF_ERROR(open(s));
  FetchStatement request;
  ASSIGN_OR_RETURN(request.name, cursor_name(s));
  runner_.loop_cursors.push_back(request.name);
  bool found = false;
  const Status done = [&]() -> Status {
    for (bool more = true; more; found = true) {
      ASSIGN_OR_RETURN(const UtilityResult result, host_.fetch(request));
      if (result.rows.empty()) break;
      RETURN_IF_ERROR(assign_row(s.targets, Value::row(shape_of(result.columns), result.rows[0])));
      ASSIGN_OR_RETURN(more, iterate(s));
    }
    return {};
  }();
  runner_.loop_cursors.pop_back();
  set_found(found);
  values_[s.variable].scalar = before;
  const Status closed = host_.close_cursor(request.name);
  return done.ok() ? closed : done;
}

Status Interpreter::end_transaction(const Step& s) {
  const bool commit = s.kind == Step::Kind::kCommit;
  if (may_commit_ && subtransactions_ == 0) return host_.end_transaction(commit, s.chain);
  return invalid_argument(!may_commit_ ? "invalid transaction termination"
                          : commit     ? "cannot commit while a subtransaction is active"
                                       : "cannot roll back while a subtransaction is active",
                          sqlstate::kInvalidTransactionTermination);
}

}  // namespace quorate::sql::routine
