#include "sql/exec/write/parent_checks.h"

#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {

ParentChecks::ParentChecks(StatementWrites& statement, const RowTarget& table)
    : statement_(statement), context_(statement.context()), table_(table), write_(table.write()) {}

Status ParentChecks::note_change(KeyedRow old, KeyedRow row) {
  for (const ParentStep& step : write_.parents) {
    bool null = false, changed = old.key.empty() || withdraw(step, old.key);
    if (row.key.empty()) continue;
    for (uint32_t c : step.columns) {
      null |= row.values[c].is_null();
      changed = changed || !is_unchanged(*write_.table, c, row.values[c], old.values[c]);
    }
    if (null && step.match_full) RETURN_IF_ERROR(note_nulls(step, row.values));
    if (!null && changed) RETURN_IF_ERROR(add(step, row));
  }
  return Status();
}

// MATCH FULL, for a row with a null in the key.
Status ParentChecks::note_nulls(const ParentStep& step, std::span<const Datum> row) {
  Status whole = check_match_full(*write_.table, write_.schema, step.name, step.columns, row);
  if (whole.ok() || !statement_.is_deferred(step.deferral)) return whole;
  Bytes key;
  RETURN_IF_ERROR(write_.codec->encode_primary_key(row, &key));
  return context_.deferred->add_key(step.deferral, DeferredChecks::Side::kNulls, write_.table->oid,
                                    std::move(key));
}

Status ParentChecks::add(const ParentStep& step, KeyedRow row, Status error) {
  if (error.ok() && statement_.is_deferred(step.deferral))
    return context_.deferred->add(step.deferral, DeferredChecks::Side::kChild, *write_.table,
                                  row.values);
  Pending pending{&step, {}, {}, std::move(error)};
  for (uint32_t c : step.columns) pending.values.push_back(row.values[c].own());
  RETURN_IF_ERROR(parent_keys(step, pending.values, context_.eval->io, &pending.keys));
  RETURN_IF_ERROR(lock_partitions(step, pending.keys));
  const bool may_change = statement_.may_write_rows_again();
  if (!may_change && !known_.insert(pending.keys).second) return {};
  if (may_change && !row.key.empty())
    statement_.places_of_checks()[{step.deferral.constraint, Bytes(row.key)}] = {this, size()};
  pending_.push_back(std::move(pending));
  return {};
}

Status ParentChecks::lock_partitions(const ParentStep& step, const ParentKeys& keys) {
  const PartitionTree* const tree =
      context_.lock_partition ? referenced_tree(*step.codec) : nullptr;
  if (tree == nullptr) return {};
  for (const Bytes& key : keys) {
    const uint32_t leaf = tree->find_leaf_of_key(key);
    if (leaf != PartitionLeaf::kNone &&
        locked_partitions_.insert(tree->leaves()[leaf].table->oid).second)
      RETURN_IF_ERROR(context_.lock_partition(*tree, leaf));
  }
  return {};
}

// A row that the statement writes again is checked as it is then.
bool ParentChecks::withdraw(const ParentStep& step, BytesView key) {
  Places& places = statement_.places_of_checks();
  if (places.empty()) return false;
  const auto place = places.extract({step.deferral.constraint, Bytes(key)});
  if (place.empty()) return false;
  const auto [checks, at] = place.mapped();
  // A routine may have given the key to another row.
  if (!checks->table_.is_written_by_routine()) checks->pending_[at].step = nullptr;
  return true;
}

runtime::Task<Status> ParentChecks::run() {
  UniqueKeys& unique = statement_.keys();
  const NewestRows newest = unique.read_again_beside_routines();
  const auto written = [&](const Bytes& key) { return unique.is_written(key); };
  // In the order of the constraints, so that the error is always the same one.
  for (const ParentStep& step : write_.parents) {
    std::vector<const Pending*> group;
    std::vector<Bytes> keys;
    for (const Pending& p : pending_) {
      if (p.step != &step || std::ranges::any_of(p.keys, written)) continue;
      group.push_back(&p);
      keys.insert(keys.end(), p.keys.begin(), p.keys.end());
    }
    if (group.empty()) continue;
    CO_ASSIGN_OR_RETURN(const std::vector<Bytes> found,
                        co_await find_parents(&context_, &step, std::move(keys)));
    const auto stays = [&](const Bytes& key) {
      return std::ranges::binary_search(found, key) && !unique.is_removed(key);
    };
    for (const Pending* p : group) {
      if (std::ranges::any_of(p->keys, stays)) continue;
      if (!p->error.ok()) co_return p->error;
      co_return parent_missing(*write_.table, write_.schema, step, p->values, context_.eval->io);
    }
  }
  pending_.clear();
  known_.clear();
  co_return Status();
}

}  // namespace quorate::sql
