// All that one INSERT, UPDATE, DELETE, MERGE or COPY writes: into its own target, into the partitions
// below it, and by the actions of foreign keys. It has what these share, and ends the statement.
#pragma once

#include <absl/container/inlined_vector.h>

#include "sql/exec/write/key_actions.h"
#include "sql/exec/write/unique_keys.h"

namespace quorate::sql {

class StatementWrites {
 public:
  // What the writing parts of a WITH have in common.
  struct Shared {
    UniqueKeys::Known keys;
    ParentChecks::Places checks;
    TableTriggers::Statements triggers;
  };

  StatementWrites(const TableWrite& write, ExecContext& context);
  StatementWrites(const StatementWrites&) = delete;

  // --- for the statement ---
  RowTarget& target() { return *target_; }
  UniqueKeys& keys() { return keys_; }
  // For a part of a WITH, before begin().
  void join(Shared* with);
  // Fires the BEFORE STATEMENT triggers.
  Status begin();
  void begin_without_statement_triggers();
  // Whether a trigger has cancelled the row that a target was given last.
  bool skipped() const { return skipped_; }
  bool may_load() const { return !write_.remembers_rows && !keys_.is_shared() && !has_triggers(); }
  bool has_exclusions() const { return has_exclusions_; }
  // 42501 unless row-level security allows it. New rows are tested without being asked.
  Status check_policies(PolicyRow which, std::span<const Datum> row) const;
  // Between batches: keeps the statement's memory bounded.
  runtime::Task<Status> relieve();
  // Between rows: with a GIN index, one batch may write more than memory holds.
  bool has_many_entries() const { return gin_entries_ >= kGinEntriesPerRelief; }
  runtime::Task<Status> relieve_entries();
  // The end of the statement: foreign keys are checked, their actions carried out, and AFTER triggers
  // fired. `later_parts`: the other parts of its WITH.
  runtime::Task<Status> finish(std::span<StatementWrites* const> later_parts = {});

  // --- for its targets ---
  ExecContext& context() const { return context_; }
  TableWriter& table(const TableWrite& write) {
    return static_cast<TableWriter&>(target_for(write));
  }
  PartitionRouter& router(const TableWrite& write) {
    return static_cast<PartitionRouter&>(target_for(write));
  }
  KeyActions& actions() { return actions_; }
  ParentChecks::Places& places_of_checks() { return *places_; }
  bool has_triggers() const { return target_->triggers() != nullptr; }
  // The actions of foreign keys ignore them.
  bool has_policies() const { return !write_.policies.empty() && !finishing_; }
  bool is_finishing() const { return finishing_; }
  // Whether an action may write rows that the statement has written.
  bool may_write_rows_again() const {
    return write_.remembers_rows && write_.events != static_cast<uint8_t>(TriggerEvent::kInsert);
  }
  bool is_deferred(const Deferral& deferral) const;
  void set_skipped(bool skipped) { skipped_ = skipped; }
  void note_loaded_row() { has_loaded_ = true; }
  void note_gin_entries(size_t count) { gin_entries_ += count; }

 private:
  static constexpr size_t kGinEntriesPerRelief = 16384;

  RowTarget& target_for(const TableWrite& write);
  void add_table(TableWriter* table);
  // Makes the failure of a loaded row whose key is taken a 23505.
  Status naming_taken_key(Status sent) const;
  runtime::Task<Status> check_exclusions();
  runtime::Task<Status> check_parents();
  bool has_parents_to_check(size_t least = 1) const;
  Status fire_before_actions();
  Status finish_triggers();

  const TableWrite& write_;
  ExecContext& context_;
  UniqueKeys keys_{context_};
  KeyActions actions_{*this, context_};
  ParentChecks::Places own_places_;
  ParentChecks::Places* places_ = &own_places_;
  // The statement's own target is one of these two.
  std::optional<TableWriter> own_table_;
  std::optional<PartitionRouter> own_router_;
  RowTarget* target_ = nullptr;
  std::map<const TableWrite*, std::unique_ptr<RowTarget>> others_;
  absl::InlinedVector<RowTarget*, 1> targets_;   // oldest first
  absl::InlinedVector<TableWriter*, 1> tables_;  // those of them that are no routers
  size_t gin_entries_ = 0;                       // since relieve_entries()
  bool skipped_ = false, has_loaded_ = false, has_exclusions_ = false, finishing_ = false;
};

}  // namespace quorate::sql
