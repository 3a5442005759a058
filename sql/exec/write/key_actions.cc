// The foreign keys of a statement's rows: their checks, and their actions.
//
// As in PostgreSQL, all deleted and changed parents stand in one queue, to which the actions add. So
// they run level by level, also across the parts of a WITH, and each sees what was written before it.
#include <numeric>

#include "sql/exec/row_locks.h"
#include "sql/exec/small_batches.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/row_image.h"
#include "sql/exec/write/row_writer.h"
#include "sql/plan/partition_tree.h"
#include "values/types/user_type.h"

namespace quorate::sql {

// MATCH FULL, for a row with a null in the key.
Status RowWriter::note_nulls(const ParentStep& step, std::span<const Datum> row) {
  Status whole = check_match_full(*write_.table, write_.schema, step.name, step.columns, row);
  if (whole.ok() || !is_deferred(step.deferral)) return whole;
  IndexEntry primary;
  RETURN_IF_ERROR(make_primary(row, true, &primary));
  return context_.deferred->add_key(step.deferral, DeferredChecks::Side::kNulls, write_.table->oid,
                                    std::move(primary.key));
}

// Whether an action may write rows that the statement has written.
bool RowWriter::rows_may_change() const {
  return write_.remembers_rows && write_.events != static_cast<uint8_t>(TriggerEvent::kInsert);
}

// A check with an `error` of its own is never deferred. One without the row's key is never withdrawn.
Status RowWriter::note_parent(const ParentStep& step, KeyedRow row, Status error) {
  if (error.ok() && is_deferred(step.deferral))
    return context_.deferred->add(step.deferral, DeferredChecks::Side::kChild, *write_.table,
                                  row.values);
  PendingParent pending{&step, {}, {}, std::move(error)};
  for (uint32_t c : step.columns) pending.values.push_back(row.values[c].own());
  RETURN_IF_ERROR(parent_keys(step, pending.values, context_.eval->io, &pending.keys));
  RETURN_IF_ERROR(lock_partitions_of_parent(step, pending.keys));
  const bool may_change = top().rows_may_change();
  if (!may_change && !known_parents_.insert(pending.keys).second) return {};
  if (may_change && !row.key.empty())
    (*top().checked_rows_)[{step.deferral.constraint, Bytes(row.key)}] = {this, parents_.size()};
  parents_.push_back(std::move(pending));
  return {};
}

Status RowWriter::lock_partitions_of_parent(const ParentStep& step, const ParentKeys& keys) {
  const PartitionTree* const tree =
      context_.lock_partition ? referenced_tree(*step.codec) : nullptr;
  if (tree == nullptr) return {};
  for (const Bytes& key : keys) {
    const uint32_t leaf = tree->find_leaf_of_key(key);
    if (leaf != PartitionLeaf::kNone &&
        top().locked_parents_.insert(tree->leaves()[leaf].table->oid).second)
      RETURN_IF_ERROR(context_.lock_partition(*tree, leaf));
  }
  return {};
}

// A row that the statement writes again is checked as it is then.
bool RowWriter::withdraw_check(const ParentStep& step, BytesView key) {
  CheckedRows& rows = *top().checked_rows_;
  if (rows.empty()) return false;
  const auto row = rows.extract({step.deferral.constraint, Bytes(key)});
  if (row.empty()) return false;
  const auto [writer, at] = row.mapped();
  // A routine may have given the key to another row.
  if (!triggers_ || !writer->written_by_routine()) writer->parents_[at].step = nullptr;
  return true;
}

Status RowWriter::note_references(KeyedRow old, KeyedRow row) {
  if (ChildSearch* search = top().search_; search != nullptr) {
    if (!old.key.empty()) search->note_removed(write_.table->oid, old.key, old.values);
    if (!row.key.empty()) search->note_written(write_.table->oid, row.key, row.values);
  }
  for (const ParentStep& step : write_.parents) {
    bool null = false, changed = old.key.empty() || withdraw_check(step, old.key);
    if (row.key.empty()) continue;
    for (uint32_t c : step.columns) {
      null |= row.values[c].is_null();
      changed = changed || !same(c, row.values[c], old.values[c]);
    }
    if (null && step.match_full) RETURN_IF_ERROR(note_nulls(step, row.values));
    if (!null && changed) RETURN_IF_ERROR(note_parent(step, row));
  }
  return Status();
}

Status RowWriter::note_children(std::span<const Datum> old, const std::vector<Datum>* row) {
  for (const ChildStep& step : write_.children) {
    // For a key to the partition itself, a row that moves away is deleted.
    const std::vector<Datum>* const updated = moving() && step.ancestor == 0 ? nullptr : row;
    bool null = false, changed = updated == nullptr;
    for (uint32_t c : step.parent_columns) {
      null |= old[c].is_null();
      changed = changed || !same(c, old[c], (*updated)[c]);
    }
    if (null || !changed) continue;
    // RESTRICT and the actions that write are never deferred.
    const ForeignKeyAction action = updated == nullptr ? step.on_delete : step.on_update;
    const auto stays_equal = [&](uint32_t c) {
      return !(*updated)[c].is_null() &&
             equal(write_.table->columns[c].type.oid, old[c], (*updated)[c]);
    };
    if (action == ForeignKeyAction::kNoAction && updated != nullptr && !moving() &&
        std::ranges::all_of(step.parent_columns, stays_equal))
      continue;
    if (action == ForeignKeyAction::kNoAction && is_deferred(step.deferral)) {
      RETURN_IF_ERROR(
          context_.deferred->add(step.deferral, DeferredChecks::Side::kParent, *write_.table, old));
      continue;
    }
    PendingChild pending{&write_, &step, {}, {}, updated == nullptr};
    for (uint32_t c : step.parent_columns) {
      pending.values.push_back(old[c].own());
      if (updated != nullptr) pending.updated.push_back((*updated)[c].own());
    }
    top().children_.push_back(std::move(pending));
  }
  return Status();
}

runtime::Task<Status> RowWriter::check_parents() {
  const NewestRows newest = see_newest();
  const auto written = [&](const Bytes& key) { return written_here(key); };
  // In the order of the constraints, so that the error is always the same one.
  for (const ParentStep& step : write_.parents) {
    std::vector<const PendingParent*> group;
    std::vector<Bytes> keys;
    for (const PendingParent& p : parents_) {
      if (p.step != &step || std::ranges::any_of(p.keys, written)) continue;
      group.push_back(&p);
      keys.insert(keys.end(), p.keys.begin(), p.keys.end());
    }
    if (group.empty()) continue;
    CO_ASSIGN_OR_RETURN(const std::vector<Bytes> found,
                        co_await find_parents(&context_, &step, std::move(keys)));
    const auto stays = [&](const Bytes& key) {
      return std::ranges::binary_search(found, key) && !top().removed_.contains(key);
    };
    for (const PendingParent* p : group) {
      if (std::ranges::any_of(p->keys, stays)) continue;
      if (!p->error.ok()) co_return p->error;
      co_return parent_missing(*write_.table, write_.schema, step, p->values, context_.eval->io);
    }
  }
  parents_.clear();
  known_parents_.clear();
  co_return Status();
}

runtime::Task<Status> RowWriter::run_level() {
  const std::vector<PendingChild> level = std::exchange(children_, {});
  ChildSearch search(&context_);
  search_ = &search;
  Status s;
  for (size_t i = 0; s.ok() && i < level.size();) {
    // Parents go in groups only to save round trips. The search does not learn what a routine writes.
    constexpr size_t kGroupParents = 256;
    const bool groups = !triggers_ && context_.txn->stats().remote_requests > 0;
    const size_t most = !groups ? 1 : wants_small_batches(context_.client) ? 2 : kGroupParents;
    const size_t end = std::min(level.size(), i + most);
    search.begin_group(std::span(level).subspan(i, end - i));
    forget_foreseen();
    // Whoever held a parent's lock before may have added children.
    const NewSnapshot snapshot(context_.txn);
    for (; s.ok() && i < end; ++i) {
      const auto later = std::span(level).subspan(triggers_ ? level.size() : i + 1);
      RowWriter* const parent = writer_for(level[i].parent);
      s = co_await parent->check_child(&level[i], later);
    }
  }
  search_ = nullptr;
  forget_foreseen();
  co_return s;
}

RowWriter* RowWriter::writer_of(const ChildStep& step) {
  if (step.through != nullptr)
    return writer_for(step.through)
        ->leaf_writer(step.through->partitions->leaf_of(step.child->oid));
  return writer_for(step.write);
}

// The entries that a parent with these values has in the unique indexes on just the key's columns.
static std::vector<Bytes> parent_entries(const TableWrite& write, const ChildStep& step,
                                         const std::vector<Datum>& values) {
  std::vector<Bytes> out;
  for (size_t i = 0; i < write.table->indexes.size(); ++i) {
    const IndexDescriptor& index = write.table->indexes[i];
    if (!index.unique || index.partial() || index.columns.size() != values.size()) continue;
    std::vector<Datum> ordered;
    for (const IndexColumn& c : index.columns) {
      const auto at = std::ranges::find(step.parent_columns, c.column,
                                        [&](uint32_t i) { return write.table->columns[i].id; });
      if (at != step.parent_columns.end())
        ordered.push_back(values[at - step.parent_columns.begin()]);
    }
    if (Bytes key;
        ordered.size() == values.size() && write.codec->encode_search(i, ordered, &key).ok())
      out.push_back(std::move(key));
  }
  return out;
}

runtime::Task<Status> RowWriter::check_child(const PendingChild* pending,
                                             std::span<const PendingChild> later) {
  const NewestRows newest(forget_keys());
  const ChildStep& step = *pending->step;
  CO_ASSIGN_OR_RETURN(PrimaryKeys keys, co_await top().search_->children_of(pending, later));
  if (pending->writes()) co_return co_await act(pending, std::move(keys));
  if (keys.empty()) co_return Status();
  // NO ACTION is content if the statement has given the key to another row.
  if (pending->action() == ForeignKeyAction::kNoAction) {
    std::vector<Bytes> entries = parent_entries(write_, step, pending->values);
    const txn::ReadOptions options;
    CO_ASSIGN_OR_RETURN(const range::RowSet found,
                        co_await context_.txn->get(std::move(entries), options));
    for (size_t i = 0; i < found.size(); ++i)
      if (found.present(i)) co_return Status();
  }
  CO_RETURN_IF_ERROR(co_await wait_for_child(&context_, &step, &pending->values, keys.front()));
  co_return still_referenced(*write_.table, step, pending->values, context_.eval->io);
}

static std::vector<uint32_t> all_positions(const RowCodec& codec) {
  std::vector<uint32_t> all(codec.row_width());
  std::iota(all.begin(), all.end(), 0);
  return all;
}

// A default may be volatile, so it is not computed twice. Errors are left to the action itself.
void RowWriter::foresee_action(const PendingChild& pending, const range::RowSet& rows, size_t row) {
  const ChildStep& step = *pending.step;
  if (pending.removes() || pending.action() == ForeignKeyAction::kSetDefault || !rows.present(row))
    return;
  RowWriter* const writer = writer_of(step);
  if (!writer->may_lock_ahead(step.columns)) return;
  const std::vector<uint32_t> all = all_positions(*step.codec);
  std::vector<Datum> old(all.size());
  if (!step.codec->decode_primary(rows.key(row), rows.value(row), all, old).ok()) return;
  Result<std::vector<Datum>> updated = changed_child(pending, old);
  if (updated.ok()) (void)writer->foresee_update(old, std::move(*updated));
}

// CASCADE, SET NULL, SET DEFAULT.
runtime::Task<Status> RowWriter::act(const PendingChild* pending, PrimaryKeys keys) {
  const ChildStep& step = *pending->step;
  RowWriter* const writer = writer_of(step);
  const RunsAsOwner as_owner(context_.routines, *step.declared_on);
  if (triggers_) {
    const TriggerEvent event = pending->removes() ? TriggerEvent::kDelete : TriggerEvent::kUpdate;
    CO_RETURN_IF_ERROR(
        writer->begin_action(event, pending->deleted ? step.set_on_delete : step.columns));
  }
  if (keys.empty()) co_return Status();
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await top().search_->lock_children(pending, std::move(keys)));
  if (!triggers_ && context_.txn->stats().remote_requests > 0) {
    for (size_t i = 0; i < rows.size(); ++i) foresee_action(*pending, rows, i);
    top().search_->visit_locked_ahead(
        [this](const PendingChild& later, const range::RowSet& locked, size_t row) {
          writer_for(later.parent)->foresee_action(later, locked, row);
        });
    CO_RETURN_IF_ERROR(co_await writer->lock_foreseen());
  }
  const std::vector<uint32_t> all = all_positions(*step.codec);
  for (size_t i = 0; i < rows.size(); ++i) {
    std::vector<Datum> row(all.size());
    if (rows.present(i))
      CO_RETURN_IF_ERROR(step.codec->decode_primary(rows.key(i), rows.value(i), all, row));
    // It has left its parent, or its key, since it was found (safety: changed-row).
    if (rows.ts(i) > context_.txn->read_timestamp() &&
        !refers(step, row, pending->values, context_.eval->io))
      co_return run_statement_again(context_);
    if (rows.present(i))
      CO_RETURN_IF_ERROR(co_await act_on_row(pending, writer, std::move(row), rows.ts(i)));
    if (record_needs_relief(context_)) CO_RETURN_IF_ERROR(co_await context_.changes->relieve());
  }
  co_return Status();
}

Result<std::vector<Datum>> RowWriter::changed_child(const PendingChild& pending,
                                                    std::span<const Datum> row) {
  const ChildStep& step = *pending.step;
  const ForeignKeyAction action = pending.action();
  std::vector<Datum> updated;
  for (const Datum& d : row) updated.push_back(d.own());
  for (size_t c = 0; c < step.columns.size(); ++c) {
    if (pending.deleted && std::ranges::count(step.set_on_delete, step.columns[c]) == 0) continue;
    Datum& value = updated[step.columns[c]];
    if (action == ForeignKeyAction::kCascade) {
      const TypeScope domains(context_.eval->io);
      const KeyConversion types(step.child->columns[step.columns[c]].type,
                                write_.table->columns[step.parent_columns[c]].type);
      ASSIGN_OR_RETURN(value, types.assign(pending.updated[c], context_.eval->io));
    } else if (action == ForeignKeyAction::kSetDefault && step.defaults[c].valid()) {
      Frame f;
      f.context = context_.eval;
      if (!step.defaults[c].eval(f, &value)) return f.error;
      value = value.own();
    } else {
      value = Datum::null();
    }
    const Oid type = step.child->columns[step.columns[c]].type.oid;
    RETURN_IF_ERROR(check_domain(type, value, context_.eval->io));
  }
  return updated;
}

runtime::Task<Status> RowWriter::act_on_row(const PendingChild* pending, RowWriter* writer,
                                            std::vector<Datum> row, Timestamp version) {
  const ChildStep& step = *pending->step;
  const ForeignKeyAction action = pending->action();
  if (pending->removes()) co_return co_await writer->remove_row(row, version);
  NewRow updated;
  CO_ASSIGN_OR_RETURN(updated.values, changed_child(*pending, row));
  const IoContext& io = context_.eval->io;
  const bool by_default = action == ForeignKeyAction::kSetDefault;
  // The default may be the old key, and the child's type may round the new key to the old one.
  const bool may_stay = by_default || refers(step, updated.values, pending->values, io);
  CO_RETURN_IF_ERROR(co_await writer->update_row(row, version, &updated));
  const std::vector<Datum>& now = writer->skipped_ ? row : updated.values;
  if (!may_stay || !refers(step, now, pending->values, io)) co_return Status();
  // The update has noted no check for a key that it did not change.
  const auto of_step = [&](const ParentStep& p) {
    return p.deferral.constraint == step.deferral.constraint;
  };
  const auto up = std::ranges::find_if(writer->write_.parents, of_step);
  Status error = by_default ? still_referenced(*write_.table, step, pending->values, io) : Status();
  if (up == writer->write_.parents.end()) co_return error;  // the child's checks are disabled
  co_return writer->note_parent(*up, {{}, now}, std::move(error));
}

}  // namespace quorate::sql
