#include "values/search/parser.h"

#include <unicode/uchar.h>

#include <algorithm>

#include "base/stack.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::search {
namespace {

using enum TokenType;

constexpr TokenName kTokenNames[] = {
    {kAsciiWord, "asciiword", "Word, all ASCII"},
    {kWord, "word", "Word, all letters"},
    {kNumWord, "numword", "Word, letters and digits"},
    {kEmail, "email", "Email address"},
    {kUrl, "url", "URL"},
    {kHost, "host", "Host"},
    {kScientific, "sfloat", "Scientific notation"},
    {kVersion, "version", "Version number"},
    {kNumPart, "hword_numpart", "Hyphenated word part, letters and digits"},
    {kPart, "hword_part", "Hyphenated word part, all letters"},
    {kAsciiPart, "hword_asciipart", "Hyphenated word part, all ASCII"},
    {kBlank, "blank", "Space symbols"},
    {kTag, "tag", "XML tag"},
    {kProtocol, "protocol", "Protocol head"},
    {kNumCompound, "numhword", "Hyphenated word, letters and digits"},
    {kAsciiCompound, "asciihword", "Hyphenated word, all ASCII"},
    {kCompound, "hword", "Hyphenated word, all letters"},
    {kUrlPath, "url_path", "URL path"},
    {kFile, "file", "File or path name"},
    {kDecimal, "float", "Decimal notation"},
    {kSigned, "int", "Signed integer"},
    {kUnsigned, "uint", "Unsigned integer"},
    {kEntity, "entity", "XML entity"},
};

// Classes of characters, as bits.
constexpr int kLatin = 1, kOtherLetter = 2, kFigure = 4, kAccent = 8, kSpace = 16;
constexpr int kLetter = kLatin | kOtherLetter, kInWord = kLetter | kFigure | kAccent;

// It continues a word, but begins none.
bool is_accent(char32_t c) {
  constexpr std::u32string_view kSpacingOnes = U"\u0f3e\u0f3f\u1b44\u1baa\ua953";
  const bool mark = (U_GET_GC_MASK(static_cast<UChar32>(c)) & (U_GC_MN_MASK | U_GC_ME_MASK)) != 0;
  return mark ? is_in_class(LetterClass::kPrint, c) : kSpacingOnes.find(c) != kSpacingOnes.npos;
}

// A place in a text. Rules try a longer token on a copy.
struct Cursor {
  std::string_view text;
  size_t at = 0;
  Alphabet alphabet = Alphabet::kUnicode;

  bool ended() const { return at >= text.size(); }
  int classes() const {
    count_work(kByteWork);
    if (ended()) return 0;
    if (const char c = text[at]; (c & 0x80) == 0)
      return is_alpha(c) ? kLatin : is_digit(c) ? kFigure : is_blank(c) ? kSpace : 0;
    if (alphabet == Alphabet::kAscii) return kOtherLetter;
    size_t size = 0;
    const char32_t c = first_character(text.substr(at), &size);
    if (is_in_class(LetterClass::kAlpha, c)) return kOtherLetter;
    return is_in_class(LetterClass::kSpace, c) ? kSpace : is_accent(c) ? kAccent : 0;
  }
  // Whether the character is of these classes, or is one of `others`.
  bool sees(int wanted, std::string_view others = {}) const {
    return (classes() & wanted) != 0 || (!ended() && others.find(text[at]) != others.npos);
  }
  void advance() { at = std::min(next_character(text, at), text.size()); }
  bool take(int wanted, std::string_view others = {}) {
    const bool seen = sees(wanted, others);
    if (seen) advance();
    return seen;
  }
  bool take(std::string_view exactly) {
    count_work(kByteWork);
    const bool seen = text.substr(at).starts_with(exactly);
    if (seen) at += exactly.size();
    return seen;
  }
  // Takes one of `separators` only if a character of these classes follows.
  bool take_before(std::string_view separators, int wanted, std::string_view others = {}) {
    return !ended() && Cursor{text, next_character(text, at), alphabet}.sees(wanted, others) &&
           take(0, separators);
  }
  // Gives the classes that it has passed.
  int skip(int wanted) {
    int passed = 0;
    for (int c = 0; (c = classes() & wanted) != 0; advance()) passed |= c;
    return passed;
  }
  void skip(int wanted, std::string_view others) {
    while (sees(wanted, others)) advance();
  }
};

TokenType by_letters(int classes, TokenType ascii, TokenType letters, TokenType with_figures) {
  return classes == kLatin ? ascii : (classes & kFigure) != 0 ? with_figures : letters;
}

// Of a compound; a mere number is none. Gives its classes, or 0.
int take_part(Cursor& c) {
  const int classes = c.sees(kLetter | kFigure) ? c.skip(kInWord) : 0;
  return classes == kFigure ? 0 : classes;
}

bool take_file_name(Cursor& c) {
  if (!c.sees(kLatin | kFigure, "_")) return false;
  do {
    c.skip(kLatin | kFigure, "_-");
  } while (c.take_before(".", kLatin | kFigure, "_"));
  return true;
}

// From the start of a step of a path to its last name or "..". 0: it has none.
size_t path_end(Cursor c) {
  size_t end = 0;
  do {
    if (c.take("..")) {
      if (c.ended() || c.sees(kSpace, "/")) end = c.at;
      continue;
    }
    const bool marked = c.take(0, ".~");
    if (take_file_name(c))
      end = c.at;
    else if (!marked)
      break;
  } while (c.take("/"));
  return end;
}

// From behind the "&".
size_t entity_end(Cursor c) {
  const bool hex = c.take("#x") || c.take("#X");
  if (hex || c.take("#")) {
    const std::string_view letters = hex ? "abcdefABCDEF" : "";
    if (!c.sees(kFigure, letters)) return 0;
    c.skip(kFigure, letters);
  } else {
    if (!c.sees(kLatin, ":_")) return 0;
    c.skip(kLetter | kFigure, ":_.-");
  }
  return c.take(";") ? c.at : 0;
}

size_t attributes_end(Cursor c) {
  while (true) {
    c.skip(kLatin | kFigure | kSpace, "=-_#/:.&?%~");
    if (c.take(">")) return c.at;
    const std::string_view quote = c.text.substr(c.at, 1);
    if (!c.take(0, "'\"")) return 0;
    // As in PostgreSQL, a backslash right after an escaped character escapes nothing.
    for (bool escaped = false; !c.take(quote); c.advance()) {
      if (c.ended()) return 0;
      escaped = !escaped && c.take("\\");
    }
  }
}

size_t comment_end(Cursor c) {
  for (; !c.ended(); c.advance())
    if (c.take("-->")) return c.at;
  return 0;
}

}  // namespace

std::span<const TokenName> token_names() { return kTokenNames; }

bool has_parts(TokenType type) {
  return type == kUrl || type == kAsciiCompound || type == kCompound || type == kNumCompound;
}

Status check_parser_name(std::string_view name) {
  if (name == "default" || name == "pg_catalog.default") return {};
  return not_found(fmt::format("text search parser \"{}\" does not exist", name));
}

std::optional<Token> Tokenizer::next() {
  if (at_ >= text_.size()) return std::nullopt;
  count_work(kCallWork);
  Cut found;
  if (at_ < url_.end) {
    found = at_ < url_.path ? Cut{kHost, url_.path} : Cut{kUrlPath, url_.end};
  } else if (in_compound_) {
    found = compound_part(at_);
    in_compound_ = found.end != 0;
  }
  if (found.end == 0) found = cut(at_);
  if (found.end == 0) found = blank(at_);
  const Token token{found.type, text_.substr(at_, found.end - at_)};
  if (found.type == kUrl)
    url_ = found;
  else if (has_parts(found.type))
    in_compound_ = true;
  else
    at_ = found.end;
  return token;
}

Tokenizer::Cut Tokenizer::cut(size_t at) {
  Cursor c{text_, at, alphabet_};
  if (c.take("<")) return {kTag, tag_end(c.at)};
  if (in_script_) return {};
  if (c.sees(kLetter | kFigure)) return word_or_number(at);
  if (c.take_before("+-", kFigure)) {
    c.skip(kFigure);
    const Cut number = fraction(c.at);
    if (number.type == kVersion) return {};  // which has no sign
    return number.end != 0 ? number : Cut{kSigned, c.at};
  }
  if (c.take("&")) return {kEntity, entity_end(c)};
  if (c.take("/") || c.sees(0, "~") || Cursor(c).take_before(".", 0, "./"))
    return {kFile, path_end(c)};
  return {};
}

Tokenizer::Cut Tokenizer::blank(size_t at) const {
  Cursor c{text_, at, alphabet_};
  do {
    c.advance();
  } while (!c.ended() && !(in_script_ ? c.sees(0, "<") : c.sees(kLetter | kFigure, "<-+&/")));
  return {kBlank, c.at};
}

Tokenizer::Cut Tokenizer::word_or_number(size_t at) {
  Cursor c{text_, at, alphabet_};
  int classes = c.skip(kFigure);
  const Cut number = classes != 0 ? fraction(c.at) : Cut();
  if (number.end != 0 && !c.sees(0, ".")) return number;  // 1e5.com is no host, but 1.5.com is
  classes |= c.skip(kInWord);
  if ((classes & ~(kLatin | kFigure)) == 0) {
    if (const Cut found = address(c.at); found.end != 0) return found;
  } else if ((classes & kFigure) != 0) {
    if (const Cut found = email(c.at); found.end != 0) return found;
  }
  if (number.end != 0) return number;
  if (classes == kLatin && c.take("://")) return {kProtocol, c.at};
  if (Cursor path = c; classes == kLatin || (classes & kFigure) != 0) {
    if (path.take("/") || (classes != kFigure && path.take_before(".", kLatin | kFigure, "_")))
      if (const size_t end = path_end(path)) return {kFile, end};
  }
  if (classes == kFigure) return {kUnsigned, c.at};
  Cut word{by_letters(classes, kAsciiWord, kWord, kNumWord), c.at};
  for (int part = 0; c.take("-") && (part = take_part(c)) != 0;) {
    classes |= part;
    word = {by_letters(classes, kAsciiCompound, kCompound, kNumCompound), c.at};
  }
  return word;
}

// From behind the first label. A host ends with a dot and two letters or more.
Tokenizer::Cut Tokenizer::address(size_t at) {
  constexpr std::string_view kInUrl = "!#$%&'()*+,-./:;=?@[]_~";
  Cursor c{text_, at, alphabet_};
  size_t host = 0;
  while (c.take_before(".-_", kLatin | kFigure)) {
    const size_t label = c.at;
    if (c.skip(kLatin | kFigure) == kLatin && text_[label - 1] == '.' && c.at - label >= 2)
      host = c.at;
  }
  if (const Cut found = email(c.at); found.end != 0) return found;
  if (host != c.at) return {kHost, host};
  if (c.take_before(":", kFigure)) c.skip(kFigure);
  host = c.at;
  if (!c.take_before("/", kLatin | kFigure, kInUrl)) return {kHost, host};
  c.skip(kLatin | kFigure, kInUrl);
  return {kUrl, c.at, host};
}

// From the "@". What follows must be a host by itself, and so no further email address.
Tokenizer::Cut Tokenizer::email(size_t at) {
  if (!Cursor{text_, at, alphabet_}.take_before("@", kLatin | kFigure)) return {};
  if (last_email_.first != at) {
    check_stack();
    const Cut host = word_or_number(at + 1);
    last_email_ = {at, {kEmail, host.type == kHost ? host.end : host.path}};
  }
  return last_email_.second;
}

// From behind an integer: what makes more of it.
Tokenizer::Cut Tokenizer::fraction(size_t at) const {
  Cursor c{text_, at, alphabet_};
  Cut found;
  while (c.take_before(".", kFigure)) {
    c.skip(kFigure);
    found = {found.end == 0 ? kDecimal : kVersion, c.at};
  }
  if (found.type == kVersion || !c.take(0, "eE")) return found;
  c.take(0, "+-");
  return c.skip(kFigure) != 0 ? Cut{kScientific, c.at} : found;
}

Tokenizer::Cut Tokenizer::compound_part(size_t at) const {
  Cursor c{text_, at, alphabet_};
  if (c.take_before("-", kInWord)) return {kBlank, c.at};
  const int classes = take_part(c);
  return classes != 0 ? Cut{by_letters(classes, kAsciiPart, kPart, kNumPart), c.at} : Cut();
}

// From behind the "<".
size_t Tokenizer::tag_end(size_t at) {
  Cursor c{text_, at, alphabet_};
  if (c.take("!--")) return comment_end(c);
  if (c.take("!D") || c.take("!d") || c.take("?x")) return attributes_end(c);
  const bool closes = c.take("/");
  const size_t start = c.at;
  if (!c.sees(kLatin, closes ? "" : ":_")) return 0;
  c.skip(kLetter | kFigure, ":_.-");
  if (c.take("/>")) return c.at;
  if (!c.sees(kSpace, ">")) return 0;
  const std::string_view name = text_.substr(start, c.at - start);
  if (equals_ignoring_case(name, "script") || equals_ignoring_case(name, "style"))
    in_script_ = !closes;
  return attributes_end(c);
}

}  // namespace quorate::sql::search
