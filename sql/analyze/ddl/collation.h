// Statements on collations. Their names are resolved when they run.
#pragma once

#include "sql/analyze/ddl.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

struct CollationStatement {
  enum class Action : uint8_t {
    kCreate,
    kDrop,
    kRename,
    kSetSchema,
    kSetOwner,
    kComment,
    kRefreshVersion,
    kRefreshDatabase  // ALTER DATABASE ... REFRESH COLLATION VERSION
  };
  Action action = Action::kCreate;
  std::vector<ObjectName> names;  // one, but for kDrop
  std::string text;               // the new name, schema or comment, or the database
  Oid owner = 0;
  // kCreate has either a source or rules.
  std::optional<ObjectName> source;
  CollationRules rules;
  std::optional<std::string> version;
  bool may_skip = false;  // IF EXISTS, IF NOT EXISTS
  bool cascade = false;
};

}  // namespace quorate::sql
