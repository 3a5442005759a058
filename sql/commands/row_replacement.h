// Makes the rows of one live table, with its partitions, equal to those of its earlier version.
//
// Both sets of rows are sorted and merged, so memory is bounded and only the differences are written.
// The writes keep indexes and change streams up to date, and obey all constraints except foreign keys,
// which the caller proves afterwards. They fire no triggers.
#pragma once

#include <set>

#include "sql/commands/old_rows.h"

namespace quorate::sql::commands {

struct ReplacedRows {
  uint64_t inserted = 0, updated = 0, deleted = 0;
  std::set<std::string> columns;  // in which updated rows differ
  // By sequence: the furthest of its values that the written rows may hold.
  std::map<Oid, int64_t> sequence_values;
};

// The session's transaction has locked all other writers out.
runtime::Task<Result<ReplacedRows>> replace_rows(SessionContext* session, OldRows* source,
                                                 TablePtr old, TablePtr live);

}  // namespace quorate::sql::commands
