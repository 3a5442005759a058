#include "sql/exec/write/row_entries.h"

#include "sql/exec/count_usage.h"
#include "sql/exec/routines.h"
#include "sql/exec/write/deferrable_keys.h"
#include "sql/exec/write/row_image.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

bool maintained(SchemaState s, bool for_removal) {
  return s == SchemaState::kPublic || s == SchemaState::kWriteOnly ||
         (for_removal && s == SchemaState::kDeleteOnly);
}

uint32_t column_position(const TableDescriptor& table, ColumnId id) {
  return static_cast<uint32_t>(std::ranges::find(table.columns, id, &ColumnDescriptor::id) -
                               table.columns.begin());
}

}  // namespace

bool is_unchanged(const TableDescriptor& table, size_t column, const Datum& a, const Datum& b) {
  return stored_alike(column < table.columns.size() ? table.columns[column].type
                                                    : system_column_type(table, column),
                      a, b);
}

ChangedColumns changed_columns(const TableDescriptor& table, std::span<const Datum> old,
                               std::span<const Datum> row) {
  ChangedColumns changed(row.size());
  for (size_t i = 0; i < row.size(); ++i) changed[i] = !is_unchanged(table, i, old[i], row[i]);
  return changed;
}

bool concerns_index(const TableWrite& write, size_t index, const ChangedColumns& changed) {
  if (index == 0 || !maintained(write.table->indexes[index].state, false)) return true;
  const auto changes = [&](uint32_t column) -> bool { return changed[column]; };
  return std::ranges::any_of(write.expressions.columns_read(index), changes) ||
         std::ranges::any_of(write.expressions.columns_read(0), changes);
}

bool changes_unique_key(const TableDescriptor& table, const ChangedColumns& changed) {
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    const IndexDescriptor& index = table.indexes[i];
    if (!index.unique || index.has_expressions()) continue;
    for (const IndexColumn& c : index.columns)
      if (changed[column_position(table, c.column)]) return true;
  }
  return false;
}

bool may_change_keys(const TableWrite& write, std::span<const uint32_t> assigned) {
  if (write.partitions || write.bound) return true;
  const TableDescriptor& table = *write.table;
  const auto may_change = [&](uint32_t c) {
    return std::ranges::count(assigned, c) > 0 ||
           (c < table.columns.size() && !table.columns[c].generated_sql.empty());
  };
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    if (table.indexes[i].unique &&
        std::ranges::any_of(write.expressions.columns_read(i), may_change))
      return true;
  }
  return false;
}

std::vector<Datum> with_kept_references(const TableWrite& write, std::span<const Datum> old,
                                        std::span<const Datum> row, const ChangedColumns& changed) {
  std::vector<Datum> stored;
  Bytes key;
  if (std::ranges::none_of(old, &Datum::deferred) ||
      !write.codec->encode_primary_key(row, &key).ok())
    return stored;
  const std::span<const uint32_t> positions = write.codec->stored_positions();
  for (uint32_t slot = 0; slot < positions.size(); ++slot) {
    const uint32_t at = positions[slot];
    const LargeValue* const large = LargeValue::in(old[at]);
    if (large == nullptr || changed[at] || !large->belongs_to(key, slot)) continue;
    if (stored.empty()) stored.assign(row.begin(), row.end());
    stored[at] = large->as_bare();
  }
  return stored;
}

Status make_entries(ExecContext& context, const TableWrite& write, std::span<const Datum> row,
                    EntriesFor purpose, const ChangedColumns* changed,
                    std::vector<IndexEntry>* entries, std::span<const Datum> stored) {
  const TableDescriptor& table = *write.table;
  const bool for_removal = purpose == EntriesFor::kRemoval;
  const WithoutExecuteCheck unchecked(for_removal ? context.routines : nullptr);
  size_t made = 0;
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    const IndexDescriptor& index = table.indexes[i];
    if (!maintained(index.state, for_removal) || is_gin(index)) continue;
    if (changed != nullptr && !concerns_index(write, i, *changed)) continue;
    if (made == entries->size()) entries->emplace_back();
    IndexEntry& e = (*entries)[made++];
    e.index = i;
    e.value.clear();
    e.present = false;
    e.base = Timestamp();
    if (i == 0) {
      RETURN_IF_ERROR(for_removal ? write.codec->encode_primary_key(row, &e.key)
                                  : write.codec->encode_primary(stored.empty() ? row : stored,
                                                                &e.key, &e.value));
      if (!for_removal) sign_row(context, write, &e.value);
      e.probed = !table.hidden_rowid;
      continue;
    }
    e.key.clear();
    auto entry = write.expressions.encode(*write.codec, i, row, context.eval, &e.key, &e.value);
    // A row whose entry can't be computed has none in an index that is still being built.
    if (!entry.ok() &&
        (!for_removal || index.state == SchemaState::kPublic || context.cancel.cancelled()))
      return entry.status();
    if (!entry.ok() || *entry == TableExpressions::Entry::kNone)
      --made;
    else
      e.probed = *entry == TableExpressions::Entry::kUnique;
  }
  entries->resize(made);
  return Status();
}

const TableWrite& holder_of_key(const TableWrite& write, BytesView key) {
  return write.partitions ? *write.leaves[write.partitions->leaf_of_key(key)] : write;
}

bool is_arbiter(const TableWrite& write, const IndexEntry& entry,
                std::span<const uint32_t> arbiters) {
  if (arbiters.empty()) return true;
  size_t index = entry.index;
  if (const PartitionTree* const tree = write.partitions.get()) {
    const std::vector<uint32_t>& own = tree->leaves()[tree->leaf_of_key(entry.key)].indexes;
    index = static_cast<size_t>(std::ranges::find(own, entry.index) - own.begin());
  }
  return std::ranges::count(arbiters, index) > 0;
}

void count_arbiter(const ExecContext& context, const TableWrite& write, const IndexEntry& entry,
                   uint64_t scans, uint64_t rows) {
  const TableDescriptor& table = *holder_of_key(write, entry.key).table;
  count_read(context, table, table.indexes[entry.index].oid, scans, rows);
}

Status unique_violation(const ExecContext& context, const TableWrite& write, size_t index,
                        BytesView key, BytesView value) {
  const TableWrite& holder = holder_of_key(write, key);
  return duplicate_key(*holder.codec, index, holder.schema, key, value, context.eval->io);
}

}  // namespace quorate::sql
