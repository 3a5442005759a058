// The result of one statement, and its text in the two notations of tests/sqllogic.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/status.h"

namespace quorate::sql {

struct Answer {
  struct Notice {
    std::string severity;
    Status status;
  };
  std::vector<Notice> notices;
  Status status;
  // These are empty after an error.
  std::optional<std::string> columns;  // "name:type OID|...", if the statement returns rows
  std::vector<std::string> rows;       // "value|NULL|..."
  std::string tag;

  // As in *.txt: columns, rows and tag, or the error with all its fields.
  std::string full_text(bool sort_rows = false) const;
  // As in *.slt, and as psql -At prints it: rows, and the tag unless it is SELECT's.
  std::string short_text() const;
};

}  // namespace quorate::sql
