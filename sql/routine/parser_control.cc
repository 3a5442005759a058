// Parses blocks, branches and loops.
#include "sql/routine/parser.h"

namespace quorate::sql::routine {

Steps Parser::statements() {
  constexpr size_t kDepthMax = 200;
  if (++depth_ > kDepthMax) fail("stack depth limit exceeded", sqlstate::kStatementTooComplex);
  Steps out;
  while (!at_end() && !is_any({"end", "else", "when"}) &&
         (!is_any({"elsif", "elseif", "exception"}) || is(":=", 1)))
    statement(&out.emplace_back());
  --depth_;
  return out;
}

void Parser::statement(Step* s) {
  s->label = label();
  s->line = peek().line;
  if (is_any({"declare", "begin"}))
    block(s);
  else if (is_any({"loop", "while", "for", "foreach"}))
    loop(s);
  else if (!s->label.empty())
    fail_near();
  else if (is_name() && is_any({":=", "=", "["}, 2 * peek_parts().size() - 1))
    assignment(s);
  else if (accept("if"))
    if_statement(s);
  else if (accept("case"))
    case_statement(s);
  else if (is_any({"exit", "continue"}))
    exit_statement(s);
  else if (!accept("null"))
    simple_statement(s);
  expect(";");
}

std::string Parser::label() {
  if (!accept("<<")) return {};
  std::string out = name();
  expect(">>");
  return out;
}

void Parser::end_label(const std::string& label) {
  if (!is_name()) return;
  if (label.empty()) fail("end label \"" + peek().text + "\" specified for unlabeled block");
  if (label != peek().text)
    fail("end label \"" + peek().text + "\" differs from block's label \"" + label + "\"");
  ++at_;
}

void Parser::block(Step* s) {
  s->kind = Step::Kind::kBlock;
  s->what = "statement block";
  const int outer = scope_;
  p_.add_name(&scope_, s->label, kNone);
  enclosing_.push_back(s);
  if (is("declare")) {
    while (!at_end() && !is("begin"))
      if (!accept("declare")) declaration(s);
  }
  s->line = peek().line;
  expect("begin");
  s->body = statements();
  if (accept("exception")) handlers(s);
  expect("end");
  end_label(s->label);
  enclosing_.pop_back();
  scope_ = outer;
}

void Parser::handlers(Step* s) {
  s->variable = static_cast<int>(p_.variables.size());
  for (const char* variable : {"sqlstate", "sqlerrm"}) {
    p_.add_variable(&scope_, variable, Type{oid::kText, -1});
    p_.variables.back().constant = true;
  }
  do {
    expect("when");
    Branch& handler = s->branches.emplace_back();
    do {
      std::string text;
      for (SqlState state : accept("others") ? std::vector<SqlState>(1) : condition(&text))
        handler.states.push_back(state);
    } while (accept("or"));
    expect("then");
    handler.body = statements();
  } while (is("when"));
}

void Parser::if_statement(Step* s) {
  s->kind = Step::Kind::kIf;
  s->what = "IF";
  do {
    Sql* test = expression({"then"});
    expect("then");
    s->branches.push_back({test, {}, statements()});
  } while (accept("elsif") || accept("elseif"));
  if (accept("else")) s->branches.push_back({nullptr, {}, statements()});
  expect("end");
  expect("if");
}

void Parser::case_statement(Step* s) {
  s->kind = Step::Kind::kCase;
  s->what = "CASE";
  const std::string value = fmt::format("__Case__Variable_{}__", p_.variables.size());
  if (!is("when")) {
    s->sql = expression({"when"});
    s->variable = p_.add_variable(&scope_, value, Type{oid::kInt4, -1});
  }
  while (accept("when")) {
    const size_t first = at_;
    Sql* test = expression({"then"});
    if (s->sql != nullptr)
      test = make_sql(Sql::Kind::kExpression, "SELECT ",
                      fmt::format("\"{}\" IN ({})", value, test->text), first);
    expect("then");
    s->branches.push_back({test, {}, statements()});
  }
  if (accept("else")) s->branches.push_back({nullptr, {}, statements()});
  expect("end");
  expect("case");
}

void Parser::loop(Step* s) {
  const int outer = scope_;
  p_.add_name(&scope_, s->label, kNone);
  s->kind = Step::Kind::kLoop;
  s->what = is("while") ? "WHILE" : "LOOP";
  if (accept("while"))
    s->sql = expression({"loop"});
  else if (accept("for"))
    for_control(s);
  else if (accept("foreach"))
    foreach_control(s);
  expect("loop");
  enclosing_.push_back(s);
  s->body = statements();
  enclosing_.pop_back();
  expect("end");
  expect("loop");
  end_label(s->label);
  scope_ = outer;
}

// What follows IN tells whether the loop declares its variable or assigns to existing ones.
void Parser::for_control(Step* s) {
  const size_t first = at_;
  const std::string variable = name();
  while (accept(",") || accept(".")) name();
  const bool single = at_ == first + 1;
  expect("in");
  const size_t source = at_;
  size_t used = 0;
  const Reference r = p_.resolve(scope_, peek_parts(), &used);
  const bool cursor = used > 0 && p_.variables[r.variable].type.oid == oid::kRefcursor;
  skip_to({"loop", ".."}, "expression");
  const bool integer = is("..");
  at_ = first;
  if (!cursor && !integer) {
    if (single && p_.resolve(scope_, peek_parts(), &used).variable == kNone)
      fail("loop variable of loop over rows must be a record variable or list of scalar variables");
    targets(s);
    expect("in");
    if (is("reverse")) fail("cannot specify REVERSE in query FOR loop");
    row_source(s, "loop");
    s->kind = Step::Kind::kForRows;
    s->what = s->dynamic ? "FOR over EXECUTE statement" : "FOR over SELECT rows";
    return;
  }
  if (!single)
    fail(fmt::format("{} FOR loop must have only one target variable",
                     cursor ? "cursor" : "integer"));
  at_ = source;
  if (cursor) {
    s->kind = Step::Kind::kForCursor;
    s->what = "FOR over cursor";
    if (p_.variables[r.variable].cursor == nullptr)
      fail("cursor FOR loop must use a bound cursor variable");
    cursor_variable(s);
    cursor_arguments(s);
  } else {
    s->kind = Step::Kind::kForInteger;
    s->what = "FOR with integer loop variable";
    s->reverse = accept("reverse");
    s->arguments.push_back(expression({".."}));
    expect("..");
    s->arguments.push_back(expression({"loop", "by"}));
    if (accept("by")) s->arguments.push_back(expression({"loop"}));
  }
  s->targets.push_back(
      {p_.add_variable(&scope_, variable, Type{cursor ? oid::kRecord : oid::kInt4, -1})});
}

void Parser::foreach_control(Step* s) {
  s->kind = Step::Kind::kForEach;
  s->what = "FOREACH over array";
  targets(s);
  if (accept("slice")) {
    const std::string& digits = peek().text;
    if (digits.empty() || digits.size() > 9 ||
        digits.find_first_not_of("0123456789") != digits.npos)
      return fail_near();
    s->slice = std::stoi(digits);
    ++at_;
  }
  expect("in");
  expect("array");
  s->sql = expression({"loop"});
}

void Parser::exit_statement(Step* s) {
  const bool exit = is("exit");
  s->kind = exit ? Step::Kind::kExit : Step::Kind::kContinue;
  s->what = exit ? "EXIT" : "CONTINUE";
  if (is_name(1)) s->label = token(++at_).text;
  const Step* left = nullptr;
  for (const Step* e : enclosing_)
    if (s->label.empty() ? e->kind != Step::Kind::kBlock : e->label == s->label) left = e;
  if (left == nullptr && s->label.empty())
    fail(exit ? "EXIT cannot be used outside a loop, unless it has a label"
              : "CONTINUE cannot be used outside a loop");
  else if (left == nullptr && s->label != p_.routine->name)
    fail("there is no label \"" + s->label +
         "\" attached to any block or loop enclosing this statement");
  else if (!exit && (left == nullptr || left->kind == Step::Kind::kBlock))
    fail("block label \"" + s->label + "\" cannot be used in CONTINUE");
  ++at_;
  if (accept("when")) s->sql = expression({";"});
}

}  // namespace quorate::sql::routine
