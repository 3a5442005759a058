#include "sql/parse/statement_shape.h"

#include <algorithm>
#include <charconv>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

// Unlike PostgreSQL's scanner (tokens.h), this one allocates nothing and accepts any text.
class ShapeScanner {
 public:
  enum Kind : uint8_t { kSpace, kWord, kQuotedName, kString, kNumber, kParameter, kSymbol };
  explicit ShapeScanner(std::string_view sql) : sql_(sql) {}

  bool next() {
    if (at_ >= sql_.size()) return false;
    const size_t begin = at_;
    kind = scan();
    text = sql_.substr(begin, at_ - begin);
    // Short texts are also read while the list of sessions is walked, where nothing may pause.
    if (sql_.size() > kWorkPerLook) count_work(kItemWork + text.size());
    // An E'' string may continue on the next line.
    if (kind != kSpace && kind != kString) escapes_ = false;
    if (kind != kSpace) after_operator_ = kind == kSymbol && text != ")" && text != "]";
    return true;
  }
  static bool is_space(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f';
  }

  Kind kind = kSpace;  // comments are space
  std::string_view text;

 private:
  char peek(size_t ahead = 0) const { return at_ + ahead < sql_.size() ? sql_[at_ + ahead] : '\0'; }
  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  static bool is_letter(char c) {
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || (c & 0x80) != 0;
  }
  void skip_past(std::string_view end) {
    at_ = std::min(sql_.find(end, at_), sql_.size()) + end.size();
  }

  Kind scan() {
    const char c = sql_[at_++];
    if (is_space(c)) return kSpace;
    if (c == '-' && peek() == '-') {
      at_ = std::min(sql_.find_first_of("\r\n", at_), sql_.size());
      return kSpace;
    }
    if (c == '/' && peek() == '*') return comment();
    if (c == '\'') return string();
    if (c == '$') return dollar();
    if (c == '"') {
      skip_past("\"");
      return kQuotedName;
    }
    if (is_digit(c) || ((c == '.' || (c == '-' && after_operator_)) && is_digit(peek())))
      return number();
    if (!is_letter(c)) return kSymbol;
    if (peek() == '\'' && std::string_view("eEbBxXnN").find(c) != std::string_view::npos) {
      escapes_ = (c | 0x20) == 'e';
      ++at_;
      return string();
    }
    while (is_letter(peek()) || is_digit(peek()) || peek() == '$') ++at_;
    return kWord;
  }

  Kind comment() {
    ++at_;
    for (size_t depth = 1; depth > 0; ++at_) {
      if (at_ >= sql_.size()) return kString;  // unterminated: neither shown nor ignored
      const bool opens = peek() == '/' && peek(1) == '*';
      if (!opens && (peek() != '*' || peek(1) != '/')) continue;
      depth = opens ? depth + 1 : depth - 1;
      ++at_;
    }
    return kSpace;
  }

  Kind string() {
    while (at_ < sql_.size()) {
      const char c = sql_[at_++];
      if (c == '\'' && peek() != '\'') break;
      if (c == '\'' || (c == '\\' && escapes_)) ++at_;
    }
    return kString;
  }

  Kind dollar() {
    if (is_digit(peek())) {
      while (is_digit(peek())) ++at_;
      return kParameter;
    }
    size_t tag = 0;
    while (is_letter(peek(tag)) || is_digit(peek(tag))) ++tag;
    if (peek(tag) != '$') return kSymbol;
    const std::string_view quote = sql_.substr(at_ - 1, tag + 2);
    at_ += tag + 1;
    skip_past(quote);
    return kString;
  }

  Kind number() {
    while (is_digit(peek()) || peek() == '.') ++at_;
    const size_t exponent = peek(1) == '+' || peek(1) == '-' ? 2 : 1;
    if ((peek() | 0x20) == 'e' && is_digit(peek(exponent)))
      for (at_ += exponent; is_digit(peek());) ++at_;
    return kNumber;
  }

  std::string_view sql_;
  size_t at_ = 0;
  bool escapes_ = false, after_operator_ = false;
};

uint32_t highest_parameter(std::string_view sql) {
  uint32_t highest = 0;
  if (sql.find('$') == sql.npos) return highest;
  for (ShapeScanner s(sql); s.next();) {
    uint32_t n = 0;
    if (s.kind == ShapeScanner::kParameter)
      std::from_chars(s.text.data() + 1, s.text.data() + s.text.size(), n);
    highest = std::max(highest, n);
  }
  return highest;
}

}  // namespace

StatementShape statement_shape(std::string_view sql, bool numbers) {
  constexpr size_t kMax = StatementShape::kTextBytesMax;
  StatementShape out;
  uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  const auto mix = [&hash](int c) { hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3; };
  uint32_t parameter = highest_parameter(sql);
  bool spaced = false;
  for (ShapeScanner s(sql); s.next(); spaced = s.kind == ShapeScanner::kSpace) {
    if (s.kind == ShapeScanner::kSpace) continue;
    const bool constant =
        s.kind == ShapeScanner::kString || (numbers && s.kind == ShapeScanner::kNumber);
    if (!constant && s.kind != ShapeScanner::kParameter)
      for (char c : s.text) mix(s.kind == ShapeScanner::kWord && c >= 'A' && c <= 'Z' ? c + 32 : c);
    mix(0);
    if (out.text.size() > kMax) continue;
    if (spaced && !out.text.empty()) out.text += ' ';
    if (constant)
      out.text.append(1, '$').append(std::to_string(++parameter));
    else
      out.text += s.text.substr(0, kMax + 1);
  }
  size_t size = std::min(out.text.size(), kMax);
  while (size > 0 && (out.text[size] & 0xc0) == 0x80) --size;  // at a whole character
  out.text.resize(size);
  out.id = std::max<uint64_t>(hash, 1);
  return out;
}

std::string without_strings(std::string_view text) {
  std::string out;
  for (ShapeScanner s(text); s.next();) out += s.kind == ShapeScanner::kString ? "'?'" : s.text;
  return out;
}

bool has_outer_comment(std::string_view sql) {
  while (!sql.empty() && ShapeScanner::is_space(sql.front())) sql.remove_prefix(1);
  while (!sql.empty() && (ShapeScanner::is_space(sql.back()) || sql.back() == ';'))
    sql.remove_suffix(1);
  return sql.starts_with("/*") || sql.ends_with("*/");
}

std::string_view without_outer_comments(std::string_view sql) {
  if (!has_outer_comment(sql)) return sql;
  const char *begin = nullptr, *end = nullptr;
  for (ShapeScanner s(sql); s.next();) {
    if (s.kind == ShapeScanner::kSpace || s.text == ";") continue;
    if (begin == nullptr) begin = s.text.data();
    end = s.text.data() + s.text.size();
  }
  return begin == nullptr ? sql : std::string_view(begin, end);
}

}  // namespace quorate::sql
