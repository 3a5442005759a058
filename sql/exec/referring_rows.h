// Finds the children of a parent: by an index if the foreign key has one, else by a scan, which
// serves many parents at once.
#pragma once

#include <map>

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
                                                               std::vector<KeyValues> keys,
                                                               size_t enough);

// A referenced key that a statement has deleted or changed. It holds the row's lock.
struct PendingChild {
  const TableWrite* parent;
  const ChildStep* step;
  KeyValues values;
  KeyValues updated;  // what it has become; empty: deleted
  bool deleted;

  ForeignKeyAction action() const { return deleted ? step->on_delete : step->on_update; }
  bool writes() const {
    return action() != ForeignKeyAction::kNoAction && action() != ForeignKeyAction::kRestrict;
  }
};

class SoughtKeys;

// The searches of one statement. It keeps what a scan has found for later parents.
class ChildSearch {
 public:
  explicit ChildSearch(ExecContext* context);
  ~ChildSearch();

  // All children of `parent` if its action writes, else at least one. The caller asks for `later`
  // next, in that order, and tells of every write until then.
  runtime::Task<Result<PrimaryKeys>> children_of(const PendingChild* parent,
                                                 std::span<const PendingChild> later);
  void note_removed(Oid table, BytesView primary, std::span<const Datum> row);
  void note_written(Oid table, BytesView primary, std::span<const Datum> row);

 private:
  ExecContext* context_;
  std::map<Oid, std::map<const ChildStep*, std::unique_ptr<SoughtKeys>>> scans_;  // by child
  size_t scans_kept_ = 0;
};

}  // namespace quorate::sql
