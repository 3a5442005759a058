#include "sql/routine/parser.h"

#include <algorithm>

#include "base/work_meter.h"
#include "sql/parse/tokens.h"

namespace quorate::sql::routine {
namespace {

// Names are looked up in a list, which these keep short enough.
constexpr size_t kBodyBytesMax = 4u << 20, kVariablesMax = 10'000;
constexpr size_t kIdentifierBytesMax = 63;
constexpr size_t kParseWork = 64 * kCallWork;  // of a short statement

std::string identifier(std::string_view text) {
  const bool quoted = text[0] == '"';
  std::string out;
  for (size_t i = quoted; i + quoted < text.size(); i += text[i] == '"' ? 2 : 1)
    out += !quoted && text[i] >= 'A' && text[i] <= 'Z' ? static_cast<char>(text[i] + 32) : text[i];
  size_t size = std::min(out.size(), kIdentifierBytesMax);
  while ((out[size] & 0xc0) == 0x80) --size;
  return out.substr(0, size);
}

}  // namespace

Status Parser::run() {
  RETURN_IF_ERROR(scan());
  options();
  p_.block.label = label();
  block(&p_.block);
  accept(";");
  if (!at_end()) fail_near();
  return error_;
}

Status Parser::scan() {
  if (source_.size() > kBodyBytesMax) return resource_exhausted("function body is too long");
  Status error;
  size_t counted = 0;
  int line = 1;
  for (const ScannedToken& t : scan_tokens(source_, &error)) {
    count_work(kCallWork);
    const std::string_view text = std::string_view(source_).substr(t.start, t.end - t.start);
    if (text.empty()) continue;
    for (; counted < t.start; ++counted) line += source_[counted] == '\n';
    const auto first = static_cast<unsigned char>(text[0]);
    const bool unicode_name = (first | 0x20) == 'u' && text.substr(1).starts_with("&\"");
    using enum Token::Kind;
    const Token::Kind kind = unicode_name   ? kOther
                             : first == '"' ? kQuotedWord
                             : text.back() == '\'' || (first == '$' && text.back() == '$') ? kString
                             : std::isalpha(first) || first == '_' || first == '$' || first >= 0x80
                                 ? kWord
                                 : kOther;
    tokens_.push_back({kind,
                       kind == kWord || kind == kQuotedWord ? identifier(text) : std::string(text),
                       t.start, t.end, line});
  }
  tokens_.push_back({Token::Kind::kEnd, "", source_.size(), source_.size(), line});
  return error;
}

bool Parser::is(std::string_view word, size_t ahead) const {
  return peek(ahead).kind != Token::Kind::kQuotedWord && peek(ahead).text == word;
}

bool Parser::is_any(Words words, size_t ahead) const {
  return std::ranges::any_of(words, [&](std::string_view w) { return is(w, ahead); });
}

bool Parser::is_name(size_t ahead) const {
  return peek(ahead).kind <= Token::Kind::kQuotedWord &&
         !is_any({"all",  "begin",   "by",     "case", "declare", "else",  "end",  "execute",
                  "for",  "foreach", "from",   "if",   "in",      "into",  "loop", "not",
                  "null", "or",      "strict", "then", "to",      "using", "when", "while"},
                 ahead);
}

bool Parser::accept(std::string_view word) {
  if (!is(word)) return false;
  ++at_;
  return true;
}

void Parser::expect(std::string_view word) {
  if (!accept(word)) fail_near();
}

std::string Parser::name() {
  if (!is_name()) fail_near();
  return token(at_++).text;
}

std::string Parser::string_value() {
  const auto value =
      peek().kind == Token::Kind::kString ? string_literal(peek().text) : std::nullopt;
  if (!value) fail_near();
  ++at_;
  return value.value_or("");
}

std::vector<std::string> Parser::peek_parts() const {
  std::vector<std::string> parts{peek().text};
  for (size_t i = 1; is(".", i) && peek(i + 1).kind <= Token::Kind::kQuotedWord; i += 2)
    parts.push_back(peek(i + 1).text);
  return parts;
}

void Parser::fail(Status error) {
  if (!error_.ok()) return;
  if (error.fields().position == 0)
    error = Status(error).with_where(fmt::format(
        "compilation of PL/pgSQL function \"{}\" near line {}", p_.routine->name, peek().line));
  error_ = std::move(error);
}

void Parser::fail(std::string message, SqlState state, std::string hint) {
  fail(invalid_argument(std::move(message), state)
           .with_hint(std::move(hint))
           .with_position(error_position(source_, static_cast<int32_t>(peek().start))));
}

void Parser::fail_near(std::string_view message) {
  if (at_end()) return fail(fmt::format("{} at end of input", message));
  fail(fmt::format("{} at or near \"{}\"", message,
                   source_.substr(peek().start, peek().end - peek().start)));
}

std::string Parser::text_from(size_t first) const {
  if (at_ <= first) return {};
  return source_.substr(token(first).start, token(at_ - 1).end - token(first).start);
}

void Parser::skip_to(Words ends, const char* what) {
  const size_t first = at_;
  for (int depth = 0; depth > 0 || !is_any(ends) || token(at_ - 1).text == "."; ++at_) {
    depth += is_any({"(", "["}) - is_any({")", "]"});
    if (depth >= 0 && !at_end() && !is(";")) continue;
    if (depth != 0) return fail_near("mismatched parentheses");
    return fail(fmt::format("missing \"{}\" at end of SQL {}", upper_keyword(*ends.begin()), what));
  }
  if (at_ == first)
    fail_near(what == std::string_view("expression") ? "missing expression"
                                                     : "missing SQL statement");
}

Sql* Parser::make_sql(Sql::Kind kind, const std::string& prefix, const std::string& text,
                      size_t first) {
  Sql& s = p_.sql.emplace_back();
  if (!error_.ok()) return &s;
  count_work(kParseWork);
  s.kind = kind;
  s.text = kind == Sql::Kind::kStatement ? prefix + text : text;
  s.scope = scope_;
  const auto list = parse(prefix + text);
  if (!list.ok()) {
    const int32_t inside = list.status().fields().position -
                           error_position(prefix, static_cast<int32_t>(prefix.size()));
    fail(Status(list.status())
             .with_position(error_position(source_, static_cast<int32_t>(token(first).start)) +
                            std::max(inside, 0)));
  } else if (list->size() != 1 || (!prefix.empty() && !list->front().is_query())) {
    fail_near();
  } else {
    s.parsed = list->front();
  }
  return &s;
}

Sql* Parser::expression(Words ends) {
  const size_t first = at_;
  skip_to(ends, "expression");
  return make_sql(Sql::Kind::kExpression, "SELECT ", text_from(first), first);
}

Sql* Parser::query(Words ends) {
  const size_t first = at_;
  skip_to(ends, "statement");
  return make_sql(Sql::Kind::kStatement, "", text_from(first), first);
}

void Parser::options() {
  const auto setting = [this](const char* name) {
    const auto shown = context_.setting_value(name, {});
    return shown.ok() ? shown->second : std::string();
  };
  const std::string conflict = setting("plpgsql.variable_conflict"),
                    print = setting("plpgsql.print_strict_params");
  if (conflict == "use_variable") p_.conflict = Variables::Conflict::kVariable;
  if (conflict == "use_column") p_.conflict = Variables::Conflict::kColumn;
  p_.print_strict_params = print == "on";
  while (accept("#")) {
    if (accept("print_strict_params")) {
      p_.print_strict_params = accept("on");
      if (!p_.print_strict_params) expect("off");
      continue;
    }
    expect("variable_conflict");
    p_.conflict = Variables::Conflict::kError;
    if (accept("use_variable"))
      p_.conflict = Variables::Conflict::kVariable;
    else if (accept("use_column"))
      p_.conflict = Variables::Conflict::kColumn;
    else
      expect("error");
  }
}

// name%TYPE and name%ROWTYPE.
std::optional<Type> Parser::copied_type(Oid* collation) {
  const std::vector<std::string> parts = peek_parts();
  const size_t size = 2 * parts.size() - 1;
  if (!is("%", size) || !is_any({"type", "rowtype"}, size + 1)) return std::nullopt;
  const bool row = is("rowtype", size + 1);
  size_t used = 0;
  const Reference r = p_.resolve(scope_, parts, &used);
  const bool of_variable = !row && used == parts.size() && r.field.empty();
  if (of_variable) *collation = p_.variables[r.variable].collation;
  const Result<Type> type = row           ? row_type_named(parts, context_)
                            : of_variable ? Result<Type>(p_.variables[r.variable].type)
                                          : column_type_named(parts, context_, collation);
  if (!type.ok() && !row) return std::nullopt;
  if (!type.ok()) fail(type.status());
  at_ += size + 2;
  return type.ok() ? *type : Type();
}

Type Parser::data_type(Oid* collation) {
  if (const std::optional<Type> type = copied_type(collation)) return *type;
  const size_t first = at_;
  for (int depth = 0; !is_any({";", "collate", "not", "=", ":=", "default"}); ++at_) {
    if (at_end()) fail_near("incomplete data type declaration");
    if (at_end() || (depth == 0 && is_any({",", ")"}))) break;
    depth += is("(") - is(")");
  }
  if (at_ == first) fail_near("missing data type declaration");
  const Result<Type> type = type_named(text_from(first), context_);
  if (type.ok()) return *type;
  at_ = first;
  fail(type.status().message(), type.status().sqlstate());
  return {};
}

std::string Parser::new_name() {
  if (p_.names.size() > kVariablesMax)
    fail("function has too many variables", sqlstate::kProgramLimitExceeded);
  bool outer = false;
  for (int i = scope_; i != kNone; i = p_.names[i].previous) {
    count_work(kByteWork);
    outer |= p_.names[i].variable == kNone;
    if (p_.names[i].variable == kNone || p_.names[i].name != peek().text) continue;
    if (outer)
      p_.shadowings.emplace_back(peek().text, peek().start);
    else
      fail_near("duplicate declaration");
    break;
  }
  return name();
}

bool Parser::scroll_option() {
  const bool no = accept("no");
  if (no || is("scroll")) expect("scroll");
  return !no;
}

void Parser::cursor_declaration(Declaration* d) {
  d->type = Type{oid::kRefcursor, -1};
  d->scroll = scroll_option();
  expect("cursor");
  const int outer = scope_;
  p_.add_name(&scope_, d->name, kNone);
  if (accept("(")) {
    do {
      const std::string parameter = new_name();
      Oid collation = 0;
      d->cursor_parameters.push_back(p_.add_variable(&scope_, parameter, data_type(&collation)));
      p_.variables.back().collation = collation;
    } while (accept(","));
    expect(")");
  }
  if (!accept("is")) expect("for");
  d->cursor = query({";"});
  scope_ = outer;
}

void Parser::declaration(Step* block) {
  if (is("<<")) return fail("block label must be placed before DECLARE, not after");
  Declaration d;
  d.line = peek().line;
  d.name = new_name();
  if (accept("alias")) {
    expect("for");
    size_t used = 0;
    const Reference r = p_.resolve(scope_, peek_parts(), &used);
    if (used == 0 || !r.field.empty())
      return fail("variable \"" + peek().text + "\" does not exist", sqlstate::kUndefinedObject);
    at_ += 2 * used - 1;
    p_.add_name(&scope_, d.name, r.variable);
    return expect(";");
  }
  if (is_any({"cursor", "scroll", "no"})) {
    cursor_declaration(&d);
  } else {
    d.constant = accept("constant");
    Oid copied = 0;
    d.type = data_type(&copied);
    d.collation = copied;
    if (type_info(d.type.oid).is_pseudo() && d.type.oid != oid::kRecord)
      fail(
          invalid_argument("variable \"" + d.name + "\" has pseudo-type " + format_type(d.type.oid),
                           sqlstate::kFeatureNotSupported));
    if (accept("collate")) {
      const std::vector<std::string> parts = peek_parts();
      const Result<Oid> collation = collation_named(parts, context_);
      if (!collation.ok()) return fail(collation.status().message(), collation.status().sqlstate());
      if (type_info(d.type.oid).collation == 0)
        fail("collations are not supported by type " + format_type(d.type.oid),
             sqlstate::kDatatypeMismatch);
      d.collation = *collation;
      at_ += 2 * parts.size() - 1;
    }
    if (is("not") && is(";", 2))
      fail("variable \"" + d.name + "\" must have a default value, since it's declared NOT NULL",
           sqlstate::kNullValueNotAllowed);
    d.not_null = accept("not");
    if (d.not_null) expect("null");
    if (accept(":=") || accept("=") || accept("default")) d.initial = expression({";"});
  }
  expect(";");
  block->declared.push_back(p_.add_variable(&scope_, d.name, d.type));
  p_.variables.back() = std::move(d);
}

}  // namespace quorate::sql::routine
