// PL/pgSQL's RAISE, ASSERT, exception handlers and GET DIAGNOSTICS.
#include "sql/routine/interpreter.h"
#include "values/types/text_io.h"

namespace quorate::sql::routine {
namespace {

bool handles(const Branch& handler, SqlState error) {
  return std::ranges::any_of(handler.states, [&](SqlState s) {
    if (s == sqlstate::kSuccess)
      return error != sqlstate::kQueryCanceled && error != sqlstate::kAssertFailure;
    return s == error ||
           (s.view().ends_with("000") && error.view().starts_with(s.view().substr(0, 2)));
  });
}

std::string error_item(const Status& error, std::string_view item) {
  const Status::Fields& f = error.fields();
  if (item == "returned_sqlstate") return std::string(error.sqlstate().view());
  if (item == "message_text") return error.message();
  if (item == "pg_exception_detail") return f.detail;
  if (item == "pg_exception_hint") return f.hint;
  if (item == "pg_exception_context") return f.where;
  if (item == "column_name") return f.column;
  if (item == "constraint_name") return f.constraint;
  if (item == "pg_datatype_name") return f.type;
  return item == "table_name" ? f.table : f.schema;
}

}  // namespace

Status Interpreter::guarded_block(const Step& s) {
  ++subtransactions_;
  const Status error = host_.subtransaction([&] { return run_steps(s.body); });
  --subtransactions_;
  if (error.ok() || !can_be_caught(error)) return error;
  for (const Branch& handler : s.branches) {
    if (!handles(handler, error.sqlstate())) continue;
    values_[s.variable] = Value::text(error.sqlstate().view());
    values_[s.variable + 1] = Value::text(error.message());
    jump_ = nullptr;
    Status outer = std::exchange(handled_, error);
    const Status done = run_steps(handler.body);
    handled_ = std::move(outer);
    return done;
  }
  return error;
}

Result<std::optional<std::string>> Interpreter::evaluate_text(Sql* expression) {
  ASSIGN_OR_RETURN(const Value value, evaluate(expression));
  if (value.is_null()) return std::optional<std::string>();
  return std::optional(to_text(value.type, value.datum(), host_.eval().io));
}

Result<std::string> Interpreter::raise_message(const Step& s) {
  const std::string& format = *s.format;
  std::string out;
  for (size_t i = 0, next = 0; i < format.size(); ++i) {
    if (format[i] != '%' || format[i + 1] == '%') {
      out += format[i];
      i += format[i] == '%';
      continue;
    }
    ASSIGN_OR_RETURN(const auto text, evaluate_text(s.arguments[next++]));
    out += text.value_or("<NULL>");
    constexpr size_t kMessageBytesMax = 16u << 20;
    if (out.size() > kMessageBytesMax) return resource_exhausted("message of RAISE is too long");
  }
  return out;
}

Status Interpreter::raise(const Step& s) {
  if (!s.format && s.condition.empty() && s.options.empty()) {
    if (!handled_.ok()) return handled_;
    return invalid_argument("RAISE without parameters cannot be used outside an exception handler",
                            sqlstate::kStackedDiagnosticsAccessedWithoutActiveHandler);
  }
  std::map<std::string, std::string> given;
  if (!s.condition.empty()) given["errcode"] = s.condition;
  if (s.format) {
    ASSIGN_OR_RETURN(given["message"], raise_message(s));
  }
  for (const auto& [option, expression] : s.options) {
    ASSIGN_OR_RETURN(const auto text, evaluate_text(expression));
    if (!text)
      return invalid_argument("RAISE statement option cannot be null",
                              sqlstate::kNullValueNotAllowed);
    if (!given.emplace(option, *text).second)
      return invalid_argument("RAISE option already specified: " + upper_keyword(option),
                              sqlstate::kSyntaxError);
  }
  const char* usual = s.severity.empty() ? "P0001" : s.severity == "WARNING" ? "01000" : "00000";
  const std::string& code = given.emplace("errcode", usual).first->second;
  given.emplace("message", code);
  std::optional<SqlState> state = parse_state(code == "00000" ? usual : code);
  if (!state) {
    const std::vector<SqlState> named = states_named(code);
    if (named.empty()) return not_found("unrecognized exception condition \"" + code + "\"");
    state = named[0];
  }
  const Status raised = runner_.located(invalid_argument(given["message"], *state)
                                            .with_detail(given["detail"])
                                            .with_hint(given["hint"])
                                            .with_table(given["schema"], given["table"])
                                            .with_column(given["column"])
                                            .with_type(given["datatype"])
                                            .with_constraint(given["constraint"]));
  return s.severity.empty() ? raised : host_.notice(s.severity, raised);
}

Status Interpreter::check_assertion(const Step& s) {
  if (host_.setting("plpgsql.check_asserts") == "off") return {};
  ASSIGN_OR_RETURN(const bool passed, holds(s.sql));
  if (passed) return {};
  std::optional<std::string> message;
  if (!s.arguments.empty()) {
    ASSIGN_OR_RETURN(message, evaluate_text(s.arguments[0]));
  }
  return invalid_argument(message.value_or("assertion failed"), sqlstate::kAssertFailure);
}

Status Interpreter::diagnostics(const Step& s) {
  if (s.stacked && handled_.ok())
    return invalid_argument("GET STACKED DIAGNOSTICS cannot be used outside an exception handler",
                            sqlstate::kStackedDiagnosticsAccessedWithoutActiveHandler);
  for (size_t i = 0; i < s.items.size(); ++i) {
    const std::string& item = s.items[i];
    RETURN_IF_ERROR(assign(
        s.targets[i],
        item == "row_count"
            ? Value::of({oid::kInt8, -1}, Datum::of_int(static_cast<int64_t>(row_count_)))
            : Value::text(item == "pg_context" ? runner_.context() : error_item(handled_, item))));
  }
  return {};
}

}  // namespace quorate::sql::routine
