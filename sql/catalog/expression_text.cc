#include "sql/catalog/expression_text.h"

#include <algorithm>

#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

// The place of the parenthesis that closes the one at `open`; literals and quoted names are
// skipped.
size_t closing(std::string_view s, size_t open) {
  int depth = 0;
  for (size_t i = open; i < s.size(); ++i) {
    if (s[i] == '\'' || s[i] == '"') {
      size_t end = s.find(s[i], i + 1);
      if (end == std::string_view::npos) return end;
      i = end;
    } else if (s[i] == '(') {
      ++depth;
    } else if (s[i] == ')' && --depth == 0) {
      return i;
    }
  }
  return std::string_view::npos;
}

bool is_word(std::string_view s) {
  if (s.empty()) return false;
  if (s.front() == '"') return s.find('"', 1) == s.size() - 1;
  return std::all_of(s.begin(), s.end(), [](char c) {
    return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  });
}

// The boolean connective at the top of an expression's text: "AND", "OR", "NOT" or none.
std::string_view connective(std::string_view s) {
  if (s.starts_with("NOT ")) return "NOT";
  for (size_t i = 0; i < s.size(); ++i) {
    if (s[i] == '(') {
      i = closing(s, i);
      if (i == std::string_view::npos) break;
    } else if (s[i] == '\'' || s[i] == '"') {
      i = s.find(s[i], i + 1);
      if (i == std::string_view::npos) break;
    } else if (s.substr(i).starts_with(" AND ")) {
      return "AND";
    } else if (s.substr(i).starts_with(" OR ")) {
      return "OR";
    }
  }
  return {};
}

}  // namespace

std::string pretty_expression(std::string_view sql) {
  if (sql.starts_with('(') && closing(sql, 0) == sql.size() - 1)
    sql = sql.substr(1, sql.size() - 2);
  const std::string_view outer = connective(sql);
  std::string out;
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] == '\'' || sql[i] == '"') {
      size_t end = std::min(sql.find(sql[i], i + 1), sql.size() - 1);
      out.append(sql.substr(i, end - i + 1));
      i = end;
      continue;
    }
    size_t end = sql[i] == '(' ? closing(sql, i) : std::string_view::npos;
    if (end == std::string_view::npos) {
      out += sql[i];
      continue;
    }
    const std::string_view inner = sql.substr(i + 1, end - i - 1);
    const bool call = i > 0 && (is_word(sql.substr(i - 1, 1)) || sql[i - 1] == '"');
    const std::string_view within = connective(inner);
    const bool operand = !outer.empty() && outer != "NOT" && (within.empty() || within == "AND");
    const bool cast_of_word = sql.substr(end + 1).starts_with("::") && is_word(inner);
    if (!call && (cast_of_word || operand))
      out += pretty_expression(sql.substr(i, end - i + 1));
    else
      out += "(" + pretty_expression(inner) + ")";
    i = end;
  }
  return out;
}

std::string index_key_text(const TableDescriptor& table, const IndexColumn& key, bool pretty) {
  if (key.column == kRowidColumn) return "rowid";
  if (key.column != 0) return quoted_identifier(table.column(key.column)->name);
  const std::string& sql = key.expression_sql;
  const size_t open = sql.find('(');
  const bool call = open != std::string::npos && is_word(sql.substr(0, open)) &&
                    closing(sql, open) == sql.size() - 1;
  const std::string text = pretty ? pretty_expression(sql) : sql;
  return call ? text : "(" + text + ")";
}

}  // namespace quorate::sql
