// The unique keys of new rows. Those that are taken are found without locking them (safety: taken-key).
#include "base/mark.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/row_writer.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

// A larger row is read again when its turn comes, so that a batch does not hold many.
constexpr size_t kTakenRowBytesMax = 16u << 10;

struct ArbiterKey {
  size_t row;
  const IndexEntry* entry;
};

runtime::Task<Result<range::RowSet>> peek_keys(ExecContext* context, std::vector<Bytes> keys,
                                               txn::ReadOptions options) {
  options.lock = txn::LockMode::kShared;
  options.wait = txn::WaitPolicy::kPeek;
  return get_or_wait(context, std::move(keys), options);
}

// Keeps the keys that are present. Gives the primary keys of those in secondary indexes.
runtime::Task<Result<std::vector<Bytes>>> keep_present(ExecContext* context, const RowCodec* codec,
                                                       std::vector<ArbiterKey>* keys,
                                                       txn::ReadOptions options) {
  std::vector<Bytes> wanted, owners;
  for (const ArbiterKey& key : *keys) wanted.push_back(key.entry->key);
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await peek_keys(context, std::move(wanted), options));
  std::vector<ArbiterKey> present;
  for (size_t i = 0; i < found.size(); ++i) {
    if (!found.present(i)) continue;
    const size_t index = present.emplace_back((*keys)[i]).entry->index;
    if (index == 0) continue;
    CO_RETURN_IF_ERROR(
        codec->primary_key_of(index, found.key(i), found.value(i), &owners.emplace_back()));
  }
  *keys = std::move(present);
  co_return std::move(owners);
}

}  // namespace

runtime::Task<Status> RowWriter::read_entries(const std::vector<IndexEntry*>* entries,
                                              txn::ReadOptions options) {
  std::vector<Bytes> keys;
  for (const IndexEntry* e : *entries) keys.push_back(e->key);
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await get_or_wait(&context_, std::move(keys), options));
  for (size_t i = 0; i < entries->size(); ++i) {
    IndexEntry& e = *(*entries)[i];
    e.base = found.ts(i);
    // What this statement itself did is not in what it reads.
    const bool stays = found.present(i) && !top().removed_.contains(e.key);
    e.present = stays || top().written_.contains(e.key);
    e.owner.clear();
    e.locked_row.clear();
    if (stays && e.index == 0 && options.scope == txn::LockScope::kAll &&
        found.value(i).size() <= kTakenRowBytesMax)
      e.locked_row = found.value(i);
    if (stays && e.index != 0)
      CO_RETURN_IF_ERROR(
          write_.codec->primary_key_of(e.index, found.key(i), found.value(i), &e.owner));
  }
  co_return Status();
}

// True if all these keys were found free, and locked, ahead of their row.
bool RowWriter::take_foreseen(const std::vector<IndexEntry*>& entries) {
  bool all = true;
  for (IndexEntry* e : entries) {
    const std::optional<Timestamp> base = top().future_keys_.take_free_key(e->key);
    all = all && base && !top().written_.contains(e->key);
    if (base) e->base = *base;
  }
  return all;
}

runtime::Task<Status> RowWriter::probe(std::vector<NewRow>* rows, txn::LockMode existing) {
  const NewestRows newest = see_newest();
  std::vector<IndexEntry*> entries;
  bool secondary = false;
  for (NewRow& row : *rows) {
    for (IndexEntry& e : row.entries) {
      if (e.probed) entries.push_back(&e);
      secondary |= e.probed && e.index != 0;
    }
  }
  if (take_foreseen(entries)) co_return Status();
  txn::ReadOptions options;
  const bool updates = existing != txn::LockMode::kNone;
  if (updates && !secondary) {
    options.lock = existing;  // the key's lock is the row's, so one wait is enough
    options.check = true;
    options.promised = promises_existing_;
  } else {
    options = free_key_options(*write_.codec);
    if (updates) options.free_slots = 0;
  }
  CO_RETURN_IF_ERROR(co_await read_entries(&entries, options));
  if (updates || options.scope != txn::LockScope::kAbsent) co_return Status();
  // Who deletes a row locks the row, but its entries only at commit.
  std::erase_if(entries, [](const IndexEntry* e) { return e->owner.empty(); });
  if (entries.empty()) co_return Status();
  std::vector<Bytes> owners;
  for (const IndexEntry* e : entries) owners.push_back(e->owner);
  txn::ReadOptions any_row;
  any_row.free_slots = range::kAllColumns;
  CO_RETURN_IF_ERROR(co_await peek_keys(&context_, std::move(owners), any_row));
  co_return co_await read_entries(&entries, options);
}

runtime::Task<Status> RowWriter::probe_row(NewRow* row, txn::LockMode existing) {
  std::vector<NewRow> one(1);
  one[0].entries = std::move(row->entries);
  const Status probed = co_await probe(&one, existing);
  row->entries = std::move(one[0].entries);
  co_return probed;
}

void RowWriter::count_arbiter(const IndexEntry& entry, uint64_t scans, uint64_t rows) const {
  const TableDescriptor& table =
      *(write_.partitions ? writer_of_key(entry.key) : *this).write_.table;
  count_read(context_, table, table.indexes[entry.index].oid, scans, rows);
}

runtime::Task<Status> RowWriter::skip_taken(std::vector<NewRow>* rows,
                                            std::span<const uint32_t> arbiters) {
  const NewestRows newest = see_newest();
  std::vector<ArbiterKey> keys;
  bool secondary = false;
  for (size_t row = 0; row < rows->size(); ++row) {
    for (const IndexEntry& e : (*rows)[row].entries) {
      if (!e.probed || top().removed_.contains(e.key) || !is_arbiter(e, arbiters)) continue;
      keys.push_back({row, &e});
      secondary |= e.index != 0;
    }
  }
  txn::ReadOptions options;
  options.stored = write_.codec->stored_columns();
  options.columns = ~options.stored;  // only that the key exists
  if (secondary) {
    // Who deletes a row locks the row, but its entries only at commit.
    CO_ASSIGN_OR_RETURN(std::vector<Bytes> owners,
                        co_await keep_present(&context_, write_.codec.get(), &keys, options));
    CO_RETURN_IF_ERROR(co_await peek_keys(&context_, std::move(owners), options));
  }
  options.check = !context_.client->planted.has<"taken_key_unchecked">();
  CO_RETURN_IF_ERROR(co_await keep_present(&context_, write_.codec.get(), &keys, options));
  MARK_IF(!keys.empty(), "sql: a taken key is found without a lock");
  for (const ArbiterKey& key : keys) count_arbiter(*key.entry, 0, 1);
  for (const ArbiterKey& key : keys) (*rows)[key.row].entries.clear();
  std::erase_if(*rows, [](const NewRow& row) { return row.entries.empty(); });
  co_return Status();
}

runtime::Task<Result<bool>> RowWriter::is_excluded(const NewRow* row,
                                                   std::span<const uint32_t> arbiters) {
  const Bytes* const key = &row->entries[0].key;
  if (exclusions_) co_return co_await exclusions_->excludes(key, row->values, arbiters);
  if (!write_.partitions || !arbiters.empty()) co_return false;
  const RowWriter* const holder = holder_of(row->values);
  if (!holder->exclusions_) co_return false;
  const std::vector<Datum> stored = holder->leaf_->to_leaf(row->values);
  co_return co_await holder->exclusions_->excludes(key, stored, arbiters);
}

// Loaded rows can be read only once they are sent, so they are checked many at a time.
runtime::Task<Status> RowWriter::check_exclusions() {
  for (size_t i = 0; i <= writers_.size(); ++i) {
    ExclusionChecks* const checks = writer_at(i).exclusions_.get();
    if (checks == nullptr || (has_loaded_ && !checks->is_full())) continue;
    const Status settled = co_await context_.txn->settle();
    CO_RETURN_IF_ERROR(settled.code() == StatusCode::kAlreadyExists ? taken_error() : settled);
    CO_RETURN_IF_ERROR(co_await checks->run(false));
  }
  co_return Status();
}

}  // namespace quorate::sql
