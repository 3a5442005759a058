// The checks that a transaction has put off, and its SET CONSTRAINTS modes.
//
// A foreign key's check names a constraint and a key. It passes if the parent has that key or no child refers to it when the check runs, so it does not matter what became of the row that caused it. Its reads are those of an immediate check: proved at commit at every isolation level.
#pragma once

#include <absl/container/flat_hash_set.h>

#include "sql/exec/execution.h"
#include "sql/plan/planner.h"

namespace quorate::sql {

class DeferredChecks {
 public:
  enum class Side : uint8_t {
    kChild,  // of a foreign key: which was written
    kParent,
    kNulls,   // MATCH FULL: a child has some nulls; the key is its row's
    kUnique,  // the key is a unique_prefix(), or for an exclusion constraint the row's
    kTrigger
  };
  struct Modes {
    std::optional<bool> all;
    std::map<Oid, bool> named;
  };
  struct Mark {
    size_t checks = 0;
    uint64_t round = 0;
    Modes modes;
  };

  // `constraints` empty: all.
  void set_mode(const std::vector<Oid>& constraints, bool deferred);
  // Of a deferrable constraint.
  bool is_deferred(const Deferral& deferral) const;

  // 53200 when the checks outgrow the memory of a statement.
  Status add(const Deferral& deferral, Side side, const TableDescriptor& table,
             std::span<const Datum> row);
  Status add_key(const Deferral& deferral, Side side, Oid written, Bytes key);
  // A firing of a constraint trigger. `rows`: the old one, then the new one.
  Status add_trigger(const TableDescriptor& table, Oid trigger, TriggerEvent event,
                     std::span<const Datum> rows);
  bool has_triggers(size_t since = 0) const;
  // Fires those of `constraints` (empty: all), and those that they add. Before run(), on a fiber.
  Status run_triggers(const std::vector<Oid>& constraints, const CatalogPtr& catalog,
                      Routines* routines);
  // Whether run() evaluates expressions of an index. They may call routines, so it needs a fiber.
  bool evaluates(const CatalogSnapshot& catalog) const;
  bool empty() const { return checks_.empty(); }
  // Whether a write to the table has left a check.
  bool pending_on(Oid table) const;
  // Both ends of the foreign keys whose checks are pending, with their partitions. Sorted.
  TableUses tables_read(const CatalogSnapshot& catalog) const;
  // Runs the checks of `constraints` (empty: all), as a statement of its own. 23503, 23505.
  runtime::Task<Status> run(std::vector<Oid> constraints, const PlanContext* tables,
                            ExecContext* context);

  // Checks that have passed since the mark are pending again after a rollback to it.
  Mark mark() const { return {checks_.size(), round_, modes_}; }
  void rollback_to(const Mark& mark);
  // Only where no mark is held.
  void forget_passed();
  // When the transaction starts over: the modes stay.
  void forget_checks();
  void reset() {
    forget_checks();
    modes_ = {};
  }

 private:
  struct Check {
    Oid child = 0, constraint = 0, written = 0;
    Side side = Side::kChild;
    uint64_t passed_in = 0;  // the round; 0: pending
    Bytes key;               // the values, each with its type and length
    size_t bytes() const { return 2 * sizeof(Check) + key.size(); }
  };
  struct Failure {
    size_t check = SIZE_MAX;
    Status error;
  };
  // Runs checks of one constraint. Keeps the earliest violation in `failure`.
  runtime::Task<Status> run_group(const std::vector<size_t>* group, const PlanContext* tables,
                                  ExecContext* context, Failure* failure);
  runtime::Task<Status> run_unique(const std::vector<size_t>* group, const PlanContext* tables,
                                   ExecContext* context);

  Modes modes_;
  std::vector<Check> checks_;
  absl::flat_hash_set<std::tuple<Oid, Side, Bytes>> recent_;  // pending checks, to skip repeats
  uint64_t round_ = 0;                                        // calls of run()
  StatementMemory memory_;
};

}  // namespace quorate::sql
