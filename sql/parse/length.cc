#include "sql/parse/length.h"

#include <algorithm>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

class TokenSkipper {
 public:
  explicit TokenSkipper(std::string_view sql) : rest_(sql) {}

  // False at the end.
  bool next() {
    count_work(kItemWork);
    skip(rest_.find_first_not_of(" \t\n\r\f"));
    if (rest_.empty()) return false;
    if (rest_.starts_with("--")) {
      skip(rest_.find_first_of("\n\r"));
      return true;
    }
    count_rescan();
    // A string that follows E'...' on a later line continues it.
    escapes_ = escapes_ && rest_[0] == '\'';
    if (take("E'") || take("e'")) {
      escapes_ = true;
      skip_quoted("'");
    } else if (take("'")) {
      skip_quoted("'");
    } else if (take("\"")) {
      skip_quoted("\"");
    } else if (take("/*")) {
      skip_comment();
    } else if (rest_[0] == '$') {
      skip_dollars();
    } else if (letter(rest_[0])) {
      skip(run([](char c) { return letter(c) || digit(c) || c == '$'; }));
    } else {
      skip(digit(rest_[0]) ? run(digit) : 1);
    }
    return true;
  }
  // The scanner reads a run of operator characters to its end for each token or comment in it.
  uint64_t rescanned() const { return rescanned_; }

 private:
  void count_rescan() {
    constexpr std::string_view kOperatorCharacters = "+-*/<>=~!@#%^&|`?";
    if (rest_.size() <= behind_run_)
      behind_run_ =
          rest_.size() - std::min(rest_.find_first_not_of(kOperatorCharacters), rest_.size());
    rescanned_ += rest_.size() - behind_run_;
  }
  static bool digit(char c) { return c >= '0' && c <= '9'; }
  static bool letter(char c) {
    return (c & 0x80) != 0 || c == '_' || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
  }
  // The first character and those behind it that belong.
  size_t run(bool (*belongs)(char)) const {
    size_t size = 1;
    while (size < rest_.size() && belongs(rest_[size])) ++size;
    return size;
  }
  void skip(size_t size) { rest_.remove_prefix(std::min(size, rest_.size())); }
  bool take(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    skip(text.size());
    return true;
  }

  void skip_quoted(std::string_view quote) {
    do {
      while (!rest_.empty() && rest_[0] != quote[0]) {
        count_work(kByteWork);
        skip(escapes_ && rest_[0] == '\\' ? 2 : 1);
      }
      skip(1);
    } while (take(quote));
  }
  void skip_comment() {
    for (size_t depth = 1; depth > 0 && !rest_.empty();) {
      count_work(kByteWork);
      if (take("/*")) {
        count_rescan();
        ++depth;
      } else if (take("*/")) {
        --depth;
      } else {
        skip(1);
      }
    }
  }
  void skip_dollars() {
    const size_t size = run([](char c) { return letter(c) || digit(c); });
    if (size == rest_.size() || rest_[size] != '$' || digit(rest_[1])) return skip(run(digit));
    const std::string_view tag = rest_.substr(0, size + 1);
    skip(tag.size());
    skip(rest_.find(tag));
    skip(tag.size());
  }

  std::string_view rest_;
  bool escapes_ = false;
  size_t behind_run_ = SIZE_MAX;  // bytes that follow the last run
  uint64_t rescanned_ = 0;
};

bool has_more_tokens(std::string_view sql, uint64_t limit) {
  if (sql.size() <= limit) return false;
  TokenSkipper tokens(sql);
  for (uint64_t count = 0; count <= limit; ++count)
    if (!tokens.next()) return false;
  return true;
}

bool has_long_operator_runs(std::string_view sql) {
  constexpr uint64_t kRunMax = 6000, kRescannedMax = kRunMax * kRunMax / 2;
  if (sql.size() <= kRunMax) return false;
  for (TokenSkipper tokens(sql); tokens.next();)
    if (tokens.rescanned() > kRescannedMax + 2 * sql.size()) return true;
  return false;
}

}  // namespace

size_t count_tokens(std::string_view sql) {
  size_t count = 0;
  for (TokenSkipper tokens(sql); tokens.next();) ++count;
  return count;
}

size_t library_bytes(std::string_view sql) {
  constexpr size_t kBytesPerToken = 400, kCopiesOfText = 5;
  return count_tokens(sql) * kBytesPerToken + sql.size() * kCopiesOfText;
}

Status check_length(std::string_view sql) {
  if (has_more_tokens(sql, kTokensMax))
    return resource_exhausted("statement is too long")
        .with_detail("A query string can have at most " + std::to_string(kTokensMax) + " tokens.")
        .with_hint("Send several statements, or use COPY.");
  if (has_long_operator_runs(sql))
    return resource_exhausted("too many operators or comments in a row",
                              sqlstate::kStatementTooComplex)
        .with_hint("Put spaces between them.");
  return {};
}

}  // namespace quorate::sql
