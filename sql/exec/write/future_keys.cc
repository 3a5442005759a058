#include "sql/exec/write/future_keys.h"

#include "base/mark.h"
#include "base/work_meter.h"
#include "range/large_gets.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/row_writer.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

// Gives no rows if they are too large to be read together.
runtime::Task<Result<range::RowSet>> lock_together(ExecContext* context, std::vector<Bytes> keys,
                                                   txn::ReadOptions options) {
  std::ranges::sort(keys, CountedLess());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  options.caller_splits = true;
  Result<range::RowSet> rows = co_await get_or_wait(context, std::move(keys), options);
  if (!rows.ok() && range::is_get_too_large(rows.status())) co_return range::RowSet();
  co_return std::move(rows);
}

}  // namespace

void FutureKeys::add_row(Bytes primary_key) {
  if (!holds_row(primary_key) && has_room_for(primary_key))
    wanted_rows_.push_back(std::move(primary_key));
}

void FutureKeys::add_free_key(Bytes key) {
  if (!free_.contains(key) && has_room_for(key)) wanted_keys_.push_back(std::move(key));
}

runtime::Task<Status> FutureKeys::lock(ExecContext* context, const RowCodec* codec) {
  std::vector<Bytes> wanted = std::exchange(wanted_rows_, {});
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await lock_together(context, std::move(wanted), options));
  for (size_t i = 0; i < rows.size(); ++i) rows_.emplace(rows.key(i));

  wanted = std::exchange(wanted_keys_, {});
  options = free_key_options(*codec);
  CO_ASSIGN_OR_RETURN(const range::RowSet keys,
                      co_await lock_together(context, std::move(wanted), options));
  MARK_IF(keys.size() > 1, "sql: the new keys of several rows are locked together");
  const bool planted =
      context->client != nullptr && context->client->planted.has<"future_key_taken">();
  for (size_t i = 0; i < keys.size(); ++i)
    if (!keys.present(i) || planted) free_.emplace(keys.key(i), keys.ts(i));
  co_return Status();
}

std::optional<Timestamp> FutureKeys::take_free_key(const Bytes& key) {
  if (free_.empty()) return std::nullopt;
  const auto found = free_.extract(key);
  return found ? std::optional(found.mapped()) : std::nullopt;
}

void FutureKeys::clear() {
  if (std::exchange(bytes_, 0) > 0) *this = FutureKeys();
}

// --- which locks an update will need ---

bool RowWriter::may_lock_ahead(std::span<const uint32_t> assigned) const {
  if (triggers_ || context_.txn->stats().remote_requests == 0) return false;
  if (write_.partitions || write_.bound) return true;
  const TableDescriptor& table = *write_.table;
  const auto may_change = [&](uint32_t c) {
    return std::ranges::count(assigned, c) > 0 ||
           (c < table.columns.size() && !table.columns[c].generated_sql.empty());
  };
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    if (table.indexes[i].unique &&
        std::ranges::any_of(write_.expressions.columns_read(i), may_change))
      return true;
  }
  return false;
}

// The keys of the entries are made as for a removal, which leaves out the row's value.
Status RowWriter::foresee_keys(std::span<const Datum> row, const std::vector<bool>* differs,
                               std::span<const IndexEntry> before) {
  std::vector<IndexEntry> entries;
  RETURN_IF_ERROR(make_entries(row, true, differs, &entries));
  for (IndexEntry& e : entries) {
    if (e.probed && std::ranges::count(before, e.key, &IndexEntry::key) == 0)
      top().future_keys_.add_free_key(std::move(e.key));
  }
  return Status();
}

Status RowWriter::foresee_move(std::span<const Datum> row) {
  const PartitionLevel* last = nullptr;
  ASSIGN_OR_RETURN(const uint32_t leaf, write_.partitions->route(row, context_.eval, &last));
  if (leaf == PartitionLeaf::kNone) return Status();
  // A leaf that has a writer counts as locked. The real move reports one that cannot be.
  if (context_.lock_partition && writer_for(write_.leaves[leaf])->router_ != this &&
      !context_.lock_partition(*write_.partitions, leaf).ok())
    return Status();
  RowWriter* const writer = leaf_writer(leaf);
  std::vector<Datum> stored = writer->leaf_->to_leaf(row);
  if (writer->write_.table->hidden_rowid) stored.back() = make_row_id(*writer->write_.table, 0);
  RETURN_IF_ERROR(writer->write_.expressions.generate(stored, context_.eval));
  return writer->foresee_keys(stored, nullptr, {});
}

Status RowWriter::foresee_update(std::span<const Datum> old, std::vector<Datum> updated) {
  if (write_.partitions) {
    RowWriter* const writer = holder_of(old);
    std::vector<Datum> before = writer->leaf_->to_leaf(old);
    std::vector<Datum> after = writer->leaf_->to_leaf(updated);
    RETURN_IF_ERROR(add_extra_columns(*write_.table, *writer->leaf_, old, before));
    RETURN_IF_ERROR(add_extra_columns(*write_.table, *writer->leaf_, old, after));
    return writer->foresee_update(before, std::move(after));
  }
  RETURN_IF_ERROR(write_.expressions.generate(updated, context_.eval));
  std::vector<bool> differs(updated.size());
  for (size_t i = 0; i < updated.size(); ++i) differs[i] = !same(i, old[i], updated[i]);
  bool fits = true;
  if (write_.bound) {
    ASSIGN_OR_RETURN(fits, write_.bound->holds(updated, context_.eval));
  }
  std::vector<IndexEntry> before;
  RETURN_IF_ERROR(make_entries(old, true, &differs, &before));
  if (!fits || changes_unique_key(differs)) top().future_keys_.add_row(before[0].key);
  if (fits) return foresee_keys(updated, &differs, before);
  return router_ != nullptr ? router_->foresee_move(leaf_->from_leaf(updated)) : Status();
}

}  // namespace quorate::sql
