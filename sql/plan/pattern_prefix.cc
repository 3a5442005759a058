#include "sql/plan/pattern_prefix.h"

#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"

namespace quorate::sql {
namespace {

bool is_among_characters(char c, BytesView characters) {
  return characters.find(c) != BytesView::npos;
}
bool is_beyond_ascii(char c) { return static_cast<unsigned char>(c) >= 0x80; }
bool is_ascii_letter_of_pattern(char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }

// It stops at whatever is not surely one literal character.
Bytes prefix_of_regex(BytesView pattern) {
  constexpr BytesView kSpecial = "\\^$.[]()*+?{}";
  if (!pattern.starts_with('^') || is_among_characters('|', pattern)) return {};
  pattern.remove_prefix(1);
  // SIMILAR TO puts its whole pattern into one group.
  if (pattern.starts_with("(?:") && pattern.find(')') + 2 == pattern.size() &&
      pattern.back() == '$')
    pattern.remove_prefix(3);
  Bytes prefix;
  for (size_t i = 0; i < pattern.size() && !is_beyond_ascii(pattern[i]); ++i) {
    if (pattern[i] == '\\' && i + 1 < pattern.size() &&
        is_among_characters(pattern[i + 1], kSpecial))
      ++i;
    else if (is_among_characters(pattern[i], kSpecial))
      break;
    // A comment may stand between a character and its quantifier.
    if (i + 1 < pattern.size() && is_among_characters(pattern[i + 1], "*?{(")) break;
    prefix += pattern[i];
  }
  return prefix;
}

// Only the characters without a case.
Bytes prefix_of_ilike(BytesView pattern) {
  Bytes prefix = like_prefix(pattern);
  const auto has_case = [](char c) { return is_ascii_letter_of_pattern(c) || is_beyond_ascii(c); };
  prefix.erase(std::ranges::find_if(prefix, has_case), prefix.end());
  return prefix;
}

}  // namespace

Bytes implied_like_pattern(const Expr& test) {
  if (test.kind != ExprKind::kCall || test.args.size() != 2 || test.function == nullptr ||
      test.args[0]->type.oid != oid::kText || test.args[1]->type.oid != oid::kText)
    return {};
  const std::string_view name = test.function->name;
  if (name != "textregexeq" && name != "texticlike" && name != "starts_with") return {};
  const std::optional<Datum> value = known_value(*test.args[1]);
  if (!value || value->is_null()) return {};
  const Bytes prefix = name == "textregexeq"  ? prefix_of_regex(value->as_bytes())
                       : name == "texticlike" ? prefix_of_ilike(value->as_bytes())
                                              : Bytes(value->as_bytes());
  Bytes pattern;
  for (const char c : prefix) {
    if (is_among_characters(c, "%_\\")) pattern += '\\';
    pattern += c;
  }
  return pattern.empty() ? pattern : pattern + '%';
}

}  // namespace quorate::sql
