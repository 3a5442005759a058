// The parents that the rows which a statement writes into one table must have. They are looked for at
// the end of the statement, with a share lock at every isolation level. Deferred checks are left to the
// transaction (deferred_checks.h).
#pragma once

#include <absl/container/flat_hash_set.h>

#include "sql/exec/write/foreign_keys.h"
#include "sql/exec/write/row_target.h"

namespace quorate::sql {

class ParentChecks {
 public:
  // By constraint and primary key, the pending checks of rows that an action may write again.
  using Places = std::map<std::pair<Oid, Bytes>, std::pair<ParentChecks*, size_t>>;

  ParentChecks(StatementWrites& statement, const RowTarget& table);
  ParentChecks(const ParentChecks&) = delete;

  Status note_change(KeyedRow old, KeyedRow row);
  // A check with an `error` of its own is never deferred. One without the row's key is never withdrawn.
  Status add(const ParentStep& step, KeyedRow row, Status error = {});
  size_t size() const { return pending_.size(); }
  runtime::Task<Status> run();

 private:
  struct Pending {
    const ParentStep* step;  // null: withdrawn
    std::vector<Datum> values;
    ParentKeys keys;
    Status error;  // if none is there; ok: the usual one
  };

  Status note_nulls(const ParentStep& step, std::span<const Datum> row);
  Status lock_partitions(const ParentStep& step, const ParentKeys& keys);
  bool withdraw(const ParentStep& step, BytesView key);

  StatementWrites& statement_;
  ExecContext& context_;
  const RowTarget& table_;
  const TableWrite& write_;
  std::vector<Pending> pending_;
  absl::flat_hash_set<ParentKeys> known_;  // keys in pending_
  std::set<Oid> locked_partitions_;
};

}  // namespace quorate::sql
