// GRANT, REVOKE, ALTER ... OWNER TO and COMMENT on large objects. They change rows and not the
// catalog, so they are no schema changes.
#pragma once

#include "sql/analyze/access/access_statement.h"

namespace quorate::sql {

struct LargeObjectOrder {
  enum class Kind : uint8_t { kPrivileges, kOwner, kComment } kind = Kind::kPrivileges;
  GrantPrivileges change;  // its `objects` are those of the statement, whatever its kind
  Oid owner = 0;
  std::string comment;  // empty: none
};

}  // namespace quorate::sql
