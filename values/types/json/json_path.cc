#include "values/types/json/json_path.h"

#include <algorithm>
#include <charconv>

#include "base/defect.h"
#include "base/stack.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/json/json.h"
#include "values/types/numbers/numeric.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

constexpr int kPathDepthMax = 500;
constexpr size_t kPathBytesMax = 1u << 20;

// The lexer and the parser throw their first error; parse_json_path() catches it.
[[noreturn]] void refuse_path(std::string message, SqlState state = sqlstate::kSyntaxError,
                              std::string detail = "") {
  throw Refusal(invalid_argument(std::move(message), state).with_detail(std::move(detail)));
}
void limit_path(bool within) {
  if (!within) refuse_path("jsonpath is too complex", sqlstate::kStatementTooComplex);
}

class PathLexer {
 public:
  enum class Token : uint8_t { kEnd, kSymbol, kWord, kString, kVariable, kNumber };
  explicit PathLexer(std::string_view text) : text_(text) { next(); }

  Token token = Token::kEnd;
  std::string value;

  [[noreturn]] void fail(std::string_view what = "syntax error") const {
    std::string_view near = text_.substr(begin_, at_ - begin_);
    if (token == Token::kWord) near = text_.substr(at_, is_blank(peek()) ? 1 : 0);
    if (token == Token::kString) near = "\"";
    refuse_path(near.empty() ? fmt::format("{} at end of jsonpath input", what)
                             : fmt::format("{} at or near \"{}\" of jsonpath input", what, near));
  }

  void next() {
    count_work(kCallWork);
    token = Token::kEnd;
    skip();
    value.clear();
    begin_ = at_;
    if (at_ == text_.size()) return;
    if (is_digit(peek()) || (peek() == '.' && is_digit(peek(1)))) return number();
    const bool variable = peek() == '$' && (peek(1) == '"' || in_word(peek(1)));
    at_ += variable;
    if (take("\"")) {
      while (!take("\"")) character();
      token = variable ? Token::kVariable : Token::kString;
    } else if (in_word(peek()) || peek() == '\\') {
      while (in_word(peek()) || peek() == '\\') character();
      token = variable ? Token::kVariable : Token::kWord;
    } else {
      if (!(take("&&") || take("||") || take("**") || take("<=") || take(">=") || take("==") ||
            take("<>") || take("!=")))
        ++at_;
      value = text_.substr(begin_, at_ - begin_);
      if (value == "<>") value = std::string("!=");
      token = Token::kSymbol;
    }
  }

 private:
  static bool in_word(char c) {
    constexpr std::string_view kSpecial = "?%$.[]{}()|&!=<>@#,*:-+/\\\"";
    return c != 0 && !is_blank(c) && kSpecial.find(c) == std::string_view::npos;
  }
  char peek(size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }
  bool take(std::string_view s) {
    if (!text_.substr(at_).starts_with(s)) return false;
    at_ += s.size();
    return true;
  }
  void skip() {
    for (;; at_ += 2) {
      while (is_blank(peek())) ++at_;
      if (!take("/*")) return;
      begin_ = at_ = std::min(text_.find("*/", at_), text_.size());
      if (at_ == text_.size()) fail("unexpected end of comment");
    }
  }

  void digits() {
    while (is_digit(peek())) ++at_;
  }
  void number() {
    token = Token::kNumber;
    if (!take("0")) digits();
    if (take(".")) digits();
    const bool sign = peek(1) == '+' || peek(1) == '-';
    if (to_lower(peek()) == 'e' && (sign || is_digit(peek(1)))) {
      at_ += sign ? 2 : 1;
      if (!is_digit(peek())) fail("invalid numeric literal");
      digits();
    }
    if (in_word(peek())) {
      at_ = next_character(text_, at_);
      fail("trailing junk after numeric literal");
    }
    const Result<Datum> n = numeric_input(text_.substr(begin_, at_ - begin_), -1);
    if (!n.ok()) throw Refusal(n.status());
    numeric_output(*n, value);
    digits_ += value.size();
    limit_path(digits_ <= kPathBytesMax);
  }

  uint32_t hex(size_t least, size_t most, std::string_view error) {
    const std::string_view s = text_.substr(at_, most);
    uint32_t code = 0;
    const auto used = static_cast<size_t>(
        std::from_chars(s.data(), s.data() + s.size(), code, 16).ptr - s.data());
    at_ += used;
    if (used < least) fail(error);
    return code;
  }
  uint32_t code_unit() {
    constexpr std::string_view kError = "invalid unicode sequence";
    if (!take("{")) return hex(4, 4, kError);
    const uint32_t code = hex(1, 6, kError);
    if (!take("}")) fail(kError);
    return code;
  }
  uint32_t code_point() {
    const uint32_t code = code_unit();
    if (code < 0xd800 || code > 0xdfff) return code;
    const uint32_t low = code < 0xdc00 && take("\\u") ? code_unit() : 0;
    if (low < 0xdc00 || low > 0xdfff)
      refuse_path("invalid input syntax for type jsonpath", sqlstate::kInvalidTextRepresentation,
                  "Unicode low surrogate must follow a high surrogate.");
    return 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
  }
  void character() {
    count_work(kItemWork);
    begin_ = at_;
    if (at_ == text_.size()) fail("unexpected end of quoted string");
    if (!take("\\")) return value.push_back(text_[at_++]);
    if (at_ == text_.size()) fail("unexpected end after backslash");
    const char c = text_[at_++];
    if (c != 'u' && c != 'x') {
      const size_t i = std::string_view("bfnrtv").find(c);
      return value.push_back(i == std::string_view::npos ? c : "\b\f\n\r\t\v"[i]);
    }
    const uint32_t code = c == 'u' ? code_point() : hex(2, 2, "invalid hex character sequence");
    if (code > 0x10ffff) refuse_path("invalid Unicode code point");
    if (code == 0)
      refuse_path("unsupported Unicode escape sequence", sqlstate::kUntranslatableCharacter,
                  "\\u0000 cannot be converted to text.");
    put_character(code, value);
  }

  std::string_view text_;
  size_t at_ = 0, begin_ = 0, digits_ = 0;
};

// How tightly a binary operator binds; -1 for other symbols.
int path_priority(std::string_view op) {
  if (op == "||") return 0;
  if (op == "&&") return 1;
  if (op == "==" || op == "!=" || op == "<" || op == "<=" || op == ">" || op == ">=" ||
      op == "starts with")
    return 2;
  if (op == "+" || op == "-") return 3;
  return op == "*" || op == "/" || op == "%" ? 4 : -1;
}
constexpr int kComparePriority = 2, kSignPriority = 5;

class PathParser {
 public:
  explicit PathParser(std::string_view text) : lexer_(text) {}

  JsonPath parse() {
    JsonPath out;
    out.strict = take("strict");
    if (!out.strict) take("lax");
    out.chain = expression(0);
    if (lexer_.token != Token::kEnd) lexer_.fail();
    return out;
  }

 private:
  using Token = PathLexer::Token;
  using Kind = PathStep::Kind;

  bool sees(std::string_view s) const {
    return lexer_.token == (is_alpha(s[0]) ? Token::kWord : Token::kSymbol) &&
           equals_ignoring_case(lexer_.value, s);
  }
  bool take(std::string_view s) {
    if (!sees(s)) return false;
    lexer_.next();
    return true;
  }
  void expect(std::string_view s) {
    if (!take(s)) lexer_.fail();
  }
  std::string value_of(Token token) {
    if (lexer_.token != token) lexer_.fail();
    std::string out = lexer_.value;
    lexer_.next();
    return out;
  }
  static std::string as_json(std::string_view s) {
    std::string out;
    json_quote(s, out);
    return out;
  }
  static void add_operand(PathStep* step, PathChain operand) {
    for (const PathStep& s : operand) step->height = std::max(step->height, s.height + 1);
    limit_path(step->height <= kPathDepthMax);
    step->operands.push_back(std::move(operand));
  }
  static PathChain make(Kind kind, std::string text = "", PathChain a = {}, PathChain b = {}) {
    PathChain out(1);
    out[0].kind = kind;
    out[0].text = std::move(text);
    if (!a.empty()) add_operand(&out[0], std::move(a));
    if (!b.empty()) add_operand(&out[0], std::move(b));
    return out;
  }
  PathChain checked(PathChain chain, bool predicate) const {
    if (chain.back().is_predicate() != predicate) lexer_.fail();
    return chain;
  }
  PathChain in_parentheses(bool predicate) {
    expect("(");
    PathChain out = checked(expression(0), predicate);
    expect(")");
    return out;
  }

  PathChain expression(int least) {
    check_stack();
    limit_path(++depth_ <= kPathDepthMax);
    PathChain left = unary();
    for (;;) {
      if (least <= kComparePriority && (sees("starts") || sees("like_regex"))) {
        left = string_test(checked(std::move(left), false));
        continue;
      }
      const int priority = lexer_.token == Token::kSymbol ? path_priority(lexer_.value) : -1;
      if (priority < least) break;
      const bool logical = priority < kComparePriority;
      left = checked(std::move(left), logical);
      const std::string op = value_of(Token::kSymbol);
      constexpr Kind kKinds[] = {Kind::kOr, Kind::kAnd, Kind::kCompare, Kind::kArithmetic,
                                 Kind::kArithmetic};
      left =
          make(kKinds[priority], op, std::move(left), checked(expression(priority + 1), logical));
    }
    --depth_;
    return left;
  }

  PathChain string_test(PathChain left) {
    if (take("starts")) {
      expect("with");
      if (lexer_.token != Token::kString && lexer_.token != Token::kVariable) lexer_.fail();
      return make(Kind::kStartsWith, "starts with", std::move(left), primary());
    }
    expect("like_regex");
    PathChain out = make(Kind::kLikeRegex, value_of(Token::kString), std::move(left));
    const std::string flags = take("flag") ? value_of(Token::kString) : "";
    constexpr std::string_view kFlags = "ismxq";
    if (const size_t at = flags.find_first_not_of(kFlags); at != std::string::npos)
      refuse_path("invalid input syntax for type jsonpath", sqlstate::kSyntaxError,
                  fmt::format("Unrecognized flag character \"{}\" in LIKE_REGEX predicate.",
                              flags.substr(at, next_character(flags, at) - at)));
    for (const char c : kFlags)
      if (flags.find(c) != std::string::npos) out[0].flags.push_back(c);
    if (out[0].flags.ends_with('x'))
      refuse_path("XQuery \"x\" flag (expanded regular expressions) is not implemented",
                  sqlstate::kFeatureNotSupported);
    return out;
  }

  PathChain unary() {
    if (take("exists")) return make(Kind::kExists, "", in_parentheses(false));
    if (take("!")) return make(Kind::kNot, "", sees("exists") ? unary() : in_parentheses(true));
    if (sees("+") || sees("-")) {
      const std::string sign = value_of(Token::kSymbol);
      PathChain operand = checked(expression(kSignPriority), false);
      std::string& text = operand[0].text;
      if (operand.back().kind != Kind::kLiteral || json_kind(text) != JsonKind::kNumber)
        return make(Kind::kSign, sign, std::move(operand));
      if (sign == "-" && text.find_first_not_of("0.") != std::string::npos)
        text = text[0] == '-' ? text.substr(1) : sign + text;
      return operand;
    }
    PathChain out = primary();
    if (out.back().is_predicate() && take("is")) {
      expect("unknown");
      return make(Kind::kIsUnknown, "", std::move(out));
    }
    while (sees(".") || sees("[") || sees("?")) out.push_back(std::move(accessor()[0]));
    return out;
  }

  PathChain primary() {
    const Token token = lexer_.token;
    const std::string& v = lexer_.value;
    if (token == Token::kString) return make(Kind::kLiteral, as_json(value_of(token)));
    if (token == Token::kVariable) return make(Kind::kVariable, as_json(value_of(token)));
    if (token == Token::kNumber || v == "null" || v == "true" || v == "false")
      return make(Kind::kLiteral, value_of(token));
    if (take("$")) return make(Kind::kRoot, "$");
    if (take("@")) {
      if (filters_ == 0) refuse_path("@ is not allowed in root expressions");
      return make(Kind::kCurrent, "@");
    }
    if (take("last")) {
      if (subscripts_ == 0) refuse_path("LAST is allowed only in array subscripts");
      return make(Kind::kLast, "last");
    }
    expect("(");
    PathChain out = expression(0);
    expect(")");
    return out;
  }

  PathChain accessor() {
    if (take("[")) return elements();
    if (take("?")) {
      ++filters_;
      PathChain out = make(Kind::kFilter, "", in_parentheses(true));
      --filters_;
      return out;
    }
    expect(".");
    if (take("*")) return make(Kind::kAllMembers, ".*");
    if (take("**")) {
      PathChain out = make(Kind::kDescendants);
      if (!take("{")) return out;
      out[0].first = level();
      out[0].last = take("to") ? level() : out[0].first;
      expect("}");
      return out;
    }
    if (lexer_.token == Token::kString)
      return make(Kind::kMember, as_json(value_of(Token::kString)));
    const std::string name = value_of(Token::kWord);
    for (const std::string_view method :
         {"abs", "size", "type", "floor", "double", "ceiling", "keyvalue", "datetime"}) {
      if (!equals_ignoring_case(name, method) || !take("(")) continue;
      const bool pattern = method == "datetime" && lexer_.token == Token::kString;
      PathChain out = make(Kind::kMethod, std::string(method), pattern ? primary() : PathChain());
      expect(")");
      return out;
    }
    return make(Kind::kMember, as_json(name));
  }

  uint32_t level() {
    if (take("last")) return PathStep::kLastLevel;
    const std::string& s = lexer_.value;
    int32_t n = 0;
    const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), n);
    if (error != std::errc() || end != s.data() + s.size()) lexer_.fail();
    value_of(Token::kNumber);
    return static_cast<uint32_t>(n);
  }

  PathChain elements() {
    if (take("*")) {
      expect("]");
      return make(Kind::kAllElements, "[*]");
    }
    PathChain out = make(Kind::kElements);
    ++subscripts_;
    do {
      add_operand(&out[0], checked(expression(0), false));
      add_operand(&out[0], take("to") ? checked(expression(0), false) : PathChain());
    } while (take(","));
    --subscripts_;
    expect("]");
    return out;
  }

  PathLexer lexer_;
  int depth_ = 0, filters_ = 0, subscripts_ = 0;
};

std::string path_text(const PathChain& chain, bool enclose);

int path_priority(const PathStep& s) {
  using enum PathStep::Kind;
  if (s.kind <= kStartsWith || s.kind == kArithmetic) return path_priority(s.text);
  return s.kind == kSign ? kSignPriority : kSignPriority + 1;
}

std::string path_text(const PathStep& s) {
  using enum PathStep::Kind;
  const auto inner = [&](size_t i) { return path_text(s.operands[i], false); };
  const auto operand = [&](size_t i) {
    return path_text(s.operands[i], path_priority(s.operands[i][0]) <= path_priority(s));
  };
  const auto level = [](uint32_t n) {
    return n == PathStep::kLastLevel ? "last" : std::to_string(n);
  };
  std::string out;
  switch (s.kind) {
    case kOr:
    case kAnd:
    case kCompare:
    case kStartsWith:
    case kArithmetic:
      return fmt::format("{} {} {}", operand(0), s.text, operand(1));
    case kLikeRegex:
      out = operand(0) + " like_regex ";
      json_quote(s.text, out);
      return s.flags.empty() ? out : fmt::format("{} flag \"{}\"", out, s.flags);
    case kNot:
      return fmt::format("!({})", inner(0));
    case kIsUnknown:
      return fmt::format("({}) is unknown", inner(0));
    case kExists:
      return fmt::format("exists ({})", inner(0));
    case kFilter:
      return fmt::format("?({})", inner(0));
    case kSign:
      return s.text + operand(0);
    case kVariable:
      return "$" + s.text;
    case kMember:
      return "." + s.text;
    case kMethod:
      return fmt::format(".{}({})", s.text, s.operands.empty() ? "" : inner(0));
    case kElements:
      for (size_t i = 0; i < s.operands.size(); ++i)
        if (!s.operands[i].empty())
          out.append(i == 0 ? "[" : i % 2 == 0 ? "," : " to ").append(inner(i));
      return out + "]";
    case kDescendants:
      if (s.first == 0 && s.last == PathStep::kLastLevel) return ".**";
      if (s.first == s.last) return fmt::format(".**{{{}}}", level(s.first));
      return fmt::format(".**{{{} to {}}}", level(s.first), level(s.last));
    default:
      return s.text;
  }
}

// An operation with accessors is always in parentheses: the text must read back as the same path.
std::string path_text(const PathChain& chain, bool enclose) {
  using enum PathStep::Kind;
  const PathStep& head = chain[0];
  if (chain.size() > 1)
    enclose =
        head.kind <= kSign || (head.kind == kLiteral && json_kind(head.text) == JsonKind::kNumber);
  else
    enclose = enclose && (head.kind == kLikeRegex || path_priority(head) <= kSignPriority);
  std::string out = enclose ? fmt::format("({})", path_text(head)) : path_text(head);
  for (size_t i = 1; i < chain.size(); ++i) out += path_text(chain[i]);
  return out;
}

}  // namespace

Result<JsonPath> parse_json_path(std::string_view text) {
  if (trim_blanks(text).empty())
    return invalid_argument(fmt::format("invalid input syntax for type jsonpath: \"{}\"", text),
                            sqlstate::kInvalidTextRepresentation);
  try {
    limit_path(text.size() <= kPathBytesMax);
    return PathParser(text).parse();
  } catch (const Refusal& r) {
    return r.status();
  }
}

Result<Datum> json_path_input(std::string_view text) {
  ASSIGN_OR_RETURN(const JsonPath path, parse_json_path(text));
  const std::string normal =
      fmt::format("{}{}", path.strict ? "strict " : "", path_text(path.chain, true));
  RETURN_IF_ERROR(parse_json_path(normal));  // the normal form must be within the limits too
  return Datum::of_bytes(normal);
}

}  // namespace quorate::sql
