#include "sql/exec/write/table_writer.h"

#include "base/memory.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/deferrable_keys.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/moved_rows.h"
#include "sql/exec/write/row_checks.h"
#include "sql/exec/write/row_image.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {

TableWriter::TableWriter(StatementWrites& statement, const TableWrite& write,
                         const RowTarget* first)
    : RowTarget(statement, write, first),
      parents_(statement, *this),
      large_values_(*write.codec),
      exclusions_(ExclusionChecks::of(write, context_)) {}

// --- checks and triggers ---

std::string TableWriter::failing_row(Row row, Route via) const {
  const IoContext& io = context_.eval->io;
  if (via.router == nullptr) return sql::failing_row(*write_.table, row, io);
  return sql::failing_row(*via.router->write().table, via.leaf->from_leaf(row), io);
}

Status TableWriter::check_row(Row row, PolicyRow which, Route via) const {
  if (via.router == nullptr) {
    RETURN_IF_ERROR(statement_.check_policies(which, row));
  } else if (statement_.has_policies()) {
    std::vector<Datum> routed = via.leaf->from_leaf(row);
    routed.back() = via.leaf->address({});  // for tableoid
    RETURN_IF_ERROR(statement_.check_policies(which, routed));
  }
  return check_constraints(context_, write_, row, [&] { return failing_row(row, via); });
}

Status TableWriter::after_row(TriggerEvent event, Row old, Row row, Route via) {
  if (!triggers_) return {};
  RETURN_IF_ERROR(triggers_->after(event, old, row));
  if (via.router != nullptr) {
    RETURN_IF_ERROR(statement_.target().triggers()->follow(triggers_.get()));
    if (!via.moves)
      RETURN_IF_ERROR(
          via.router->triggers()->after(event, via.leaf->from_leaf(old), via.leaf->from_leaf(row)));
  }
  return check_unchanged(event, old);
}

// Index entries are removed by the old row's values, so these must still be the row's.
Status TableWriter::check_unchanged(TriggerEvent event, Row old) {
  if (event == TriggerEvent::kInsert || !is_written_by_routine()) return {};
  const NewestRows newest(context_.txn);
  Bytes key;
  RETURN_IF_ERROR(write_.codec->encode_primary_key(old, &key));
  txn::ReadOptions options;
  options.lock = txn::LockMode::kNoKeyExclusive;
  ASSIGN_OR_RETURN(const range::RowSet found,
                   runtime::Fiber::wait(context_.txn->get({key}, options)));
  std::vector<uint32_t> columns;
  for (uint32_t i = 0; i < write_.table->columns.size(); ++i)
    if (!write_.table->columns[i].dropped) columns.push_back(i);
  if (found.present(0)) {
    std::vector<Datum> now(write_.codec->row_width());
    RETURN_IF_ERROR(decode_row(context_, *write_.codec, found, 0, columns, now));
    const auto stays = [&](uint32_t i) { return is_unchanged(*write_.table, i, old[i], now[i]); };
    if (std::ranges::all_of(columns, stays)) return {};
  }
  return invalid_argument(fmt::format("tuple to be {} was already modified by an operation "
                                      "triggered by the current command",
                                      event == TriggerEvent::kDelete ? "deleted" : "updated"),
                          sqlstate::kTriggeredDataChangeViolation)
      .with_hint(
          "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to "
          "other rows.");
}

// --- new rows ---

Status TableWriter::prepare(NewRow* row, Route via) {
  ASSIGN_OR_RETURN(const bool kept, before_row(TriggerEvent::kInsert, {}, row->values));
  if (!kept) return Status();
  if (write_.table->hidden_rowid && row->values.back().is_null())
    row->values.back() = new_row_id(context_, *write_.table);
  RETURN_IF_ERROR(write_.expressions.generate(row->values, context_.eval));
  RETURN_IF_ERROR(
      check_row(row->values, via.moves ? PolicyRow::kUpdated : PolicyRow::kInserted, via));
  RETURN_IF_ERROR(
      check_bound(context_, write_, row->values, [&] { return failing_row(row->values, via); }));
  add_directories(context_, write_, row->values);
  return make_entries(context_, write_, row->values, EntriesFor::kWriting, nullptr, &row->entries);
}

// Policies may run subqueries. The conditions of AFTER triggers and of views may call routines between
// the probe of a key and its write.
bool TableWriter::may_try_prepare() const {
  const auto tests_later = [](const TriggerStep& s) {
    return s.trigger->timing == TriggerTiming::kAfter && s.when.valid();
  };
  return !write_.table->view && write_.policies.empty() &&
         std::ranges::none_of(write_.triggers, tests_later) &&
         std::ranges::none_of(write_.checks, &CheckStep::of_view);
}

bool TableWriter::try_prepare(NewRow* row) {
  if (trials_left_ == 0) return false;
  NewRow tried = *row;
  const RoutinesOnTrial trial(context_.routines, context_.eval);
  const bool done = prepare(&tried).ok();
  trials_left_ += done ? 1 : -1;
  if (done) *row = std::move(tried);
  return done;
}

Status TableWriter::insert(const NewRow& row, Route via) {
  UniqueKeys& keys = statement_.keys();
  statement_.set_skipped(false);
  for (const IndexEntry& e : row.entries) {
    if (e.probed && (e.present || keys.is_written(e.key)))
      return unique_violation(context_, write_, e.index, e.key, e.value);
  }
  count_insert(context_, write_.table, row.entries[0].key, row.entries[0].value);
  RETURN_IF_ERROR(record_change({}, &row.entries[0]));
  for (const IndexEntry& e : row.entries) {
    std::optional<Timestamp> base;
    if (e.probed) base = e.base;
    if (e.index == 0 && write_.table->hidden_rowid) base = Timestamp();
    ASSIGN_OR_RETURN(const BytesView value, to_store(e, LargeValueWriter::Row::kInserted));
    RETURN_IF_ERROR(context_.txn->put(e.key, value, range::kAllColumns, base));
    if (e.probed || e.index == 0) keys.note_written(e.key);
  }
  RETURN_IF_ERROR(write_gin({}, {row.entries[0].key, row.values}));
  RETURN_IF_ERROR(after_row(TriggerEvent::kInsert, {}, row.values, via));
  return note_inserted(row);
}

Status TableWriter::load(const NewRow& row) {
  statement_.note_loaded_row();
  count_insert(context_, write_.table, row.entries[0].key, row.entries[0].value);
  RETURN_IF_ERROR(record_change({}, &row.entries[0]));
  for (const IndexEntry& e : row.entries) {
    const bool must_be_absent = e.probed || (e.index == 0 && write_.table->hidden_rowid);
    ASSIGN_OR_RETURN(const BytesView value, to_store(e, LargeValueWriter::Row::kLoaded));
    RETURN_IF_ERROR(context_.txn->load(e.key, value, must_be_absent));
  }
  RETURN_IF_ERROR(write_gin({}, {row.entries[0].key, row.values}, nullptr, true));
  return note_inserted(row);
}

Status TableWriter::note_inserted(const NewRow& row) {
  RETURN_IF_ERROR(note_deferrable_keys(row.values, {}));
  if (exclusions_) RETURN_IF_ERROR(exclusions_->note(row.entries[0].key));
  return note_references({}, {row.entries[0].key, row.values});
}

runtime::Task<Result<bool>> TableWriter::is_excluded(const NewRow* row,
                                                     std::span<const uint32_t> arbiters) {
  if (!exclusions_) co_return false;
  co_return co_await exclusions_->excludes(&row->entries[0].key, row->values, arbiters);
}

// --- rows that exist ---

// Waits for those who hold the row FOR KEY SHARE.
runtime::Task<Status> TableWriter::lock_exclusively(Bytes key) {
  if (statement_.keys().future.holds_row(key)) co_return Status();
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  std::vector<Bytes> keys(1, std::move(key));
  const Result<range::RowSet> locked = co_await get_or_wait(&context_, std::move(keys), options);
  co_return locked.status();
}

runtime::Task<Status> TableWriter::keep_own_entries(std::vector<IndexEntry>* removals) {
  const NewestRows newest = statement_.keys().read_again_beside_routines();
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  options.check = true;
  for (size_t i = removals->size(); i-- > 1;) {
    const IndexEntry& e = (*removals)[i];
    if (!may_be_shared(e) || statement_.keys().is_written(e.key)) continue;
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

runtime::Task<Status> TableWriter::update(Row old, Version version, NewRow* updated, Route via) {
  if (!write_.may_update.ok()) co_return write_.may_update;
  std::vector<Datum>& row = updated->values;
  CO_ASSIGN_OR_RETURN(const bool kept, before_row(TriggerEvent::kUpdate, old, row));
  if (!kept) co_return Status();
  CO_RETURN_IF_ERROR(write_.expressions.generate(row, context_.eval));
  if (write_.bound) {
    CO_ASSIGN_OR_RETURN(const bool fits, write_.bound->holds(row, context_.eval));
    if (!fits) {
      Bytes key;
      CO_RETURN_IF_ERROR(write_.codec->encode_primary_key(old, &key));
      CO_RETURN_IF_ERROR(co_await lock_exclusively(std::move(key)));
      if (!updated->may_move)
        co_return invalid_argument("invalid ON UPDATE specification",
                                   sqlstate::kFeatureNotSupported)
            .with_detail(
                "The result tuple would appear in a different partition than the original tuple.");
      if (via.router == nullptr)
        co_return check_bound(context_, write_, row, [&] { return failing_row(row, via); });
      const PartitionRouter::Way from{this, via};
      co_return co_await via.router->move_row(from, old, version, updated);
    }
  }
  add_directories(context_, write_, row);
  const ChangedColumns changed = changed_columns(*write_.table, old, row);
  CO_RETURN_IF_ERROR(check_row(row, PolicyRow::kUpdated, via));
  CO_RETURN_IF_ERROR(after_row(TriggerEvent::kUpdate, old, row, via));
  count_change(Use::kUpdated);
  const std::vector<Datum> stored = with_kept_references(write_, old, row, changed);
  std::vector<IndexEntry> before, &after = updated->entries;
  CO_RETURN_IF_ERROR(
      make_entries(context_, write_, row, EntriesFor::kWriting, &changed, &after, stored));
  CO_RETURN_IF_ERROR(make_entries(context_, write_, old, EntriesFor::kRemoval, &changed, &before));
  // The statement has chosen its lock by what it assigns, which a trigger may add to.
  if ((triggers_ && before[0].key != after[0].key) ||
      (before.size() > 1 && changes_unique_key(*write_.table, changed))) {
    Bytes key = before[0].key;
    CO_RETURN_IF_ERROR(co_await lock_exclusively(std::move(key)));
  }
  if (std::ranges::any_of(before, [this](const IndexEntry& e) { return may_be_shared(e); }))
    CO_RETURN_IF_ERROR(co_await keep_own_entries(&before));
  // Keys that stay need no probe; those that are new do.
  for (IndexEntry& e : after) {
    for (const IndexEntry& b : before) {
      if (b.index == e.index && b.key == e.key) e.probed = false;
    }
  }
  if (std::ranges::any_of(after, &IndexEntry::probed)) {
    const std::span<NewRow> one(updated, 1);
    CO_RETURN_IF_ERROR(co_await statement_.keys().probe(write_.codec.get(), one));
  }
  for (const IndexEntry& e : after)
    if (e.present) co_return unique_violation(context_, write_, e.index, e.key, e.value);
  const KeyedRow from{before[0].key, old}, to{after[0].key, row};
  CO_RETURN_IF_ERROR(record_change(from, &after[0], row));
  CO_RETURN_IF_ERROR(replace_entries(before, after, version, changed));
  CO_RETURN_IF_ERROR(write_gin(from, to, &changed));
  CO_RETURN_IF_ERROR(note_deferrable_keys(row, old));
  if (exclusions_) {
    CO_RETURN_IF_ERROR(exclusions_->note(after[0].key, &changed));
    CO_RETURN_IF_ERROR(co_await exclusions_->run(false));
  }
  CO_RETURN_IF_ERROR(note_references(from, to));
  co_return statement_.actions().note_parent(write_, old, &row, false);
}

Status TableWriter::replace_entries(std::span<const IndexEntry> before,
                                    std::span<const IndexEntry> after, Version version,
                                    const ChangedColumns& changed) {
  const auto same_in = [](std::span<const IndexEntry> entries, const IndexEntry& e) {
    const auto found = std::ranges::find(entries, e.index, &IndexEntry::index);
    return found != entries.end() && found->key == e.key ? &*found : nullptr;
  };
  range::ColumnSet columns = 0;
  for (size_t i = 0; i < changed.size(); ++i) columns |= changed[i] ? range::column_bit(i) : 0;
  // Equal values make a new version too: other writers of the row must see that it was updated.
  if (columns == 0) columns = range::column_bit(changed.size());
  for (const IndexEntry& b : before)
    if (same_in(after, b) == nullptr) RETURN_IF_ERROR(remove_entry(b, version));
  const bool moved = before[0].key != after[0].key;
  if (moved) RETURN_IF_ERROR(mark_move(context_, before[0].key, RowMove::kNewKey, after[0].key));
  for (const IndexEntry& e : after) {
    const IndexEntry* const stays = same_in(before, e);
    if (stays != nullptr && e.index != 0 && stays->value == e.value) continue;
    std::optional<Timestamp> base;
    if (e.probed) base = e.base;
    const bool half = context_.client != nullptr && context_.client->planted.has<"half_row">();
    if (stays != nullptr && e.index == 0 && !half) base = version;
    using enum LargeValueWriter::Row;
    ASSIGN_OR_RETURN(const BytesView value, to_store(e, moved ? kInserted : kUpdated));
    RETURN_IF_ERROR(context_.txn->put(
        e.key, value, stays != nullptr && !moved ? columns : range::kAllColumns, base));
    if (stays == nullptr && is_key(e)) statement_.keys().note_written(e.key);
  }
  return {};
}

Result<BytesView> TableWriter::to_store(const IndexEntry& e, LargeValueWriter::Row row) {
  return e.index == 0 ? large_values_.store(context_.txn, *context_.client, e.key, e.value, row)
                      : BytesView(e.value);
}

// Only such entries are looked for among the statement's own writes.
bool TableWriter::is_key(const IndexEntry& e) const {
  return e.index == 0 || write_.table->indexes[e.index].unique;
}

Status TableWriter::remove_entry(const IndexEntry& e, Version version) {
  RETURN_IF_ERROR(context_.txn->remove(e.key, e.index == 0 ? version : std::nullopt));
  if (e.index == 0)
    RETURN_IF_ERROR(LargeValueWriter::remove(context_.txn, *context_.client, e.key));
  // A plain DELETE never asks.
  const bool is_plain_delete = write_.events == static_cast<uint8_t>(TriggerEvent::kDelete) &&
                               write_.children.empty() && this == &statement_.target() &&
                               statement_.may_load();
  if (is_key(e) && !is_plain_delete) statement_.keys().note_removed(e.key);
  return {};
}

runtime::Task<Status> TableWriter::remove(Row old, Version version, Route via) {
  if (!write_.may_delete.ok()) co_return write_.may_delete;
  CO_ASSIGN_OR_RETURN(const bool kept, before_row(TriggerEvent::kDelete, old, {}));
  if (!kept) co_return Status();
  CO_RETURN_IF_ERROR(after_row(TriggerEvent::kDelete, old, {}, via));
  count_change(Use::kDeleted);
  std::vector<IndexEntry> entries = std::exchange(spare_entries_, {});
  CO_RETURN_IF_ERROR(make_entries(context_, write_, old, EntriesFor::kRemoval, nullptr, &entries));
  if (std::ranges::any_of(entries, [this](const IndexEntry& e) { return may_be_shared(e); }))
    CO_RETURN_IF_ERROR(co_await keep_own_entries(&entries));
  const KeyedRow gone{entries[0].key, old};
  CO_RETURN_IF_ERROR(record_change(gone, nullptr));
  for (const IndexEntry& e : entries) CO_RETURN_IF_ERROR(remove_entry(e, version));
  if (via.moves) CO_RETURN_IF_ERROR(mark_move(context_, entries[0].key, RowMove::kOtherPartition));
  CO_RETURN_IF_ERROR(write_gin(gone, {}));
  CO_RETURN_IF_ERROR(note_references(gone, {}));
  spare_entries_ = std::move(entries);
  co_return via.moves ? Status() : statement_.actions().note_parent(write_, old, nullptr, false);
}

// --- which locks an update will need ---

// The keys of the entries are made as for a removal, which leaves out the row's value.
Status TableWriter::foresee_keys(Row row, const ChangedColumns* changed,
                                 std::span<const IndexEntry> before) {
  std::vector<IndexEntry> entries;
  RETURN_IF_ERROR(make_entries(context_, write_, row, EntriesFor::kRemoval, changed, &entries));
  for (IndexEntry& e : entries) {
    if (e.probed && std::ranges::count(before, e.key, &IndexEntry::key) == 0)
      statement_.keys().future.add_free_key(std::move(e.key));
  }
  return Status();
}

Status TableWriter::foresee_update(Row old, std::vector<Datum> updated, Route via) {
  RETURN_IF_ERROR(write_.expressions.generate(updated, context_.eval));
  const ChangedColumns changed = changed_columns(*write_.table, old, updated);
  bool fits = true;
  if (write_.bound) {
    ASSIGN_OR_RETURN(fits, write_.bound->holds(updated, context_.eval));
  }
  std::vector<IndexEntry> before;
  RETURN_IF_ERROR(make_entries(context_, write_, old, EntriesFor::kRemoval, &changed, &before));
  if (!fits || changes_unique_key(*write_.table, changed))
    statement_.keys().future.add_row(before[0].key);
  if (fits) return foresee_keys(updated, &changed, before);
  return via.router != nullptr ? via.router->foresee_move(via.leaf->from_leaf(updated)) : Status();
}

// --- what others learn of a change ---

// The recorder takes a counted write that it has not been asked about for one that it has missed.
void TableWriter::count_change(Use use) const {
  (void)recording_of(context_, write_);
  count_write(context_, *write_.table, use);
}

Status TableWriter::record_change(KeyedRow old, const IndexEntry* primary, Row row) const {
  const ChangeSink::Recording recording = recording_of(context_, write_);
  if (recording == ChangeSink::Recording::kNone) return Status();
  Bytes key, value;
  const bool has_old_row = !old.key.empty() && recording == ChangeSink::Recording::kOldRows;
  if (has_old_row) RETURN_IF_ERROR(write_.codec->encode_primary(old.values, &key, &value));
  if (primary == nullptr) return context_.changes->add({old.key, value, {}, {}});
  if (!has_old_row || !range::has_references(primary->value))
    return context_.changes->add({old.key, value, primary->key, primary->value});
  // A stream may have to compare the two rows, or send the new one as an insert.
  Bytes whole;
  RETURN_IF_ERROR(write_.codec->encode_primary(row, &key, &whole));
  whole.append(behind_columns(primary->value));
  return context_.changes->add({old.key, value, primary->key, whole});
}

Status TableWriter::note_references(KeyedRow old, KeyedRow row) {
  statement_.actions().note_change(write_.table->oid, old, row);
  return parents_.note_change(old, row);
}

Status TableWriter::note_deferrable_keys(Row row, Row old) {
  const TableDescriptor& table = *write_.table;
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    const IndexDescriptor& index = table.indexes[i];
    if (index.deferrable == Deferrable::kNo || index.excludes()) continue;
    const auto stays = [&](uint32_t c) { return is_unchanged(table, c, row[c], old[c]); };
    if (!old.empty() && std::ranges::all_of(write_.expressions.columns_read(i), stays)) continue;
    ASSIGN_OR_RETURN(Bytes prefix, unique_prefix(*write_.codec, i, row));
    if (prefix.empty()) continue;
    if (const Deferral deferral{index.deferrable, table.oid, index.oid, {}};
        statement_.is_deferred(deferral)) {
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

runtime::Task<Status> TableWriter::check_deferrable_keys() {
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

}  // namespace quorate::sql
