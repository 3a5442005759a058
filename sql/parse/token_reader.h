// For the statements that we parse by hand (own_statements.h).
#pragma once

#include <algorithm>
#include <charconv>
#include <span>

#include "sql/parse/own_statements.h"
#include "sql/parse/parse.h"
#include "sql/parse/tokens.h"

namespace quorate::sql {

// The tokens of one statement, with its semicolon if it has one.
class TokenReader {
 public:
  TokenReader(std::string_view sql, std::span<const ScannedToken> tokens)
      : sql_(sql), tokens_(tokens) {}

  bool at_end() const;
  bool is(int kind) const { return at_ < tokens_.size() && tokens_[at_].kind == kind; }
  // Where the next token begins, and where the last one ended.
  size_t position() const { return at_ < tokens_.size() ? tokens_[at_].start : sql_.size(); }
  size_t last_end() const { return tokens_[at_ - 1].end; }
  std::string_view text_since(size_t begin) const { return sql_.substr(begin, last_end() - begin); }

  // These pass over the next token if it is what they name.
  bool take(int kind) { return advance_if(is(kind)); }
  // `word` is in lower case. It need not be a keyword of PostgreSQL, and may not be quoted.
  bool take_word(std::string_view word) {
    const auto same = [](char written, char letter) { return (written | 0x20) == letter; };
    return advance_if(!at_end() && std::ranges::equal(text(), word, same));
  }
  // Stops at the first that is missing.
  bool take_words(std::initializer_list<std::string_view> words) {
    return std::ranges::all_of(words, [this](std::string_view word) { return take_word(word); });
  }
  // Any keyword counts: the grammar tells later which of them may be names.
  bool take_identifier();
  // Digits alone.
  bool take_number(uint64_t* out) {
    if (at_end()) return false;
    const std::string_view digits = text();
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), *out);
    return advance_if(error == std::errc() && end == digits.data() + digits.size());
  }
  void skip() { ++at_; }

  // PostgreSQL's error at the next token.
  Status unexpected() const {
    const int32_t at = error_position(sql_, static_cast<int32_t>(position()));
    if (at_ == tokens_.size()) return parse_error("syntax error at end of input", at);
    return parse_error("syntax error at or near \"" + std::string(text()) + "\"", at);
  }
  // Of an error in a part of the text that was parsed behind `prefix_size` other characters.
  Status placed(Status error, size_t begin, size_t prefix_size) const {
    const int32_t inside = error.fields().position - 1 - static_cast<int32_t>(prefix_size);
    const int32_t at = error_position(sql_, static_cast<int32_t>(begin)) + std::max(inside, 0);
    return std::move(error).with_position(at);
  }

 private:
  std::string_view text() const {
    return sql_.substr(tokens_[at_].start, tokens_[at_].end - tokens_[at_].start);
  }
  bool advance_if(bool matches) {
    at_ += matches;
    return matches;
  }

  const std::string_view sql_;
  const std::span<const ScannedToken> tokens_;
  size_t at_ = 0;
};

bool skip_qualified_name(TokenReader& in);
Result<QualifiedName> read_qualified_name(TokenReader& in);

}  // namespace quorate::sql
