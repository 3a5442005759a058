#include "sql/parse/passphrase.h"

#include <algorithm>

#include "sql/parse/parse.h"
#include "sql/parse/shape_scanner.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

constexpr size_t kNoSecret = std::string_view::npos;

bool is_word_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

bool has_backup_url(std::string_view text) {
  return text.find("s3://") != text.npos || text.find("file://") != text.npos;
}

// What has been read of one statement, in lower case and without "=".
class StatementSoFar {
 public:
  // Whether the token is of a backup statement, and not known to be harmless.
  bool take(const ShapeScanner& token) {
    const std::string_view last = std::exchange(last_, token.text);
    if (++count_ == 1) verb_ = token.text;
    if (ours_ && last == "passphrase") return true;
    if (token.text == ";") {
      *this = {};
      return false;
    }
    if (ours_) return !is_harmless(token, last);
    ours_ = is_word_among(verb_, {"backup", "restore"}) ||
            (count_ == 2 && is_word_among(verb_, {"show", "check", "attach"}) &&
             is_word_among(token.text, {"backup", "backups"})) ||
            is_url_after_mistyped_verb(token);
    return ours_ && !is_plain(token);
  }

 private:
  // No key in a URL, and no options behind a missing quote.
  static bool is_plain(const ShapeScanner& token) {
    return token.text.find_first_of("@?(,") == kNoSecret;
  }

  bool is_url_after_mistyped_verb(const ShapeScanner& token) const {
    return has_backup_url(token.text) &&
           !is_word_among(verb_,
                          {"(",       "alter",  "call",    "comment", "copy",   "create", "declare",
                           "delete",  "do",     "execute", "explain", "insert", "merge",  "notify",
                           "prepare", "select", "set",     "update",  "values", "with"});
  }

  bool is_harmless(const ShapeScanner& token, std::string_view last) {
    if (count_ == 2) in_names_ = is_word_among(token.text, {"table", "database", "rows"});
    if (is_word_among(token.text, {"from", "with", "("})) in_names_ = false;
    if (token.kind == ShapeScanner::kString || token.kind == ShapeScanner::kNumber)
      return is_plain(token) && is_word_among(last, {"into", "in", "from", "backup", "time",
                                                     "retention", "rate", "period", "database"});
    if (token.kind != ShapeScanner::kSymbol &&
        (in_names_ || is_word_among(last, {"into", "schema", "as"})))
      return is_plain(token);
    return is_word_among(
        token.text,
        {"(",     ")",         ",",    ".",      "into",     "in",         "cluster",    "from",
         "as",    "system",    "time", "with",   "full",     "detached",   "continuous", "true",
         "false", "retention", "rate", "period", "database", "passphrase", "new_folder", "schema"});
  }

  size_t count_ = 0;
  std::string_view verb_, last_;
  bool ours_ = false;
  bool in_names_ = false;  // of what is restored
};

size_t secret_by_tokens(std::string_view lower) {
  StatementSoFar statement;
  for (ShapeScanner s(lower); s.next();)
    if (s.kind != ShapeScanner::kSpace && s.text != "=" && statement.take(s))
      return static_cast<size_t>(s.text.data() - lower.data());
  return kNoSecret;
}

// Also inside a string, and where one keyword is mistyped or missing.
size_t connection_begins(std::string_view lower) {
  constexpr std::string_view kNoun = "subscription";
  const size_t noun = lower.find(kNoun), keyword = lower.find("connection");
  if (noun == kNoSecret && keyword == kNoSecret) return kNoSecret;
  size_t at = kNoSecret;
  if (std::min(lower.find("create"), lower.find("alter")) < noun)
    at = lower.find_first_of("'\"$=", lower.find("connection", noun));
  const size_t quote = lower.find_first_of("'\"$", std::min(noun, keyword));
  for (const std::string_view sign : {"password=", "postgres://", "postgresql://"})
    if (lower.find(sign, quote) != kNoSecret) at = std::min(at, quote);
  return at;
}

// Also in a string or comment, and after a mistyped verb.
size_t passphrase_begins(std::string_view lower) {
  constexpr std::string_view kOption = "passphrase";
  const size_t place = std::min({lower.find("backup"), lower.find("restore"), lower.find("://")});
  const size_t at = lower.find(kOption, lower.find("with", place));
  return at == kNoSecret ? at : lower.find_first_not_of(" =", at + kOption.size());
}

size_t secret_begins(std::string_view text) {
  const std::string lower = ascii_lower(text);
  const size_t verb = std::min(lower.find("backup"), lower.find("restore"));
  const size_t at = std::min(passphrase_begins(lower), connection_begins(lower));
  return verb == kNoSecret && !has_backup_url(lower) ? at : std::min(at, secret_by_tokens(lower));
}

size_t find_whole_word(std::string_view lower, std::string_view word, size_t at) {
  const auto is_letter = [lower](size_t i) {
    return i < lower.size() && (lower[i] == '_' || (lower[i] >= 'a' && lower[i] <= 'z'));
  };
  for (; (at = lower.find(word, at)) != kNoSecret; ++at) {
    const bool after_escape = at >= 2 && lower[at - 2] == '\\';  // such as \n
    if ((!is_letter(at - 1) || after_escape) && !is_letter(at + word.size())) break;
  }
  return at;
}

// The word PASSWORD after CREATE ROLE and its like, or before a value.
size_t password_keyword(std::string_view lower) {
  constexpr std::string_view kKeyword = "password";
  const auto word = [lower](std::string_view w, size_t at) {
    return find_whole_word(lower, w, at);
  };
  const size_t verb = std::min(word("create", 0), word("alter", 0));
  const size_t noun = std::min({word("role", verb), word("user", verb), word("group", verb)});
  size_t at = word(kKeyword, 0);
  for (; at < noun; at = word(kKeyword, at + 1)) {
    const size_t end = at + kKeyword.size(), next = lower.find_first_not_of(" \t\r\n", end);
    if (next != end && next != kNoSecret && (lower[next] == '\'' || lower[next] == '%')) break;
  }
  return at;
}

bool has_url_with_secret(std::string_view lower) {
  if (has_backup_url(lower) && lower.find_first_of("@?", lower.find("://")) != kNoSecret)
    return true;
  const size_t url = std::min(lower.find("postgres://"), lower.find("postgresql://"));
  return lower.find('@', url) != kNoSecret;
}

// The first string of the text, if any of its strings mentions a secret.
size_t suspect_strings_begin(std::string_view text) {
  size_t first = kNoSecret;
  for (ShapeScanner s(text); s.next();) {
    if (s.kind != ShapeScanner::kString) continue;
    first = std::min(first, static_cast<size_t>(s.text.data() - text.data()));
    if (mentions_secret(s.text)) return first;
  }
  return kNoSecret;
}

// A quick test, since every long statement comes here. Parameters such as $1 do not count.
bool may_have_string(std::string_view text) {
  for (size_t at = text.find('$'); at < text.size() - 1; at = text.find('$', at + 1))
    if (text[at + 1] < '0' || text[at + 1] > '9') return true;
  return text.find('\'') != text.npos;
}

bool may_have_routine_body(std::string_view text) {
  if (!may_have_string(text)) return false;
  std::string_view verb;
  const auto is = [](std::string_view word, std::string_view lower) {
    return std::ranges::equal(word, lower, [](char a, char b) { return (a | 0x20) == b; });
  };
  for (ShapeScanner s(text); s.next();) {
    if (s.text == ";") verb = {};
    if (s.kind != ShapeScanner::kWord) continue;
    if (verb.empty()) verb = s.text;
    if (is(verb, "do") || is(s.text, "function") || is(s.text, "procedure")) return true;
  }
  return false;
}

}  // namespace

bool mentions_secret(std::string_view string) {
  // Searching a longer one would hold up other sessions.
  constexpr size_t kSearchedBytesMax = 1u << 20;
  if (string.size() > kSearchedBytesMax) return true;
  const std::string lower = ascii_lower(string);
  return lower.find("password=") != kNoSecret || has_url_with_secret(lower) ||
         std::min({password_keyword(lower), connection_begins(lower), passphrase_begins(lower)}) !=
             kNoSecret;
}

size_t secret_of_long_body(std::string_view text, size_t size) {
  return may_have_routine_body(text.substr(0, size)) ? suspect_strings_begin(text) : kNoSecret;
}

std::string without_password(std::string text) {
  const size_t value = std::min(secret_begins(text), suspect_strings_begin(text));
  const size_t keyword = password_keyword(ascii_lower(text));
  if (keyword < value) return text.substr(0, keyword).append("PASSWORD ").append(kHiddenSecret);
  if (value != kNoSecret) text.replace(value, text.npos, kHiddenSecret);
  return text;
}

std::string without_passphrase(std::string text) {
  if (const size_t at = secret_begins(text); at != kNoSecret)
    text.replace(at, text.npos, kHiddenSecret);
  return text;
}

Status without_passphrase(Status error, std::string_view text) {
  constexpr std::string_view kNear = " at or near \"";
  const std::string_view message = error.message();
  const size_t near = message.find(kNear);
  const size_t secret = near == message.npos ? kNoSecret : secret_begins(text);
  if (secret == kNoSecret) return error;
  std::string_view quoted = message.substr(near + kNear.size());
  if (quoted.ends_with('"')) quoted.remove_suffix(1);
  const int64_t end = error.fields().position + static_cast<int64_t>(quoted.size());
  if (end <= error_position(text, static_cast<int32_t>(secret))) return error;
  return Status(error.code(), error.sqlstate(), std::string(message.substr(0, near)))
      .with_position(error.fields().position)
      .with_hint(error.fields().hint);
}

}  // namespace quorate::sql
