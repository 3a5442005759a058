#include "sql/testing/answer.h"

#include <algorithm>

namespace quorate::sql {
namespace {

std::string field_line(const char* label, const std::string& value) {
  return value.empty() ? "" : label + value + "\n";
}

std::string state_line(const Status& s) {
  return std::string(s.sqlstate().view()) + ": " + s.message() + "\n";
}

std::string short_report(const std::string& severity, const Status& s) {
  return severity + ":  " + state_line(s) + field_line("DETAIL:  ", s.fields().detail) +
         field_line("HINT:  ", s.fields().hint);
}

}  // namespace

std::string Answer::full_text(bool sort_rows) const {
  std::string out;
  for (const Notice& n : notices) out += "NOTICE " + n.status.message() + "\n";
  if (!status.ok()) {
    const Status::Fields& f = status.fields();
    return out + "ERROR " + state_line(status) + field_line("DETAIL: ", f.detail) +
           field_line("HINT: ", f.hint) +
           field_line("POSITION: ", f.position > 0 ? std::to_string(f.position) : "") +
           field_line("SCHEMA: ", f.schema) + field_line("TABLE: ", f.table) +
           field_line("COLUMN: ", f.column) + field_line("CONSTRAINT: ", f.constraint);
  }
  if (columns) out += *columns + "\n";
  std::vector<std::string> lines = rows;
  // An empty line would end the block.
  std::replace(lines.begin(), lines.end(), std::string(), std::string("''"));
  if (sort_rows) std::sort(lines.begin(), lines.end());
  for (const std::string& line : lines) out += line + "\n";
  return out + tag + "\n";
}

std::string Answer::short_text() const {
  std::string out;
  for (const Notice& n : notices) out += short_report(n.severity, n.status);
  if (!status.ok()) return out + short_report("ERROR", status);
  for (const std::string& row : rows) out += row + "\n";
  return columns && tag.starts_with("SELECT") ? out : out + tag + "\n";
}

}  // namespace quorate::sql
