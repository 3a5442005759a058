#include "values/functions/regex/regex_syntax.h"

#include <algorithm>

#include "base/stack.h"
#include "base/work_meter.h"
#include "values/types/scan.h"

namespace quorate::sql {

void LetterSet::add_both_cases(char32_t first, char32_t last, Alphabet alphabet) {
  add(first, last);
  constexpr char32_t kLastCased = 0x1ffff;  // beyond it letters have one case
  for (char32_t c = first; c <= std::min(last, kLastCased); ++c) {
    count_work(kItemWork);
    for (const char32_t other : {lower_character(c, alphabet), upper_character(c, alphabet)})
      if (other < first || other > last) add(other, other);
  }
}

bool LetterSet::contains(char32_t c, Alphabet alphabet) const {
  bool found = std::any_of(ranges_.begin(), ranges_.end(),
                           [&](const Range& r) { return c >= r.first && c <= r.last; });
  for (size_t i = 0; i < classes_.size() && !found; ++i)
    found = is_in_class(classes_[i].k, c, alphabet) == classes_[i].in;
  return found != negated_;
}

std::u32string LetterSet::members(size_t most) const {
  if (negated_ || !classes_.empty()) return {};
  std::u32string out;
  for (const Range& r : ranges_) {
    if (out.size() + (r.last - r.first) >= most) return {};
    for (char32_t c = r.first; c <= r.last; ++c) out += c;
  }
  return out;
}

Status invalid_regex(std::string_view reason) {
  return invalid_argument("invalid regular expression: " + std::string(reason),
                          sqlstate::kInvalidRegularExpression);
}

namespace {

constexpr int kRepeatMax = 255;    // PostgreSQL's bound of a count in {}
constexpr int kNestingMax = 1000;  // groups inside each other
// Ten times the nodes of the largest automaton. A tree is freed in one step, so it must stay small.
constexpr size_t kTreeNodesMax = 200'000;
constexpr std::string_view kBadEscape = "invalid escape \\ sequence",
                           kBadBrackets = "brackets [] not balanced",
                           kBadParentheses = "parentheses () not balanced",
                           kBadBraces = "braces {} not balanced",
                           kBadCount = "invalid repetition count(s)",
                           kBadQuantifier = "quantifier operand invalid",
                           kBadRange = "invalid character range",
                           kBadElement = "invalid collating element",
                           kBadClass = "invalid character class",
                           kBadOption = "invalid embedded option",
                           kTooComplex = "regular expression is too complex";

enum class Token : uint8_t {
  kStart,  // before the first
  kEnd,
  kPlain,  // value: the character
  kDigit,
  kBackReference,
  kClass,     // \w and its like; value: LetterClass
  kNotClass,  // \W
  kOr,
  kStar,  // value of a quantifier: 1 greedy, 0 not
  kPlus,
  kQuestion,
  kBrace,
  kBraceEnd,
  kComma,
  kOpen,  // value: 1 where the group captures
  kClose,
  kLookaround,  // value: 1 behind, 2 negated
  kDot,
  kAssertion,  // value: RegexAssertion
  kBracket,    // value: 1 for [^
  kBracketEnd,
  kRange,       // - between two characters
  kElement,     // [.
  kEquivalent,  // [=
  kClassName,   // [:
  kNameEnd
};

// Cuts a pattern into tokens, one ahead of the parser. What a character means depends on where it
// stands. The first error ends the pattern.
class Lexer {
 public:
  Lexer(std::string_view pattern, RegexOptions* options) : options_(*options) {
    text_.reserve(pattern.size());
    for (size_t size = 0; !pattern.empty(); pattern.remove_prefix(size)) {
      count_work(kByteWork);
      text_.push_back(first_character(pattern, &size));
    }
    read_prefixes();
    next();
  }

  Token token() const { return token_; }
  char32_t value() const { return value_; }
  const Status& error() const { return error_; }
  bool fail(std::string_view reason) { return fail(invalid_regex(reason)); }
  bool fail(Status s) {
    if (error_.ok()) error_ = std::move(s);
    token_ = Token::kEnd;
    return false;
  }
  // How many groups have begun: decides between \12 as a reference and as an octal number.
  uint32_t captures = 0;

  void next() {
    count_work(kItemWork);
    if (!error_.ok()) return;
    last_ = token_;
    do {
      again_ = false;
      if (options_.expanded && (place_ == Place::kPattern || place_ == Place::kBound)) skip();
      if (done()) {
        end_of_text();
        return;
      }
      const char32_t c = text_[at_++];
      if (options_.literal) {
        set(Token::kPlain, c);
        return;
      }
      switch (place_) {
        case Place::kPattern:
          options_.basic ? in_basic_pattern(c) : in_pattern(c);
          break;
        case Place::kBound:
          in_bound(c);
          break;
        case Place::kBracket:
          in_bracket(c);
          break;
        case Place::kName:
          in_name(c);
          break;
      }
    } while (again_);
  }

 private:
  enum class Place : uint8_t { kPattern, kBound, kBracket, kName };

  bool done() const { return at_ >= text_.size(); }
  bool sees(std::u32string_view s) const {
    return std::u32string_view(text_).substr(at_, s.size()) == s;
  }
  bool take(char32_t c) {
    if (done() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  void set(Token t, char32_t value = 0) {
    token_ = t;
    value_ = value;
  }
  void set(RegexAssertion a) { set(Token::kAssertion, static_cast<char32_t>(a)); }
  void set(Token t, LetterClass k) { set(t, static_cast<char32_t>(k)); }
  static bool ascii_alpha(char32_t c) { return c < 0x80 && is_alpha(static_cast<char>(c)); }
  static bool ascii_digit(char32_t c) { return c < 0x80 && is_digit(static_cast<char>(c)); }

  void end_of_text() {
    if (place_ == Place::kPattern) {
      set(Token::kEnd);
    } else {
      fail(place_ == Place::kBound ? kBadBraces : kBadBrackets);
    }
  }

  void skip() {
    for (;;) {
      while (!done() && text_[at_] < 0x80 && is_blank(static_cast<char>(text_[at_]))) ++at_;
      if (done() || text_[at_] != '#') return;
      while (!done() && text_[at_] != '\n') ++at_;
    }
  }

  // ***: ***= and (?...) at the very beginning.
  void read_prefixes() {
    if (options_.literal) return;
    if (text_.size() >= 4 && sees(U"***")) {
      const char32_t kind = text_[3];
      at_ = 4;
      if (kind == '=') {
        options_.literal = true;
        options_.expanded = options_.newline_stops = options_.newline_anchors = false;
        return;
      }
      if (kind != ':') {
        fail(kind == '?' ? "invalid regexp (reg version 0.8)" : kBadQuantifier);
        return;
      }
      options_.advanced = true;
      options_.basic = false;
    }
    if (!options_.advanced || !sees(U"(?") || at_ + 2 >= text_.size() ||
        !is_in_class(LetterClass::kAlpha, text_[at_ + 2]))
      return;
    for (at_ += 2; !done() && is_in_class(LetterClass::kAlpha, text_[at_]); ++at_)
      if (!embedded_option(text_[at_])) return;
    if (!take(')')) fail(kBadOption);
    if (options_.literal)
      options_.expanded = options_.newline_stops = options_.newline_anchors = false;
  }

  bool embedded_option(char32_t c) {
    switch (c) {
      case 'c':
      case 'i':
        options_.ignore_case = c == 'i';
        return true;
      case 'b':
      case 'e':
        options_.basic = c == 'b';
        options_.advanced = options_.literal = false;
        return true;
      case 'm':
      case 'n':
        options_.newline_stops = options_.newline_anchors = true;
        return true;
      case 'p':
      case 'w':
        options_.newline_stops = c == 'p';
        options_.newline_anchors = c == 'w';
        return true;
      case 's':
        options_.newline_stops = options_.newline_anchors = false;
        return true;
      case 'q':
        options_.literal = true;
        options_.advanced = false;
        return true;
      case 't':
      case 'x':
        options_.expanded = c == 'x';
        return true;
      default:
        return fail(kBadOption);
    }
  }

  void quantifier(Token t) { set(t, options_.advanced && take('?') ? 0 : 1); }

  void in_bound(char32_t c) {
    if (ascii_digit(c)) {
      set(Token::kDigit, c - '0');
    } else if (c == ',') {
      set(Token::kComma);
    } else if (options_.basic ? c == '\\' && take('}') : c == '}') {
      place_ = Place::kPattern;
      quantifier(Token::kBraceEnd);
    } else {
      fail(kBadCount);
    }
  }

  void in_bracket(char32_t c) {
    switch (c) {
      case ']':
        if (last_ == Token::kBracket) break;
        place_ = Place::kPattern;
        set(Token::kBracketEnd);
        return;
      case '\\':
        if (!options_.advanced) break;
        if (done()) {
          fail(kBadEscape);
          return;
        }
        escape();
        if (token_ != Token::kPlain && token_ != Token::kClass && token_ != Token::kNotClass)
          fail(kBadEscape);
        return;
      case '-':
        if (last_ == Token::kBracket || sees(U"]")) break;
        set(Token::kRange, c);
        return;
      case '[':
        if (done()) {
          fail(kBadBrackets);
          return;
        }
        if (const char32_t kind = text_[at_]; kind == '.' || kind == '=' || kind == ':') {
          ++at_;
          place_ = Place::kName;
          name_end_ = kind;
          set(kind == '.' ? Token::kElement : kind == '=' ? Token::kEquivalent : Token::kClassName);
          return;
        }
        break;
      default:
        break;
    }
    set(Token::kPlain, c);
  }

  void in_name(char32_t c) {
    if (c == name_end_ && take(']')) {
      place_ = Place::kBracket;
      set(Token::kNameEnd);
    } else {
      set(Token::kPlain, c);
    }
  }

  void in_pattern(char32_t c) {
    switch (c) {
      case '|':
        return set(Token::kOr);
      case '*':
        return quantifier(Token::kStar);
      case '+':
        return quantifier(Token::kPlus);
      case '?':
        return quantifier(Token::kQuestion);
      case '{':
        if (options_.expanded) skip();
        if (done() || !ascii_digit(text_[at_])) return set(Token::kPlain, c);
        place_ = Place::kBound;
        return set(Token::kBrace);
      case '(':
        if (options_.advanced && take('?')) return special_group();
        return set(Token::kOpen, 1);
      case ')':
        return set(Token::kClose, c);
      case '[':
        if (sees(U"[:<:]]") || sees(U"[:>:]]")) {
          const bool begin = text_[at_ + 2] == '<';
          at_ += 6;
          return set(begin ? RegexAssertion::kWordBegin : RegexAssertion::kWordEnd);
        }
        place_ = Place::kBracket;
        return set(Token::kBracket, take('^') ? 1 : 0);
      case '.':
        return set(Token::kDot);
      case '^':
        return set(options_.newline_anchors ? RegexAssertion::kLineBegin
                                            : RegexAssertion::kTextBegin);
      case '$':
        return set(options_.newline_anchors ? RegexAssertion::kLineEnd : RegexAssertion::kTextEnd);
      case '\\':
        if (done()) {
          fail(kBadEscape);
          return;
        }
        if (!options_.advanced) return set(Token::kPlain, text_[at_++]);
        return escape();
      default:
        return set(Token::kPlain, c);
    }
  }

  void in_basic_pattern(char32_t c) {
    const bool first = last_ == Token::kStart || last_ == Token::kOpen;
    const bool anchored = last_ == Token::kAssertion && at_ >= 2 && text_[at_ - 2] == '^';
    if (c == '$' && options_.expanded) skip();
    if (c == '[' || c == '.' || (c == '*' && !first && !anchored) || (c == '^' && first) ||
        (c == '$' && (done() || sees(U"\\)"))) || (c == '\\' && done()))
      return in_pattern(c);
    if (c != '\\') return set(Token::kPlain, c);
    c = text_[at_++];
    if (c == '(' || c == ')') return in_pattern(c);
    if (c == '<') return set(RegexAssertion::kWordBegin);
    if (c == '>') return set(RegexAssertion::kWordEnd);
    if (c >= '1' && c <= '9') return set(Token::kBackReference, c - '0');
    if (c != '{') return set(Token::kPlain, c);
    place_ = Place::kBound;
    set(Token::kBrace);
  }

  // After (?
  void special_group() {
    if (take(':')) return set(Token::kOpen, 0);
    if (take('#')) {
      while (!done() && text_[at_] != ')') ++at_;
      take(')');
      again_ = true;
      return;
    }
    const bool behind = take('<');
    if (take('=')) return set(Token::kLookaround, behind ? 1 : 0);
    if (take('!')) return set(Token::kLookaround, behind ? 3 : 2);
    fail(kBadQuantifier);
  }

  // After a backslash; there is a character.
  void escape() {
    const char32_t c = text_[at_++];
    if (!ascii_alpha(c) && !ascii_digit(c)) return set(Token::kPlain, c);
    static constexpr std::string_view kNames = "abBefnrtv", kMeant = "\a\b\\\033\f\n\r\t\v";
    if (size_t i = kNames.find(static_cast<char>(c)); i != std::string_view::npos)
      return set(Token::kPlain, static_cast<char32_t>(kMeant[i]));
    switch (c) {
      case 'A':
        return set(RegexAssertion::kTextBegin);
      case 'Z':
        return set(RegexAssertion::kTextEnd);
      case 'm':
        return set(RegexAssertion::kWordBegin);
      case 'M':
        return set(RegexAssertion::kWordEnd);
      case 'y':
        return set(RegexAssertion::kWordEdge);
      case 'Y':
        return set(RegexAssertion::kNoWordEdge);
      case 'd':
      case 'D':
        return set(c == 'd' ? Token::kClass : Token::kNotClass, LetterClass::kDigit);
      case 's':
      case 'S':
        return set(c == 's' ? Token::kClass : Token::kNotClass, LetterClass::kSpace);
      case 'w':
      case 'W':
        return set(c == 'w' ? Token::kClass : Token::kNotClass, LetterClass::kWord);
      case 'c':
        if (done()) break;
        return set(Token::kPlain, text_[at_++] & 037);
      case 'u':
        return character(digits(16, 4, 4));
      case 'U':
        return character(digits(16, 8, 8));
      case 'x':
        return character(digits(16, 1, 255));
      case '0':
        return octal();
      default:
        if (ascii_digit(c)) return reference();
        break;
    }
    fail(kBadEscape);
  }

  void character(std::optional<uint32_t> code) {
    constexpr uint32_t kGreatest = 0x7ffffffe;
    if (!code || *code > kGreatest) {
      fail(kBadEscape);
    } else {
      set(Token::kPlain, *code);
    }
  }

  // One digit, or as many as there are groups, is a reference; otherwise it is an octal number.
  void reference() {
    const size_t after = at_--;
    const std::optional<uint32_t> number = digits(10, 1, 255);
    if (at_ == after || (*number > 0 && *number <= captures))
      return set(Token::kBackReference, *number);
    at_ = after;
    octal();
  }
  void octal() {
    --at_;
    uint32_t c = digits(8, 1, 3).value_or(0);
    if (c > 0xff) {
      --at_;
      c >>= 3;
    }
    set(Token::kPlain, c);
  }

  std::optional<uint32_t> digits(uint32_t base, int least, int most) {
    uint32_t v = 0;
    int count = 0;
    for (; count < most && !done(); ++count, ++at_) {
      const char32_t c = text_[at_];
      if (!is_in_class(LetterClass::kHexDigit, c)) break;
      const uint32_t digit = ascii_digit(c) ? c - '0' : (c | 32) - 'a' + 10;
      if (digit >= base) break;
      v = v * base + digit;
    }
    if (count < least) return std::nullopt;
    return v;
  }

  RegexOptions& options_;
  std::u32string text_;
  size_t at_ = 0;
  Place place_ = Place::kPattern;
  char32_t name_end_ = 0;
  bool again_ = false;  // a comment was skipped
  Token last_ = Token::kStart, token_ = Token::kStart;
  char32_t value_ = 0;
  Status error_;
};

class Parser {
 public:
  Parser(std::string_view pattern, RegexOptions* options)
      : lexer_(pattern, options), options_(*options) {}

  Result<RegexTree> parse() {
    tree_.root = choice(0);
    if (lexer_.error().ok() && lexer_.token() != Token::kEnd) lexer_.fail(kBadParentheses);
    if (!lexer_.error().ok()) return lexer_.error();
    return std::move(tree_);
  }

 private:
  using Node = RegexNode;
  using NewNode = std::unique_ptr<Node>;

  NewNode make(Node::Kind kind) {
    if (++nodes_ > kTreeNodesMax) lexer_.fail(kTooComplex);
    auto n = std::make_unique<Node>();
    n->kind = kind;
    return n;
  }
  bool sees(Token t) const { return lexer_.token() == t; }

  NewNode set_node(LetterSet set) {
    count_work(kCallWork + kByteWork * tree_.sets.size());
    auto n = make(Node::Kind::kSet);
    const auto at = std::find(tree_.sets.begin(), tree_.sets.end(), set);
    n->set = static_cast<uint32_t>(at - tree_.sets.begin());
    if (at == tree_.sets.end()) tree_.sets.push_back(std::move(set));
    return n;
  }

  void add_range(LetterSet* set, char32_t first, char32_t last) const {
    if (options_.ignore_case) {
      set->add_both_cases(first, last, options_.alphabet);
    } else {
      set->add(first, last);
    }
  }
  LetterClass any_case(LetterClass k) const {
    const bool cased = k == LetterClass::kLower || k == LetterClass::kUpper;
    return options_.ignore_case && cased ? LetterClass::kAlpha : k;
  }

  // Branches with | between them, up to the ) or the end.
  NewNode choice(int depth) {
    check_stack();
    auto n = make(Node::Kind::kChoice);
    if (depth > kNestingMax) {
      lexer_.fail(kTooComplex);
      return n;
    }
    for (;;) {
      n->parts.push_back(branch(depth));
      if (!sees(Token::kOr)) break;
      lexer_.next();
    }
    return n;
  }

  NewNode branch(int depth) {
    auto n = make(Node::Kind::kSequence);
    while (!sees(Token::kOr) && !sees(Token::kEnd) && !(sees(Token::kClose) && ends_group(depth)))
      n->parts.push_back(quantified(depth));
    return n;
  }
  // A ) that closes nothing stands for itself in extended expressions.
  bool ends_group(int depth) const { return depth > 0 || options_.advanced || options_.basic; }

  NewNode quantified(int depth) {
    if (sees(Token::kLookaround)) return lookaround(depth);
    if (sees(Token::kAssertion)) {
      auto n = make(Node::Kind::kAssertion);
      n->assertion = static_cast<RegexAssertion>(lexer_.value());
      lexer_.next();
      return n;
    }
    NewNode atom = this->atom(depth);
    if (!lexer_.error().ok()) return atom;
    auto n = make(Node::Kind::kRepeat);
    switch (lexer_.token()) {
      case Token::kStar:
        n->min = 0, n->max = Node::kUnlimited;
        break;
      case Token::kPlus:
        n->max = Node::kUnlimited;
        break;
      case Token::kQuestion:
        n->min = 0;
        break;
      case Token::kBrace:
        if (!counts(n.get())) return n;
        n->parts.push_back(std::move(atom));
        return n;
      default:
        return atom;
    }
    n->preference = lexer_.value() != 0 ? RegexPreference::kLonger : RegexPreference::kShorter;
    lexer_.next();
    n->parts.push_back(std::move(atom));
    return n;
  }

  bool counts(Node* n) {
    lexer_.next();
    n->min = n->max = count();
    bool prefers = false;
    if (sees(Token::kComma)) {
      lexer_.next();
      n->max = sees(Token::kDigit) ? count() : Node::kUnlimited;
      if (n->max != Node::kUnlimited && n->min > n->max) return lexer_.fail(kBadCount);
      prefers = true;
    }
    if (!sees(Token::kBraceEnd)) return lexer_.fail(kBadCount);
    if (prefers)
      n->preference = lexer_.value() != 0 ? RegexPreference::kLonger : RegexPreference::kShorter;
    lexer_.next();
    return true;
  }

  int count() {
    int n = 0;
    while (sees(Token::kDigit) && n < kRepeatMax) {
      n = n * 10 + static_cast<int>(lexer_.value());
      lexer_.next();
    }
    if (sees(Token::kDigit) || n > kRepeatMax) lexer_.fail(kBadCount);
    return n;
  }

  NewNode atom(int depth) {
    LetterSet set;
    switch (lexer_.token()) {
      case Token::kOpen:
        return group(depth);
      case Token::kBracket:
        return bracket();
      case Token::kClose:
        if (ends_group(depth)) {
          lexer_.fail(kBadParentheses);
          return make(Node::Kind::kSequence);
        }
        [[fallthrough]];
      case Token::kPlain:
        add_range(&set, lexer_.value(), lexer_.value());
        break;
      case Token::kClass:
        set.add(any_case(static_cast<LetterClass>(lexer_.value())));
        break;
      case Token::kNotClass:
        set.add_all_but(any_case(static_cast<LetterClass>(lexer_.value())));
        break;
      case Token::kDot:
        if (options_.newline_stops) set.add('\n', '\n');
        set.negate();
        break;
      case Token::kBackReference:
        return back_reference();
      default:
        lexer_.fail(kBadQuantifier);
        return make(Node::Kind::kSequence);
    }
    lexer_.next();
    return set_node(std::move(set));
  }

  NewNode back_reference() {
    const uint32_t number = lexer_.value();
    if (looking_ > 0 || number >= closed_.size() || closed_[number] == nullptr) {
      lexer_.fail("invalid backreference number");
      return make(Node::Kind::kSequence);
    }
    LetterSet all;
    all.negate();
    NewNode n = set_node(std::move(all));
    n->kind = Node::Kind::kReference;
    n->group = closed_[number];
    tree_.regular = false;
    lexer_.next();
    return n;
  }

  NewNode lookaround(int depth) {
    const uint32_t how = lexer_.value();
    ++looking_;
    NewNode n = group(depth);
    --looking_;
    n->kind = Node::Kind::kLook;
    n->behind = (how & 1) != 0;
    n->negated = (how & 2) != 0;
    tree_.regular = false;
    return n;
  }

  NewNode group(int depth) {
    auto n = make(Node::Kind::kGroup);
    if (lexer_.value() != 0 && looking_ == 0) {
      n->capture = ++tree_.captures;
      lexer_.captures = tree_.captures;
      closed_.resize(n->capture + 1);
    }
    lexer_.next();
    n->parts.push_back(choice(depth + 1));
    if (!sees(Token::kClose)) {
      lexer_.fail(kBadParentheses);
      return n;
    }
    lexer_.next();
    if (n->capture != 0) closed_[n->capture] = n.get();
    return n;
  }

  NewNode bracket() {
    const bool negated = lexer_.value() != 0;
    LetterSet set;
    lexer_.next();
    while (!sees(Token::kBracketEnd) && !sees(Token::kEnd)) bracket_part(&set);
    if (negated) {
      if (options_.newline_stops) set.add('\n', '\n');
      set.negate();
    }
    lexer_.next();
    return set_node(std::move(set));
  }

  void bracket_part(LetterSet* set) {
    char32_t first = 0;
    switch (lexer_.token()) {
      case Token::kPlain:
        first = lexer_.value();
        lexer_.next();
        break;
      case Token::kElement:
        if (!element(&first)) return;
        break;
      case Token::kEquivalent:
        // No character has equivalents, as in PostgreSQL.
        if (element(&first)) add_range(set, first, first);
        return;
      case Token::kClassName:
        class_name(set);
        return;
      case Token::kClass:
        set->add(any_case(static_cast<LetterClass>(lexer_.value())));
        lexer_.next();
        return;
      case Token::kNotClass:
        set->add_all_but(any_case(static_cast<LetterClass>(lexer_.value())));
        lexer_.next();
        return;
      default:
        lexer_.fail(kBadRange);
        return;
    }
    char32_t last = first;
    if (sees(Token::kRange)) {
      lexer_.next();
      if (sees(Token::kPlain) || sees(Token::kRange)) {
        last = lexer_.value();
        lexer_.next();
      } else if (sees(Token::kElement)) {
        if (!element(&last)) return;
      } else {
        lexer_.fail(kBadRange);
        return;
      }
    }
    if (!lexer_.error().ok()) return;
    if (last < first) {
      lexer_.fail(kBadRange);
      return;
    }
    add_range(set, first, last);
  }

  // What stands between [. and .] or their like.
  std::u32string name() {
    std::u32string out;
    for (lexer_.next(); sees(Token::kPlain); lexer_.next()) out.push_back(lexer_.value());
    if (sees(Token::kNameEnd)) lexer_.next();
    return out;
  }
  bool element(char32_t* c) {
    const std::u32string s = name();
    if (!lexer_.error().ok()) return false;
    if (s.empty()) return lexer_.fail(kBadElement);
    if (s.size() > 1) return lexer_.fail(unimplemented("the name of a collating element"));
    *c = s[0];
    return true;
  }
  void class_name(LetterSet* set) {
    static constexpr std::pair<std::u32string_view, LetterClass> kNames[] = {
        {U"alnum", LetterClass::kAlnum},     {U"alpha", LetterClass::kAlpha},
        {U"ascii", LetterClass::kAscii},     {U"blank", LetterClass::kBlank},
        {U"cntrl", LetterClass::kControl},   {U"digit", LetterClass::kDigit},
        {U"graph", LetterClass::kGraph},     {U"lower", LetterClass::kLower},
        {U"print", LetterClass::kPrint},     {U"punct", LetterClass::kPunct},
        {U"space", LetterClass::kSpace},     {U"upper", LetterClass::kUpper},
        {U"xdigit", LetterClass::kHexDigit}, {U"word", LetterClass::kWord}};
    const std::u32string s = name();
    if (!lexer_.error().ok()) return;
    const auto* at = std::find_if(std::begin(kNames), std::end(kNames),
                                  [&](const auto& n) { return n.first == s; });
    if (at == std::end(kNames)) {
      lexer_.fail(kBadClass);
    } else {
      set->add(any_case(at->second));
    }
  }

  RegexTree tree_;
  size_t nodes_ = 0;
  Lexer lexer_;
  const RegexOptions& options_;
  std::vector<const Node*> closed_ = {nullptr};  // by number, the groups that may be referred to
  int looking_ = 0;                              // inside a lookaround nothing captures
};

}  // namespace

Result<RegexTree> parse_regex(std::string_view pattern, RegexOptions* options) {
  return Parser(pattern, options).parse();
}

}  // namespace quorate::sql
