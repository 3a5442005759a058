#include "sql/parse/statement_shape.h"

#include <algorithm>
#include <charconv>

#include "sql/parse/shape_scanner.h"

namespace quorate::sql {
namespace {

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
