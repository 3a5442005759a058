// Keeps the exclusion constraints of a table that is written (safety: exclusion).
//
// A check locks the row's extent, and so waits for open transactions that have written a rival. It
// then searches the index in a snapshot of the present, at every isolation level. The commit proves
// that no entry has come which the search would have found. So a lost lock costs only a 40001.
#pragma once

#include "sql/exec/execution.h"
#include "sql/exec/write/exclusion.h"

namespace quorate::sql {

// 23P01 if one of these rows, which the transaction wrote in this order, conflicts with another.
runtime::Task<Status> check_exclusion(ExecContext* context, const Exclusion* exclusion,
                                      const std::string* schema, std::vector<Bytes> keys);

// Of one statement.
class ExclusionChecks {
 public:
  // Null if the table has no such constraint.
  static std::unique_ptr<ExclusionChecks> of(const TableWrite& write, ExecContext& context);
  ExclusionChecks(const TableWrite& write, ExecContext& context);

  // After a row is written. `changed`: the columns that an update has changed.
  Status note(const Bytes& key, const std::vector<bool>* changed = nullptr);
  // Whether a load should be interrupted for run().
  bool is_full() const;
  // Checks the noted rows. Deferrable constraints wait for the end of the statement.
  runtime::Task<Status> run(bool at_end);
  // ON CONFLICT DO NOTHING, before the row is written. `arbiters` empty: all.
  runtime::Task<Result<bool>> excludes(const Bytes* key, std::span<const Datum> columns,
                                       std::span<const uint32_t> arbiters);

 private:
  struct Constraint {
    uint32_t index;
    Exclusion exclusion;
    std::vector<Bytes> noted = {};
    Bytes cleared = {};  // the row that excludes() has just checked
  };

  const TableWrite& write_;
  ExecContext& context_;
  HeldMemory held_;
  std::vector<Constraint> constraints_;
};

}  // namespace quorate::sql
