// Parses the statements that hold no others.
#include <fmt/ranges.h>

#include "sql/routine/parser.h"

namespace quorate::sql::routine {

void Parser::simple_statement(Step* s) {
  using enum Step::Kind;
  const auto begins = [&](std::string_view word, Step::Kind kind, const char* what) {
    s->kind = kind;
    s->what = what;
    return accept(word);
  };
  if (begins("return", kReturn, "RETURN")) return return_statement(s);
  if (begins("raise", kRaise, "RAISE")) return raise(s);
  if (begins("execute", kSql, "EXECUTE")) return execute(s);
  if (begins("get", kDiagnostics, "GET DIAGNOSTICS")) return diagnostics(s);
  if (begins("open", kOpen, "OPEN")) return open(s);
  if (begins("close", kClose, "CLOSE")) return cursor_variable(s);
  s->fetch.move = is("move");
  if (begins("fetch", kFetch, "FETCH") || begins("move", kFetch, "MOVE")) return fetch(s);
  if (begins("assert", kAssert, "ASSERT")) {
    s->sql = expression({";", ","});
    if (accept(",")) s->arguments.push_back(expression({";"}));
  } else if (begins("perform", kPerform, "PERFORM")) {
    const size_t first = at_;
    if (!is(";")) skip_to({";"}, "statement");
    s->sql = make_sql(Sql::Kind::kStatement, "SELECT ", text_from(first), first);
  } else if (begins("call", kCall, "CALL") || begins("do", kCall, "DO")) {
    --at_;
    s->sql = query({";"});
  } else if (begins("commit", kCommit, "COMMIT") || begins("rollback", kRollback, "ROLLBACK")) {
    if (!accept("and")) return;
    s->chain = !accept("no");
    expect("chain");
  } else {
    sql_statement(s);
  }
}

Reference Parser::target() {
  if (!is_name()) fail_near();
  const std::vector<std::string> parts = peek_parts();
  size_t used = 0;
  const Reference r = p_.resolve(scope_, parts, &used);
  if (used == 0) {
    fail(fmt::format("\"{}\" is not a known variable", fmt::join(parts, ".")));
    return {p_.found};
  }
  if (const Declaration& d = p_.variables[r.variable]; d.constant)
    fail("variable \"" + d.name + "\" is declared CONSTANT", sqlstate::kErrorInAssignment);
  at_ += 2 * used - 1;
  return r;
}

void Parser::targets(Step* s) {
  s->targets.push_back(target());
  const Reference& first = s->targets[0];
  if (is(",") && first.field.empty() && is_row_type(p_.variables[first.variable].type.oid))
    fail("record variable cannot be part of multiple-item INTO list");
  while (accept(",")) s->targets.push_back(target());
}

void Parser::assignment(Step* s) {
  s->kind = Step::Kind::kAssign;
  s->what = "assignment";
  const size_t first = at_;
  s->targets.push_back(target());
  const bool part = !is_any({":=", "="});
  std::string prefix = "SELECT ";
  if (part) {
    prefix += fmt::format("({})", text_from(first));
    const size_t path = at_;
    skip_to({":=", "="}, "expression");
    prefix += text_from(path) + ", ";
  }
  const size_t value = ++at_;
  skip_to({";"}, "expression");
  s->sql = make_sql(Sql::Kind::kAssignment, prefix, text_from(value), value);
  s->sql->text = text_from(first);
  s->sql->assigns_part = part;
}

// INTO and its targets are taken out of the text.
void Parser::sql_statement(Step* s) {
  s->kind = Step::Kind::kSql;
  s->what = "SQL statement";
  if (!is_name()) return fail_near();
  const size_t first = at_;
  const bool routine = is("create") && is_any({"function", "procedure"}, is("or", 1) ? 3 : 1);
  size_t into_start = 0, into_end = 0;
  for (int depth = 0; depth > 0 || !is(";");) {
    if (at_end()) return fail_near("unexpected end of function definition");
    depth += is("(") - is(")");
    if (routine) depth += is_any({"begin", "case"}) - is("end");
    if (!is("into")) {
      at_ += is_any({"insert", "merge"}) && is("into", 1) ? 2 : 1;
      continue;
    }
    if (!s->targets.empty()) return fail_near("INTO specified more than once");
    into_start = token(at_++).start - token(first).start;
    s->strict = accept("strict");
    targets(s);
    into_end = token(at_ - 1).end - token(first).start;
  }
  std::string text = text_from(first);
  text.replace(into_start, into_end - into_start, into_end - into_start, ' ');
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  s->sql = make_sql(Sql::Kind::kStatement, "", text, first);
}

void Parser::execute(Step* s) {
  s->dynamic = true;
  s->sql = expression({";", "into", "using"});
  for (;;) {
    if (s->targets.empty() && accept("into")) {
      s->strict = accept("strict");
      targets(s);
    } else if (s->arguments.empty() && accept("using")) {
      do s->arguments.push_back(expression({";", ",", "into"}));
      while (accept(","));
    } else {
      return;
    }
  }
}

void Parser::row_source(Step* s, std::string_view end) {
  s->dynamic = accept("execute");
  s->sql = s->dynamic ? expression({end, "using"}) : query({end});
  if (!accept("using")) return;
  do s->arguments.push_back(expression({end, ","}));
  while (accept(","));
}

void Parser::return_statement(Step* s) {
  const RoutineDescriptor& r = *p_.routine;
  size_t used = 0;
  if (is_any({"next", "query"}) &&
      (r.returns_set || p_.resolve(scope_, peek_parts(), &used).variable == kNone)) {
    const bool next = is("next");
    s->kind = next ? Step::Kind::kReturnNext : Step::Kind::kReturnQuery;
    s->what = next ? "RETURN NEXT" : "RETURN QUERY";
    if (!r.returns_set) {
      --at_;
      return fail(fmt::format("cannot use {} in a non-SETOF function", s->what),
                  sqlstate::kDatatypeMismatch);
    }
    ++at_;
    if (!next) return row_source(s, ";");
  }
  const bool of_set = r.returns_set && s->kind == Step::Kind::kReturn;
  const char* where = of_set                                     ? "function returning set"
                      : r.is_procedure()                         ? "a procedure"
                      : !p_.outputs.empty()                      ? "function with OUT parameters"
                      : r.result == oid::kVoid && !r.returns_set ? "function returning void"
                                                                 : nullptr;
  if (where == nullptr)
    s->sql = expression({";"});
  else if (!is(";"))
    fail(fmt::format("{} cannot have a parameter in {}", s->what, where),
         r.is_procedure() ? sqlstate::kSyntaxError : sqlstate::kDatatypeMismatch,
         of_set ? "Use RETURN NEXT or RETURN QUERY." : "");
}

std::vector<SqlState> Parser::condition(std::string* text) {
  if (accept("sqlstate")) {
    *text = string_value();
    if (const std::optional<SqlState> state = parse_state(*text)) return {*state};
    --at_;
    fail_near("invalid SQLSTATE code");
  }
  *text = name();
  std::vector<SqlState> states = states_named(*text);
  if (states.empty()) fail(not_found("unrecognized exception condition \"" + *text + "\""));
  return states;
}

void Parser::raise(Step* s) {
  if (is_any({"debug", "log", "info", "notice", "warning"}))
    s->severity = upper_keyword(name());
  else if (accept("exception") && is(";"))
    fail_near();
  if (is(";") && s->severity.empty()) return;
  if (peek().kind == Token::Kind::kString) {
    const std::string& format = s->format.emplace(string_value());
    while (accept(",")) s->arguments.push_back(expression({";", ",", "using"}));
    if (!is_any({";", "using"})) fail_near();
    size_t places = 0;
    for (size_t i = 0; i < format.size(); ++i)
      if (format[i] == '%') ++(format[i + 1] == '%' ? i : places);
    if (places != s->arguments.size())
      fail(invalid_argument(fmt::format("too {} parameters specified for RAISE",
                                        places > s->arguments.size() ? "few" : "many"),
                            sqlstate::kSyntaxError));
  } else if (!is("using")) {
    condition(&s->condition);
  }
  if (!accept("using")) return;
  do {
    if (!is_any({"errcode", "message", "detail", "hint", "column", "constraint", "datatype",
                 "table", "schema"}))
      fail_near("unrecognized RAISE statement option");
    const std::string option = name();
    if (!accept("=") && !accept(":=")) fail_near("syntax error, expected \"=\"");
    s->options.emplace_back(option, expression({";", ","}));
  } while (accept(","));
}

void Parser::diagnostics(Step* s) {
  const size_t first = at_ - 1;
  s->stacked = !accept("current") && accept("stacked");
  if (s->stacked) s->what = "GET STACKED DIAGNOSTICS";
  expect("diagnostics");
  do {
    s->targets.push_back(target());
    if (const Declaration& d = p_.variables[s->targets.back().variable];
        s->targets.back().field.empty() && is_row_type(d.type.oid)) {
      --at_;
      fail("\"" + d.name + "\" is not a scalar variable");
    }
    if (!accept(":=")) expect("=");
    const bool of_error =
        is_any({"returned_sqlstate", "message_text", "pg_exception_detail", "pg_exception_hint",
                "pg_exception_context", "column_name", "constraint_name", "pg_datatype_name",
                "table_name", "schema_name"});
    if (!of_error && !is_any({"row_count", "pg_context"}))
      fail_near("unrecognized GET DIAGNOSTICS item");
    s->items.push_back(name());
    if (of_error == s->stacked || s->items.back() == "pg_context") continue;
    at_ = first;
    fail(fmt::format("diagnostics item {} is not allowed in GET {} DIAGNOSTICS",
                     upper_keyword(s->items.back()), s->stacked ? "STACKED" : "CURRENT"));
  } while (accept(","));
}

void Parser::cursor_variable(Step* s) {
  size_t used = 0;
  const Reference r = p_.resolve(scope_, peek_parts(), &used);
  s->variable = used > 0 ? r.variable : target().variable;
  if (!r.field.empty() || is("[", 1))
    fail("cursor variable must be a simple variable", sqlstate::kDatatypeMismatch);
  if (const Declaration& d = p_.variables[s->variable]; d.type.oid != oid::kRefcursor)
    return fail("variable \"" + d.name + "\" must be of type cursor or refcursor",
                sqlstate::kDatatypeMismatch);
  at_ += 2 * used - 1;
}

void Parser::cursor_arguments(Step* s) {
  const Declaration& d = p_.variables[s->variable];
  const size_t count = d.cursor_parameters.size();
  const std::string cursor = "cursor \"" + d.name + "\"";
  if (is("(") != (count > 0))
    return fail(cursor + (count > 0 ? " has arguments" : " has no arguments"));
  accept("(");
  s->arguments.resize(count);
  for (size_t i = 0; i < count; ++i) {
    size_t at = i;
    const bool named = is(":=", 1);
    for (at = named ? 0 : i; named && p_.variables[d.cursor_parameters[at]].name != peek().text;)
      if (++at == count) return fail(cursor + " has no argument named \"" + peek().text + "\"");
    if (s->arguments[at] != nullptr)
      return fail("value for parameter \"" + p_.variables[d.cursor_parameters[at]].name + "\" of " +
                  cursor + " specified more than once");
    if (named) at_ += 2;
    s->arguments[at] = expression({")", ","});
    if (is(")") != (i + 1 == count))
      return fail((is(")") ? "not enough arguments for " : "too many arguments for ") + cursor);
    ++at_;
  }
}

void Parser::open(Step* s) {
  cursor_variable(s);
  if (p_.variables[s->variable].cursor != nullptr) return cursor_arguments(s);
  s->scroll = scroll_option();
  if (!accept("for")) fail_near("syntax error, expected \"FOR\"");
  row_source(s, ";");
}

void Parser::fetch(Step* s) {
  using Direction = FetchStatement::Direction;
  FetchStatement& f = s->fetch;
  const size_t first = at_;
  size_t used = 0;
  bool several = false;
  if (is_any({"first", "last"})) {
    f.direction = Direction::kAbsolute;
    f.count = name() == "first" ? 1 : -1;
  } else if (is_any({"absolute", "relative"})) {
    f.direction = name() == "absolute" ? Direction::kAbsolute : Direction::kRelative;
    s->sql = expression({"from", "in"});
  } else if (accept("prior")) {
    f.direction = Direction::kBackward;
  } else if (!accept("next") && p_.resolve(scope_, peek_parts(), &used).variable == kNone) {
    if (!accept("forward") && accept("backward")) f.direction = Direction::kBackward;
    several = !is_any({"from", "in"});
    if (accept("all"))
      f.count = INT64_MAX;
    else if (several)
      s->sql = expression({"from", "in"});
  }
  if (!accept("from") && !accept("in") && at_ > first) fail_near("expected FROM or IN");
  cursor_variable(s);
  if (f.move) return;
  expect("into");
  targets(s);
  if (!several) return;
  at_ = first - 1;
  fail("FETCH statement cannot return multiple rows", sqlstate::kFeatureNotSupported);
}

}  // namespace quorate::sql::routine
