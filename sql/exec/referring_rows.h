// Finds the children of a parent: by an index if the foreign key has one, else by a scan, which
// serves many parents at once.
#pragma once

#include "sql/exec/execution.h"

namespace quorate::sql {

// A referenced key, in the order of the step's columns. No value is null.
using KeyValues = std::vector<Datum>;
using PrimaryKeys = std::vector<Bytes>;

// How many keys one search of this step can serve.
size_t keys_per_search(const ChildStep& step);

// The rows that refer to each key. It answers for the first key, and for as many of the next ones as
// fit into memory. Of each it may give just `enough`.
runtime::Task<Result<std::vector<PrimaryKeys>>> referring_rows(ExecContext* context,
                                                               const ChildStep* step,
                                                               const std::vector<KeyValues>* keys,
                                                               size_t enough);

// A referenced key that a statement has deleted or changed. It holds the row's lock.
struct PendingChild {
  const ChildStep* step;
  KeyValues values;
  KeyValues updated;  // what it has become; empty: deleted
  bool deleted;
  std::optional<PrimaryKeys> found = {};  // by the search for an earlier one
};

// The children of `parent`. The search also serves some of `later`, so the statement's reads must not
// see what it writes until their turn.
runtime::Task<Result<PrimaryKeys>> children_of(ExecContext* context, PendingChild* parent,
                                               std::span<PendingChild> later);

}  // namespace quorate::sql
