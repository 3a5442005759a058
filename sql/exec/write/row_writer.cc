#include "sql/exec/write/row_writer.h"

#include <absl/container/inlined_vector.h>

#include "base/memory.h"
#include "range/keys.h"
#include "sql/catalog/key_limit.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/deferrable_keys.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/moved_rows.h"
#include "sql/exec/write/row_image.h"
#include "sql/plan/partition_tree.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

std::string text_of(Type type, const Datum& d, const IoContext& io) {
  if (d.is_null()) return "null";
  Bytes out;
  output_text(type, d, io, out);
  return out;
}

bool maintained(SchemaState s, bool for_removal) {
  return s == SchemaState::kPublic || s == SchemaState::kWriteOnly ||
         (for_removal && s == SchemaState::kDeleteOnly);
}

Type column_type(const TableDescriptor& table, size_t i) {
  return i < table.columns.size() ? table.columns[i].type : system_column_type(table, i);
}

uint32_t column_position(const TableDescriptor& table, ColumnId id) {
  for (uint32_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].id == id) return i;
  }
  return static_cast<uint32_t>(table.columns.size());
}

}  // namespace

bool RowWriter::same(size_t column, const Datum& a, const Datum& b) const {
  return stored_alike(column_type(*write_.table, column), a, b);
}

std::string RowWriter::failing_row(std::span<const Datum> row) const {
  if (router_ != nullptr) return router_->failing_row(leaf_->from_leaf(row));
  constexpr size_t kTextMax = 64;
  std::string out, names;
  bool first = true, all = true;
  for (size_t i = 0; i < write_.table->columns.size(); ++i) {
    if (write_.table->columns[i].dropped) continue;
    if (!may_show(context_.eval->io, *write_.table, write_.table->columns[i].id)) {
      all = false;
      continue;
    }
    names += (first ? "" : ", ") + write_.table->columns[i].name;
    std::string text = text_of(write_.table->columns[i].type, row[i], context_.eval->io);
    if (text.size() > kTextMax) text = text.substr(0, kTextMax) + "...";
    out += (first ? "" : ", ") + text;
    first = false;
  }
  if (first && !all) return "";
  return std::string("Failing row contains (") + (all ? "" : names + ") = (") + out + ").";
}

Status RowWriter::view_violation(const std::string& view, std::span<const Datum> row) const {
  return invalid_argument("new row violates check option for view \"" + view + "\"",
                          sqlstate::kWithCheckOptionViolation)
      .with_detail(failing_row(row));
}

Status RowWriter::check_row(std::span<const Datum> row) const {
  const TableDescriptor& table = *write_.table;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const ColumnDescriptor& c = table.columns[i];
    if (!c.not_null || c.dropped || !row[i].is_null()) continue;
    return Status(StatusCode::kInvalidArgument, sqlstate::kNotNullViolation,
                  "null value in column \"" + c.name + "\" of relation \"" + table.name +
                      "\" violates not-null constraint")
        .with_detail(failing_row(row))
        .with_table(write_.schema, table.name)
        .with_column(c.name);
  }
  for (const CheckStep& check : write_.checks) {
    if (check.of_view) continue;  // tested once the row is written
    Frame f;
    f.row = row;
    f.params = context_.params;
    f.context = context_.eval;
    Datum v;
    if (!check.condition.eval(f, &v)) return f.error;
    if (v.is_null() || v.as_bool()) continue;
    return Status(StatusCode::kInvalidArgument, sqlstate::kCheckViolation,
                  "new row for relation \"" + table.name + "\" violates check constraint \"" +
                      check.name + "\"")
        .with_detail(failing_row(row))
        .with_table(write_.schema, table.name)
        .with_constraint(check.name);
  }
  return Status();
}

// The value of what is removed is not made.
Status RowWriter::make_primary(std::span<const Datum> row, bool for_removal, IndexEntry* e) const {
  if (!for_removal) {
    RETURN_IF_ERROR(write_.codec->encode_primary(row, &e->key, &e->value));
    sign_row(context_, write_, &e->value);
    return Status();
  }
  absl::InlinedVector<Datum, 4> values;
  for (const IndexColumn& c : write_.table->indexes[0].columns)
    values.push_back(row[column_position(*write_.table, c.column)]);
  return write_.codec->encode_prefix(0, values, &e->key);
}

// Whether an update that changes these columns can change the index's entry. A step of a schema
// change that removes and does not write wants the old entry gone in any case.
bool RowWriter::concerned(size_t index, const std::vector<bool>& differs) const {
  const TableDescriptor& table = *write_.table;
  if (index == 0 || !maintained(table.indexes[index].state, false)) return true;
  const auto changes = [&](uint32_t column) -> bool { return differs[column]; };
  return std::ranges::any_of(write_.expressions.columns_read(index), changes) ||
         std::ranges::any_of(write_.expressions.columns_read(0), changes);
}

// `differs`: only of indexes that such a change concerns.
Status RowWriter::make_entries(std::span<const Datum> row, bool for_removal,
                               const std::vector<bool>* differs,
                               std::vector<IndexEntry>* entries) const {
  const TableDescriptor& table = *write_.table;
  const WithoutExecuteCheck unchecked(for_removal ? context_.routines : nullptr);
  // Entries of a row before keep their memory.
  size_t made = 0;
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    const IndexDescriptor& index = table.indexes[i];
    if (!maintained(index.state, for_removal) || is_gin(index)) continue;
    if (differs != nullptr && !concerned(i, *differs)) continue;
    if (made == entries->size()) entries->emplace_back();
    IndexEntry& e = (*entries)[made++];
    e.index = i;
    e.value.clear();
    e.present = false;
    e.base = Timestamp();
    if (i == 0) {
      RETURN_IF_ERROR(make_primary(row, for_removal, &e));
      e.probed = !table.hidden_rowid;
    } else {
      e.key.clear();
      auto entry =
          write_.expressions.encode(*write_.codec, i, row, context_.eval, &e.key, &e.value);
      // A row whose entry can't be computed has none in an index that is still being built.
      if (!entry.ok() &&
          (!for_removal || index.state == SchemaState::kPublic || context_.cancel.cancelled()))
        return entry.status();
      if (!entry.ok() || *entry == TableExpressions::Entry::kNone)
        --made;
      else
        e.probed = *entry == TableExpressions::Entry::kUnique;
    }
  }
  entries->resize(made);
  return Status();
}

Status RowWriter::prepare(NewRow* row) {
  if (write_.partitions) return prepare_routed(row);
  if (triggers_) RETURN_IF_ERROR(before_row(TriggerEvent::kInsert, {}, row->values));
  if (skipped_) return Status();
  if (write_.table->hidden_rowid && row->values.back().is_null())
    row->values.back() = new_row_id(context_, *write_.table);
  RETURN_IF_ERROR(write_.expressions.generate(row->values, context_.eval));
  RETURN_IF_ERROR(
      check_policies(moving() ? PolicyRow::kUpdated : PolicyRow::kInserted, row->values));
  RETURN_IF_ERROR(check_row(row->values));
  if (write_.bound) RETURN_IF_ERROR(check_bound(row->values));
  add_directories(context_, write_, row->values);
  return make_entries(row->values, false, nullptr, &row->entries);
}

Status RowWriter::unique_violation(size_t index, BytesView key, BytesView value) const {
  if (write_.partitions) return writer_of_key(key).unique_violation(index, key, value);
  return duplicate_key(*write_.codec, index, write_.schema, key, value, context_.eval->io);
}

Status RowWriter::duplicate_error(const NewRow& row, size_t entry) const {
  const IndexEntry& e = row.entries[entry];
  return unique_violation(e.index, e.key, e.value);
}

// The recorder takes a counted write that it has not been asked about for one that it has missed.
void RowWriter::count_change(Use use) const {
  (void)recording_of(context_, write_);
  count_write(context_, *write_.table, use);
}

Status RowWriter::record_change(KeyedRow old, const IndexEntry* primary) const {
  const ChangeSink::Recording recording = recording_of(context_, write_);
  if (recording == ChangeSink::Recording::kNone) return Status();
  Bytes key, value;
  if (!old.key.empty() && recording == ChangeSink::Recording::kOldRows)
    RETURN_IF_ERROR(write_.codec->encode_primary(old.values, &key, &value));
  if (primary == nullptr) return context_.changes->add({old.key, value, {}, {}});
  return context_.changes->add({old.key, value, primary->key, primary->value});
}

Status RowWriter::insert(const NewRow& row) {
  if (write_.partitions) return insert_routed(row, false);
  for (size_t i = 0; i < row.entries.size(); ++i) {
    const IndexEntry& e = row.entries[i];
    if (e.probed && (e.present || top().written_.contains(e.key))) return duplicate_error(row, i);
  }
  count_insert(context_, write_.table, row.entries[0].key, row.entries[0].value);
  RETURN_IF_ERROR(record_change({}, &row.entries[0]));
  for (const IndexEntry& e : row.entries) {
    std::optional<Timestamp> base;
    if (e.probed) base = e.base;
    if (e.index == 0 && write_.table->hidden_rowid) base = Timestamp();
    RETURN_IF_ERROR(context_.txn->put(e.key, e.value, range::kAllColumns, base));
    if (e.probed || e.index == 0) top().written_.insert(e.key);
  }
  RETURN_IF_ERROR(write_gin({}, {row.entries[0].key, row.values}));
  if (triggers_) RETURN_IF_ERROR(after_row(TriggerEvent::kInsert, {}, row.values));
  RETURN_IF_ERROR(note_deferrable_keys(row.values, {}));
  if (exclusions_) RETURN_IF_ERROR(exclusions_->note(row.entries[0].key));
  return note_references({}, {row.entries[0].key, row.values});
}

Status RowWriter::load(const NewRow& row) {
  has_loaded_ = true;
  if (write_.partitions) return insert_routed(row, true);
  count_insert(context_, write_.table, row.entries[0].key, row.entries[0].value);
  RETURN_IF_ERROR(record_change({}, &row.entries[0]));
  for (const IndexEntry& e : row.entries) {
    const bool must_be_absent = e.probed || (e.index == 0 && write_.table->hidden_rowid);
    RETURN_IF_ERROR(context_.txn->load(e.key, e.value, must_be_absent));
  }
  RETURN_IF_ERROR(write_gin({}, {row.entries[0].key, row.values}, nullptr, true));
  RETURN_IF_ERROR(note_deferrable_keys(row.values, {}));
  if (exclusions_) RETURN_IF_ERROR(exclusions_->note(row.entries[0].key));
  return note_references({}, {row.entries[0].key, row.values});
}

Status RowWriter::taken_error() const {
  const auto& [key, value] = context_.txn->taken();
  if (write_.partitions) return writer_of_key(key).taken_error();
  const TableDescriptor& table = *write_.table;
  TableId storage;
  IndexId id;
  BytesView rest;
  if (!range::keys::parse_table_key(key, storage, id, rest))
    return internal_error("a key that is taken is no row's");
  size_t index = 0;
  while (index < table.indexes.size() && table.indexes[index].id != id) ++index;
  if (index == table.indexes.size()) return internal_error("a key that is taken is of no index");
  if (index == 0 && table.hidden_rowid)
    return aborted("could not serialize access due to concurrent update");
  return unique_violation(index, key, value);
}

runtime::Task<Status> RowWriter::relieve() {
  constexpr size_t kParentsMax = 8192;
  if (record_needs_relief(context_)) CO_RETURN_IF_ERROR(co_await context_.changes->relieve());
  Status s = co_await context_.txn->relieve();
  if (s.code() == StatusCode::kAlreadyExists) co_return taken_error();
  if (s.ok() && any_exclusions_) s = co_await check_exclusions();
  size_t pending = parents_.size();
  for (const RowWriter* writer : writers_) pending += writer->parents_.size();
  if (!s.ok() || pending < kParentsMax || !may_load()) co_return s;
  for (size_t i = 0; s.ok() && i <= writers_.size(); ++i) s = co_await writer_at(i).check_parents();
  co_return s;
}

bool RowWriter::first_touch(std::span<const Datum> row) {
  Bytes key, value;
  if (!write_.codec->encode_primary(row, &key, &value).ok()) return true;
  return touched_.insert(std::move(key)).second;
}

// Only such entries are looked for among the statement's own writes.
bool RowWriter::is_key(const IndexEntry& e) const {
  return e.index == 0 || write_.table->indexes[e.index].unique;
}

void RowWriter::note_removed(const IndexEntry& e) {
  // A plain DELETE never asks.
  const bool only_deletes = write_.events == static_cast<uint8_t>(TriggerEvent::kDelete);
  if (!is_key(e) || (only_deletes && may_load() && write_.children.empty())) return;
  top().removed_.insert(e.key);
  top().written_.erase(e.key);
}

runtime::Task<Status> RowWriter::keep_own_entries(std::vector<IndexEntry>* removals) {
  const NewestRows newest = see_newest();
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  options.check = true;
  for (size_t i = removals->size(); i-- > 1;) {
    const IndexEntry& e = (*removals)[i];
    if (!may_be_shared(e) || top().written_.contains(e.key)) continue;
    std::vector<Bytes> keys(1, e.key);
    CO_ASSIGN_OR_RETURN(range::RowSet found, co_await context_.txn->get(std::move(keys), options));
    if (!found.present(0)) continue;
    Bytes owner;
    CO_RETURN_IF_ERROR(write_.codec->primary_key_of(e.index, found.key(0), found.value(0), &owner));
    if (owner != removals->front().key)
      removals->erase(removals->begin() + static_cast<ptrdiff_t>(i));
  }
  co_return Status();
}

// Whether the change concerns a secondary key that a foreign key could refer to.
bool RowWriter::changes_unique_key(const std::vector<bool>& differs) const {
  const TableDescriptor& table = *write_.table;
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    const IndexDescriptor& index = table.indexes[i];
    if (!index.unique || index.has_expressions()) continue;
    for (const IndexColumn& c : index.columns)
      if (differs[column_position(table, c.column)]) return true;
  }
  return false;
}

// Waits for those who hold the row FOR KEY SHARE.
runtime::Task<Status> RowWriter::lock_exclusively(Bytes key) {
  if (top().future_keys_.holds_row(key)) co_return Status();
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  std::vector<Bytes> keys(1, std::move(key));
  const Result<range::RowSet> locked = co_await get_or_wait(&context_, std::move(keys), options);
  co_return locked.status();
}

runtime::Task<Status> RowWriter::update_row(std::span<const Datum> old,
                                            std::optional<Timestamp> version, NewRow* updated) {
  if (!write_.may_update.ok()) co_return write_.may_update;
  if (triggers_) CO_RETURN_IF_ERROR(before_row(TriggerEvent::kUpdate, old, updated->values));
  if (skipped_) co_return Status();
  CO_RETURN_IF_ERROR(write_.expressions.generate(updated->values, context_.eval));
  if (write_.bound) {
    CO_ASSIGN_OR_RETURN(const bool fits, write_.bound->holds(updated->values, context_.eval));
    if (!fits) {
      IndexEntry primary;
      CO_RETURN_IF_ERROR(make_primary(old, true, &primary));
      CO_RETURN_IF_ERROR(co_await lock_exclusively(std::move(primary.key)));
      co_return co_await move_row(old, version, updated);
    }
  }
  range::ColumnSet changed = 0;
  std::vector<bool> differs(updated->values.size(), false);
  for (size_t i = 0; i < updated->values.size(); ++i) {
    if (same(i, old[i], updated->values[i])) continue;
    differs[i] = true;
    changed |= range::column_bit(i);
  }
  CO_RETURN_IF_ERROR(check_policies(PolicyRow::kUpdated, updated->values));
  CO_RETURN_IF_ERROR(check_row(updated->values));
  if (triggers_) CO_RETURN_IF_ERROR(after_row(TriggerEvent::kUpdate, old, updated->values));
  count_change(Use::kUpdated);
  // Equal values make a new version too: other writers of the row must see that it was updated.
  if (changed == 0) changed = range::column_bit(updated->values.size());
  add_directories(context_, write_, updated->values);
  std::vector<IndexEntry> before;
  CO_RETURN_IF_ERROR(make_entries(updated->values, false, &differs, &updated->entries));
  CO_RETURN_IF_ERROR(make_entries(old, true, &differs, &before));
  const bool moved = before[0].key != updated->entries[0].key;
  // The statement has chosen its lock by what it assigns, which a trigger may add to.
  if ((moved && triggers_) || (before.size() > 1 && changes_unique_key(differs))) {
    Bytes key = before[0].key;
    CO_RETURN_IF_ERROR(co_await lock_exclusively(std::move(key)));
  }
  if (std::ranges::any_of(before, [this](const IndexEntry& e) { return may_be_shared(e); }))
    CO_RETURN_IF_ERROR(co_await keep_own_entries(&before));
  // Keys that stay need no probe; those that are new do.
  for (IndexEntry& e : updated->entries) {
    for (const IndexEntry& b : before) {
      if (b.index == e.index && b.key == e.key) e.probed = false;
    }
  }
  const bool probes = std::any_of(updated->entries.begin(), updated->entries.end(),
                                  [](const IndexEntry& e) { return e.probed; });
  if (probes) CO_RETURN_IF_ERROR(co_await probe_row(updated));
  for (size_t i = 0; i < updated->entries.size(); ++i) {
    if (updated->entries[i].present) co_return duplicate_error(*updated, i);
  }
  CO_RETURN_IF_ERROR(record_change({before[0].key, old}, &updated->entries[0]));
  for (const IndexEntry& b : before) {
    const IndexEntry* after = nullptr;
    for (const IndexEntry& e : updated->entries) {
      if (e.index == b.index) after = &e;
    }
    if (after != nullptr && after->key == b.key) continue;
    std::optional<Timestamp> base;
    if (b.index == 0) base = version;
    CO_RETURN_IF_ERROR(context_.txn->remove(b.key, base));
    note_removed(b);
  }
  if (moved)
    CO_RETURN_IF_ERROR(
        mark_move(context_, before[0].key, RowMove::kNewKey, updated->entries[0].key));
  for (const IndexEntry& e : updated->entries) {
    const IndexEntry* b = nullptr;
    for (const IndexEntry& x : before) {
      if (x.index == e.index) b = &x;
    }
    const bool stays = b != nullptr && b->key == e.key;
    if (stays && e.index != 0 && b->value == e.value) continue;
    std::optional<Timestamp> base;
    if (e.probed) base = e.base;
    const bool half = context_.client != nullptr && context_.client->planted.has<"half_row">();
    if (stays && e.index == 0 && !half) base = version;
    CO_RETURN_IF_ERROR(
        context_.txn->put(e.key, e.value, stays && !moved ? changed : range::kAllColumns, base));
    if (!stays && is_key(e)) top().written_.insert(e.key);
  }
  CO_RETURN_IF_ERROR(
      write_gin({before[0].key, old}, {updated->entries[0].key, updated->values}, &differs));
  CO_RETURN_IF_ERROR(note_deferrable_keys(updated->values, old));
  if (exclusions_) {
    CO_RETURN_IF_ERROR(exclusions_->note(updated->entries[0].key, &differs));
    CO_RETURN_IF_ERROR(co_await exclusions_->run(false));
  }
  CO_RETURN_IF_ERROR(
      note_references({before[0].key, old}, {updated->entries[0].key, updated->values}));
  co_return note_children(old, &updated->values);
}

runtime::Task<Status> RowWriter::remove_row(std::span<const Datum> old,
                                            std::optional<Timestamp> version) {
  if (!write_.may_delete.ok()) co_return write_.may_delete;
  if (triggers_) {
    CO_RETURN_IF_ERROR(before_row(TriggerEvent::kDelete, old, {}));
    if (skipped_) co_return Status();
    CO_RETURN_IF_ERROR(after_row(TriggerEvent::kDelete, old, {}));
  }
  count_change(Use::kDeleted);
  std::vector<IndexEntry> entries = std::exchange(spare_entries_, {});
  CO_RETURN_IF_ERROR(make_entries(old, true, nullptr, &entries));
  if (std::ranges::any_of(entries, [this](const IndexEntry& e) { return may_be_shared(e); }))
    CO_RETURN_IF_ERROR(co_await keep_own_entries(&entries));
  CO_RETURN_IF_ERROR(record_change({entries[0].key, old}, nullptr));
  for (const IndexEntry& e : entries) {
    std::optional<Timestamp> base;
    if (e.index == 0) base = version;
    CO_RETURN_IF_ERROR(context_.txn->remove(e.key, base));
    note_removed(e);
  }
  if (moving()) CO_RETURN_IF_ERROR(mark_move(context_, entries[0].key, RowMove::kOtherPartition));
  CO_RETURN_IF_ERROR(write_gin({entries[0].key, old}, {}));
  CO_RETURN_IF_ERROR(note_references({entries[0].key, old}, {}));
  spare_entries_ = std::move(entries);
  co_return moving() ? Status() : note_children(old, nullptr);
}

bool RowWriter::is_deferred(const Deferral& deferral) const {
  return deferral.deferrable != Deferrable::kNo && context_.deferred != nullptr &&
         context_.deferred->is_deferred(deferral);
}

Status RowWriter::note_deferrable_keys(std::span<const Datum> row, std::span<const Datum> old) {
  const TableDescriptor& table = *write_.table;
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    const IndexDescriptor& index = table.indexes[i];
    if (index.deferrable == Deferrable::kNo || index.excludes()) continue;
    const auto stays = [&](uint32_t c) { return same(c, row[c], old[c]); };
    if (!old.empty() && std::ranges::all_of(write_.expressions.columns_read(i), stays)) continue;
    ASSIGN_OR_RETURN(Bytes prefix, unique_prefix(*write_.codec, i, row));
    if (prefix.empty()) continue;
    if (const Deferral deferral{index.deferrable, table.oid, index.oid, {}};
        is_deferred(deferral)) {
      RETURN_IF_ERROR(context_.deferred->add_key(deferral, DeferredChecks::Side::kUnique, table.oid,
                                                 std::move(prefix)));
      continue;
    }
    context_.memory.add(2 * sizeof(Bytes) + prefix.size());
    unique_prefixes_[i].push_back(std::move(prefix));
    if (context_.memory.used() >= limits::kShareLeast) RETURN_IF_ERROR(context_.memory.check());
  }
  return Status();
}

runtime::Task<Status> RowWriter::check_deferrable_keys() {
  for (auto& pending : unique_prefixes_) {
    for (const Bytes& prefix : pending.second)
      context_.memory.remove(2 * sizeof(Bytes) + prefix.size());
    runtime::Task<Status> check = check_unique_prefixes(
        &context_, write_.codec.get(), pending.first, write_.schema, std::move(pending.second));
    CO_RETURN_IF_ERROR(co_await check);
  }
  unique_prefixes_.clear();
  co_return Status();
}

runtime::Task<Status> RowWriter::finish(std::span<RowWriter* const> later_parts) {
  const Status settled = co_await context_.txn->settle();
  CO_RETURN_IF_ERROR(settled.code() == StatusCode::kAlreadyExists ? taken_error() : settled);
  absl::InlinedVector<RowWriter*, 1> parts(1, this);
  parts.insert(parts.end(), later_parts.begin(), later_parts.end());
  const auto has_actions = [](const RowWriter* part) { return !part->children_.empty(); };
  const bool acts = std::ranges::any_of(parts, has_actions);
  bool writes = false;
  for (RowWriter* part : parts) {
    part->finishing_ = true;
    writes = writes || std::ranges::any_of(part->children_, &PendingChild::writes);
  }
  for (bool first = true; first || std::ranges::any_of(parts, has_actions); first = false) {
    for (RowWriter* part : parts) {
      const NewestRows newest(acts ? part->forget_keys() : nullptr);
      CO_RETURN_IF_ERROR(part->fire_before_actions());
      // An action may still mend a row whose parent is missing.
      const bool checks = first && !(writes && part->rows_may_change());
      for (size_t i = 0; checks && i <= part->writers_.size(); ++i)
        if (RowWriter& w = part->writer_at(i); !w.parents_.empty())
          CO_RETURN_IF_ERROR(co_await w.check_parents());
      if (has_actions(part)) CO_RETURN_IF_ERROR(co_await part->run_level());
    }
  }
  checked_rows_->clear();
  for (RowWriter* part : parts) {
    const NewestRows newest(acts ? part->forget_keys() : nullptr);
    for (size_t i = 0; i <= part->writers_.size(); ++i) {
      RowWriter& w = part->writer_at(i);
      if (!w.parents_.empty()) CO_RETURN_IF_ERROR(co_await w.check_parents());
      if (!w.unique_prefixes_.empty()) CO_RETURN_IF_ERROR(co_await w.check_deferrable_keys());
      if (w.exclusions_) CO_RETURN_IF_ERROR(co_await w.exclusions_->run(true));
    }
    part->finishing_ = false;
  }
  for (RowWriter* part : parts) {
    const NewestRows newest(parts.size() > 1 ? context_.txn : nullptr);
    CO_RETURN_IF_ERROR(part->fire_before_actions());  // those for which no action was due
    if (part->triggers_) CO_RETURN_IF_ERROR(part->finish_triggers());
  }
  co_return Status();
}

}  // namespace quorate::sql
