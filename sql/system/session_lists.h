// What a session lists of itself: pg_prepared_statements and pg_cursors. Sessions of tests have
// none, so these rows are asked for by dynamic_cast of EvalContext::session.
#pragma once

#include <string>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

// Times in microseconds since 2000-01-01.
struct PreparedRow {
  std::string name, statement;
  int64_t prepared = 0;
  std::vector<Oid> parameters;
  bool from_sql = false;
};
struct CursorRow {
  std::string name, statement;
  bool holdable = false, binary = false, scrollable = false;
  int64_t created = 0;
};

class SessionLists {
 public:
  virtual ~SessionLists() = default;
  virtual std::vector<PreparedRow> prepared_statements() const = 0;
  virtual std::vector<CursorRow> cursors() const = 0;
};

}  // namespace quorate::sql
