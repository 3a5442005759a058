#include "sql/parse/logged_statement.h"

#include "sql/parse/passphrase.h"
#include "sql/parse/shape_scanner.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

// Finds the strings that are the value of PASSWORD, CONNECTION or a passphrase.
class SecretValues {
 public:
  // Takes each token in turn. A value may consist of several strings, with U& and UESCAPE.
  bool is_secret(const ShapeScanner& token) {
    if (token.kind == ShapeScanner::kString) return follows_keyword_;
    if (token.kind == ShapeScanner::kSpace || token.text == "=" || token.text == "&") return false;
    const std::string word = ascii_lower(token.text.substr(0, 16));
    if (word != "u" && word != "uescape")
      follows_keyword_ = word == "password" || word == "connection" || word == "passphrase";
    return false;
  }

 private:
  bool follows_keyword_ = false;
};

bool has_suspect_string(std::string_view sql) {
  SecretValues values;
  for (ShapeScanner s(sql); s.next();) {
    const bool hidden_anyway = values.is_secret(s);
    if (!hidden_anyway && s.kind == ShapeScanner::kString && mentions_secret(s.text)) return true;
  }
  return false;
}

std::string_view whole_characters(std::string_view text, size_t size) {
  while (size > 0 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;
  return text.substr(0, size);
}

// Keeps every name, and of the rest as much as there is room for.
class LoggedText {
 public:
  void add_name(std::string_view name) {
    text_ += std::exchange(gap_, {});
    text_ += whole_characters(name, kNameBytesMax);
  }
  void add_other(std::string_view token) {
    if (gap_.empty() && text_.size() < kWholeBytesMax) {
      const std::string_view shown = whole_characters(token, kWholeBytesMax - text_.size());
      text_ += shown;
      if (shown.size() < token.size()) gap_ = kLeftOut;
    } else if (gap_ != kLeftOut && gap_.size() + token.size() < kLeftOut.size()) {
      gap_ += token;
    } else {
      gap_ = kLeftOut;
    }
  }
  std::string finish() { return std::move(text_ += gap_); }

 private:
  static constexpr size_t kWholeBytesMax = 2000;
  // Only 63 bytes of a name count, but each may be written as a Unicode escape.
  static constexpr size_t kNameBytesMax = 1024;
  static constexpr std::string_view kLeftOut = " ... ";

  std::string text_;
  std::string gap_;  // what stands between the last name and the next, once the text is long
};

}  // namespace

std::string logged_statement(std::string_view sql, LoggedComments comments) {
  const bool hides_all_strings = has_suspect_string(sql);
  SecretValues values;
  LoggedText out;
  bool begun = false, spaced = false;
  for (ShapeScanner s(sql); s.next();) {
    const bool secret = values.is_secret(s);
    if (s.kind == ShapeScanner::kSpace &&
        (comments == LoggedComments::kDropped || (s.text.size() > 1 && mentions_secret(s.text)))) {
      spaced = begun;
      continue;
    }
    begun = true;
    if (std::exchange(spaced, false)) out.add_other(" ");
    if (s.kind == ShapeScanner::kWord || s.kind == ShapeScanner::kQuotedName)
      out.add_name(s.text);
    else if (s.kind == ShapeScanner::kString && (secret || hides_all_strings))
      out.add_other(kHiddenSecret);
    else
      out.add_other(s.text);
  }
  return out.finish();
}

}  // namespace quorate::sql
