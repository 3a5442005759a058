// Writes the rows of one table for one statement: their checks, index entries and triggers.
#pragma once

#include "sql/catalog/large_value_writer.h"
#include "sql/exec/write/exclusion_checks.h"
#include "sql/exec/write/parent_checks.h"
#include "sql/exec/write/row_entries.h"

namespace quorate::sql {

class PartitionRouter;
struct PartitionLeaf;      // sql/plan/partition_tree.h
enum class Use : uint8_t;  // sql/statistics/usage.h

// How a row has come to the writer of a partition. Without a router: directly.
struct Route {
  PartitionRouter* router = nullptr;
  const PartitionLeaf* leaf = nullptr;
  bool moves = false;  // the row is on its way between two partitions
};

class TableWriter final : public RowTarget {
 public:
  TableWriter(StatementWrites& statement, const TableWrite& write, const RowTarget* first);

  Status prepare(NewRow* row) override { return prepare(row, {}); }
  bool may_try_prepare() const override;
  bool try_prepare(NewRow* row) override;
  Status insert(const NewRow& row) override { return insert(row, {}); }
  Status load(const NewRow& row) override;
  runtime::Task<Result<bool>> is_excluded(const NewRow* row,
                                          std::span<const uint32_t> arbiters) override;
  runtime::Task<Status> update(Row old, Version version, NewRow* updated) override {
    return update(old, version, updated, {});
  }
  runtime::Task<Status> remove(Row old, Version version) override {
    return remove(old, version, {});
  }
  Status foresee_update(Row old, std::vector<Datum> updated) override {
    return foresee_update(old, std::move(updated), {});
  }

  Status prepare(NewRow* row, Route via);
  Status insert(const NewRow& row, Route via);
  runtime::Task<Status> update(Row old, Version version, NewRow* updated, Route via);
  runtime::Task<Status> remove(Row old, Version version, Route via);
  Status foresee_update(Row old, std::vector<Datum> updated, Route via);
  // Notes the unique keys that the row will get, but for those in `before`.
  Status foresee_keys(Row row, const ChangedColumns* changed, std::span<const IndexEntry> before);

  // --- what is checked later ---
  ParentChecks& parents() { return parents_; }
  ExclusionChecks* exclusions() { return exclusions_.get(); }  // null: it has no such constraint
  bool has_deferrable_keys() const { return !unique_prefixes_.empty(); }
  runtime::Task<Status> check_deferrable_keys();

 private:
  std::string failing_row(Row row, Route via) const;
  Status check_row(Row row, PolicyRow which, Route via) const;
  Status after_row(TriggerEvent event, Row old, Row row, Route via);
  Status check_unchanged(TriggerEvent event, Row old);

  runtime::Task<Status> lock_exclusively(Bytes key);
  // While a unique index is built, rows with the same key may exist. This drops the entries that
  // belong to another row.
  runtime::Task<Status> keep_own_entries(std::vector<IndexEntry>* removals);
  bool may_be_shared(const IndexEntry& e) const {
    return e.probed && write_.table->indexes[e.index].state != SchemaState::kPublic;
  }
  Status replace_entries(std::span<const IndexEntry> before, std::span<const IndexEntry> after,
                         Version version, const ChangedColumns& changed);
  // Valid until the next call.
  Result<BytesView> to_store(const IndexEntry& e, LargeValueWriter::Row row);
  Status remove_entry(const IndexEntry& e, Version version);
  bool is_key(const IndexEntry& e) const;
  // Writes the entries of GIN indexes in which the two differ (gin_writes.cc).
  Status write_gin(KeyedRow old, KeyedRow row, const ChangedColumns* changed = nullptr,
                   bool loads = false);

  void count_change(Use use) const;
  // `primary` is the new row's entry, or null. An update gives that row too.
  Status record_change(KeyedRow old, const IndexEntry* primary, Row row = {}) const;
  Status note_inserted(const NewRow& row);
  Status note_deferrable_keys(Row row, Row old);
  Status note_references(KeyedRow old, KeyedRow row);

  ParentChecks parents_;
  LargeValueWriter large_values_;
  const std::unique_ptr<ExclusionChecks> exclusions_;
  std::map<size_t, std::vector<Bytes>> unique_prefixes_;  // to be checked, by index
  std::vector<IndexEntry> spare_entries_;  // of the row that was removed last, for their memory
  int64_t trials_left_ = 8;                // that may fail; one that succeeds earns another
};

}  // namespace quorate::sql
