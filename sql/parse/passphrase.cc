#include "sql/parse/passphrase.h"

#include <algorithm>

#include "sql/parse/parse.h"
#include "sql/parse/shape_scanner.h"
#include "values/types/date_time_fields.h"

namespace quorate::sql {
namespace {

constexpr size_t kNoSecret = std::string_view::npos;

bool is_word_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// The first token of a backup statement that is not known to be harmless.
size_t secret_by_tokens(std::string_view lower) {
  bool ours = false;
  size_t count = 0;         // of the statement's tokens
  std::string_view before;  // the last one but "="
  for (ShapeScanner s(lower); s.next();) {
    if (s.kind == ShapeScanner::kSpace || s.text == "=") continue;
    const std::string_view last = std::exchange(before, s.text);
    if (!ours || (s.text == ";" && last != "passphrase")) {
      count = s.text == ";" ? 0 : count + 1;
      ours = (count == 1 && is_word_among(s.text, {"backup", "restore"})) ||
             (count == 2 && is_word_among(last, {"show", "check", "attach"}) &&
              is_word_among(s.text, {"backup", "backups"}));
      continue;
    }
    const bool harmless =
        s.kind == ShapeScanner::kString || s.kind == ShapeScanner::kNumber
            ? is_word_among(last, {"into", "in", "from", "backup", "time", "retention", "rate"}) &&
                  s.text.find_first_of("@?(,") == kNoSecret
            : is_word_among(s.text, {"(", ")", ",", "into", "in", "cluster", "from", "as", "of",
                                     "system", "time", "with", "full", "detached", "true", "false",
                                     "retention", "rate", "passphrase"});
    if (!harmless || last == "passphrase") return static_cast<size_t>(s.text.data() - lower.data());
  }
  return kNoSecret;
}

size_t secret_begins(std::string_view text) {
  constexpr std::string_view kOption = "passphrase";
  const std::string lower = ascii_lower(text);
  const size_t verb = std::min(lower.find("backup"), lower.find("restore"));
  // Also in a string or comment, and after a mistyped verb.
  size_t at = lower.find(kOption, lower.find("with", std::min(verb, lower.find("://"))));
  if (at != kNoSecret) at = lower.find_first_not_of(" =", at + kOption.size());
  return verb == kNoSecret ? at : std::min(at, secret_by_tokens(lower));
}

}  // namespace

std::string without_passphrase(std::string text) {
  if (const size_t at = secret_begins(text); at != kNoSecret)
    text.replace(at, text.npos, "********");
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
