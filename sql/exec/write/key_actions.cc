#include "sql/exec/write/key_actions.h"

#include <numeric>

#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/small_batches.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/row_image.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/partition_tree.h"
#include "values/types/user_type.h"

namespace quorate::sql {

void KeyActions::note_change(Oid table, KeyedRow old, KeyedRow row) {
  if (search_ == nullptr) return;
  if (!old.key.empty()) search_->note_removed(table, old.key, old.values);
  if (!row.key.empty()) search_->note_written(table, row.key, row.values);
}

Status KeyActions::note_parent(const TableWrite& write, std::span<const Datum> old,
                               const std::vector<Datum>* row, bool moves) {
  for (const ChildStep& step : write.children) {
    // For a key to the partition itself, a row that moves away is deleted.
    const std::vector<Datum>* const updated = moves && step.ancestor == 0 ? nullptr : row;
    bool null = false, changed = updated == nullptr;
    for (uint32_t c : step.parent_columns) {
      null |= old[c].is_null();
      changed = changed || !is_unchanged(*write.table, c, old[c], (*updated)[c]);
    }
    if (null || !changed) continue;
    // RESTRICT and the actions that write are never deferred.
    const ForeignKeyAction action = updated == nullptr ? step.on_delete : step.on_update;
    const auto stays_equal = [&](uint32_t c) {
      return !(*updated)[c].is_null() &&
             equal(write.table->columns[c].type.oid, old[c], (*updated)[c]);
    };
    if (action == ForeignKeyAction::kNoAction && updated != nullptr && !moves &&
        std::ranges::all_of(step.parent_columns, stays_equal))
      continue;
    if (action == ForeignKeyAction::kNoAction && statement_.is_deferred(step.deferral)) {
      RETURN_IF_ERROR(
          context_.deferred->add(step.deferral, DeferredChecks::Side::kParent, *write.table, old));
      continue;
    }
    PendingChild pending{&write, &step, {}, {}, updated == nullptr};
    for (uint32_t c : step.parent_columns) {
      pending.values.push_back(old[c].own());
      if (updated != nullptr) pending.updated.push_back((*updated)[c].own());
    }
    queue_.push_back(std::move(pending));
  }
  return Status();
}

runtime::Task<Status> KeyActions::run_level() {
  const std::vector<PendingChild> level = std::exchange(queue_, {});
  ChildSearch search(&context_);
  search_ = &search;
  const bool calls_routines = statement_.has_triggers();
  Status s;
  for (size_t i = 0; s.ok() && i < level.size();) {
    // Parents go in groups only to save round trips. The search does not learn what a routine writes.
    constexpr size_t kGroupParents = 256;
    const bool groups = !calls_routines && context_.txn->stats().remote_requests > 0;
    const size_t most = !groups ? 1 : wants_small_batches(context_.client) ? 2 : kGroupParents;
    const size_t end = std::min(level.size(), i + most);
    search.begin_group(std::span(level).subspan(i, end - i));
    statement_.keys().future.clear();
    // Whoever held a parent's lock before may have added children.
    const NewSnapshot snapshot(context_.txn);
    for (; s.ok() && i < end; ++i) {
      const auto later = std::span(level).subspan(calls_routines ? level.size() : i + 1);
      s = co_await check_child(&level[i], later);
    }
  }
  search_ = nullptr;
  statement_.keys().future.clear();
  co_return s;
}

KeyActions::Way KeyActions::way_to_child(const ChildStep& step) {
  if (step.through == nullptr) return {&statement_.table(*step.write), {}};
  return statement_.router(*step.through)
      .way_to(step.through->partitions->leaf_of(step.child->oid));
}

// Fires BEFORE STATEMENT.
static Status begin_action(PartitionRouter::Way way, TriggerEvent event,
                           const std::vector<uint32_t>& assigned) {
  TableTriggers& triggers = *way.writer->triggers();
  if (way.route.router == nullptr) return triggers.begin(static_cast<uint8_t>(event), assigned);
  triggers.set_assigned(assigned);
  const std::vector<uint32_t>& columns = way.route.leaf->columns;
  std::vector<uint32_t> above;
  for (uint32_t c = 0; c < columns.size(); ++c)
    if (std::ranges::count(assigned, columns[c]) > 0) above.push_back(c);
  return way.route.router->triggers()->begin(static_cast<uint8_t>(event), above);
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

runtime::Task<Status> KeyActions::check_child(const PendingChild* pending,
                                              std::span<const PendingChild> later) {
  const NewestRows newest = statement_.keys().read_again();
  const ChildStep& step = *pending->step;
  CO_ASSIGN_OR_RETURN(PrimaryKeys keys, co_await search_->children_of(pending, later));
  if (pending->writes()) co_return co_await act(pending, std::move(keys));
  if (keys.empty()) co_return Status();
  // NO ACTION is content if the statement has given the key to another row.
  if (pending->action() == ForeignKeyAction::kNoAction) {
    std::vector<Bytes> entries = parent_entries(*pending->parent, step, pending->values);
    const txn::ReadOptions options;
    CO_ASSIGN_OR_RETURN(const range::RowSet found,
                        co_await context_.txn->get(std::move(entries), options));
    for (size_t i = 0; i < found.size(); ++i)
      if (found.present(i)) co_return Status();
  }
  CO_RETURN_IF_ERROR(co_await wait_for_child(&context_, &step, &pending->values, keys.front()));
  co_return still_referenced(*pending->parent->table, step, pending->values, context_.eval->io);
}

static std::vector<uint32_t> all_positions(const RowCodec& codec) {
  std::vector<uint32_t> all(codec.row_width());
  std::iota(all.begin(), all.end(), 0);
  return all;
}

// A default may be volatile, so it is not computed twice. Errors are left to the action itself.
void KeyActions::foresee_action(const PendingChild& pending, const range::RowSet& rows,
                                size_t row) {
  const ChildStep& step = *pending.step;
  if (pending.removes() || pending.action() == ForeignKeyAction::kSetDefault || !rows.present(row))
    return;
  const Way way = way_to_child(step);
  if (!way.writer->may_lock_ahead(step.columns)) return;
  const std::vector<uint32_t> all = all_positions(*step.codec);
  std::vector<Datum> old(all.size());
  if (!decode_row(context_, *step.codec, rows, row, all, old).ok()) return;
  Result<std::vector<Datum>> updated = changed_child(pending, old);
  if (updated.ok()) (void)way.writer->foresee_update(old, std::move(*updated), way.route);
}

// CASCADE, SET NULL, SET DEFAULT.
runtime::Task<Status> KeyActions::act(const PendingChild* pending, PrimaryKeys keys) {
  const ChildStep& step = *pending->step;
  const Way way = way_to_child(step);
  const RunsAsOwner as_owner(context_.routines, *step.declared_on);
  if (statement_.has_triggers()) {
    const TriggerEvent event = pending->removes() ? TriggerEvent::kDelete : TriggerEvent::kUpdate;
    CO_RETURN_IF_ERROR(
        begin_action(way, event, pending->deleted ? step.set_on_delete : step.columns));
  }
  if (keys.empty()) co_return Status();
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await search_->lock_children(pending, std::move(keys)));
  if (!statement_.has_triggers() && context_.txn->stats().remote_requests > 0) {
    for (size_t i = 0; i < rows.size(); ++i) foresee_action(*pending, rows, i);
    search_->visit_locked_ahead([this](const PendingChild& later, const range::RowSet& locked,
                                       size_t row) { foresee_action(later, locked, row); });
    CO_RETURN_IF_ERROR(co_await statement_.keys().future.lock(&context_, step.codec.get()));
  }
  const std::vector<uint32_t> all = all_positions(*step.codec);
  for (size_t i = 0; i < rows.size(); ++i) {
    std::vector<Datum> row(all.size());
    if (rows.present(i)) CO_RETURN_IF_ERROR(decode_row(context_, *step.codec, rows, i, all, row));
    // It has left its parent, or its key, since it was found (safety: changed-row).
    if (rows.ts(i) > context_.txn->read_timestamp() &&
        !refers(step, row, pending->values, context_.eval->io))
      co_return run_statement_again(context_);
    if (rows.present(i))
      CO_RETURN_IF_ERROR(co_await act_on_row(pending, way, std::move(row), rows.ts(i)));
    if (record_needs_relief(context_)) CO_RETURN_IF_ERROR(co_await context_.changes->relieve());
  }
  co_return Status();
}

Result<std::vector<Datum>> KeyActions::changed_child(const PendingChild& pending,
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
                                pending.parent->table->columns[step.parent_columns[c]].type);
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

runtime::Task<Status> KeyActions::act_on_row(const PendingChild* pending, Way way,
                                             std::vector<Datum> row, Timestamp version) {
  const ChildStep& step = *pending->step;
  const ForeignKeyAction action = pending->action();
  if (pending->removes()) co_return co_await way.writer->remove(row, version, way.route);
  NewRow updated;
  CO_ASSIGN_OR_RETURN(updated.values, changed_child(*pending, row));
  const IoContext& io = context_.eval->io;
  const bool by_default = action == ForeignKeyAction::kSetDefault;
  // The default may be the old key, and the child's type may round the new key to the old one.
  const bool may_stay = by_default || refers(step, updated.values, pending->values, io);
  CO_RETURN_IF_ERROR(co_await way.writer->update(row, version, &updated, way.route));
  const std::vector<Datum>& now = statement_.skipped() ? row : updated.values;
  if (!may_stay || !refers(step, now, pending->values, io)) co_return Status();
  // The update has noted no check for a key that it did not change.
  const auto of_step = [&](const ParentStep& p) {
    return p.deferral.constraint == step.deferral.constraint;
  };
  const std::vector<ParentStep>& parents = way.writer->write().parents;
  const auto up = std::ranges::find_if(parents, of_step);
  Status error =
      by_default ? still_referenced(*pending->parent->table, step, pending->values, io) : Status();
  if (up == parents.end()) co_return error;  // the child's checks are disabled
  co_return way.writer->parents().add(*up, {{}, now}, std::move(error));
}

}  // namespace quorate::sql
