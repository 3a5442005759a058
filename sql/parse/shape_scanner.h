// Unlike PostgreSQL's scanner (tokens.h), this one allocates nothing and accepts any text.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/work_meter.h"

namespace quorate::sql {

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

}  // namespace quorate::sql
