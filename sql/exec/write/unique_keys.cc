#include "sql/exec/write/unique_keys.h"

#include "base/mark.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/row_entries.h"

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

void UniqueKeys::note_removed(const Bytes& key) {
  known_->removed.insert(key);
  known_->written.erase(key);
}

bool UniqueKeys::first_touch(const RowCodec& codec, std::span<const Datum> row) {
  Bytes key;
  if (!codec.encode_primary_key(row, &key).ok()) return true;
  return known_->touched.insert(std::move(key)).second;
}

NewestRows UniqueKeys::read_again(bool if_so) {
  if (if_so) {
    known_->written.clear();
    known_->removed.clear();
  }
  return NewestRows(if_so ? context_.txn : nullptr);
}

runtime::Task<Status> UniqueKeys::read_entries(const RowCodec* codec,
                                               const std::vector<IndexEntry*>* entries,
                                               txn::ReadOptions options) {
  std::vector<Bytes> keys;
  for (const IndexEntry* e : *entries) keys.push_back(e->key);
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await get_or_wait(&context_, std::move(keys), options));
  for (size_t i = 0; i < entries->size(); ++i) {
    IndexEntry& e = *(*entries)[i];
    e.base = found.ts(i);
    // What this statement itself did is not in what it reads.
    const bool stays = found.present(i) && !is_removed(e.key);
    e.present = stays || is_written(e.key);
    e.owner.clear();
    e.locked_row.clear();
    if (stays && e.index == 0 && options.scope == txn::LockScope::kAll &&
        found.value(i).size() <= kTakenRowBytesMax) {
      e.locked_row = found.value(i);
      e.locked_version = e.base;
    }
    if (stays && e.index != 0)
      CO_RETURN_IF_ERROR(codec->primary_key_of(e.index, found.key(i), found.value(i), &e.owner));
  }
  co_return Status();
}

// True if all these keys were found free, and locked, ahead of their row.
bool UniqueKeys::take_foreseen(const std::vector<IndexEntry*>& entries) {
  bool all = true;
  for (IndexEntry* e : entries) {
    const std::optional<Timestamp> base = future.take_free_key(e->key);
    all = all && base && !is_written(e->key);
    if (base) e->base = *base;
  }
  return all;
}

runtime::Task<Status> UniqueKeys::probe(const RowCodec* codec, std::span<NewRow> rows,
                                        ConflictLock existing) {
  const NewestRows newest = read_again_beside_routines();
  std::vector<IndexEntry*> entries;
  bool secondary = false;
  for (NewRow& row : rows) {
    for (IndexEntry& e : row.entries) {
      if (e.probed) entries.push_back(&e);
      secondary |= e.probed && e.index != 0;
    }
  }
  if (take_foreseen(entries)) co_return Status();
  txn::ReadOptions options;
  const bool updates = existing.mode != txn::LockMode::kNone;
  if (updates && !secondary) {
    options.lock = existing.mode;  // the key's lock is the row's, so one wait is enough
    options.check = true;
    options.promised = existing.promised;
  } else {
    options = free_key_options(*codec);
    if (updates) options.free_slots = 0;
  }
  CO_RETURN_IF_ERROR(co_await read_entries(codec, &entries, options));
  if (updates || options.scope != txn::LockScope::kAbsent) co_return Status();
  // Who deletes a row locks the row, but its entries only at commit.
  std::erase_if(entries, [](const IndexEntry* e) { return e->owner.empty(); });
  if (entries.empty()) co_return Status();
  std::vector<Bytes> owners;
  for (const IndexEntry* e : entries) owners.push_back(e->owner);
  txn::ReadOptions any_row;
  any_row.free_slots = range::kAllColumns;
  CO_RETURN_IF_ERROR(co_await peek_keys(&context_, std::move(owners), any_row));
  co_return co_await read_entries(codec, &entries, options);
}

bool UniqueKeys::take_as_free(std::span<const NewRow> rows) {
  std::vector<Bytes> keys;
  for (const NewRow& row : rows)
    for (const IndexEntry& e : row.entries)
      if (e.probed) keys.push_back(e.key);
  return !keys.empty() && context_.txn->infer_free(keys, {});
}

runtime::Task<Status> UniqueKeys::lock_takers(const TableWrite* write, std::span<NewRow> rows,
                                              std::span<const uint32_t> arbiters,
                                              ConflictLock existing) {
  const auto awaits_row = [&](const IndexEntry& e) {
    return e.present && e.locked_row.empty() && is_arbiter(*write, e, arbiters) &&
           !is_written(e.key);
  };
  std::vector<Bytes> takers;
  for (const NewRow& row : rows)
    for (const IndexEntry& e : row.entries)
      if (awaits_row(e)) takers.push_back(e.key_of_taker());
  if (takers.size() < 2) co_return Status();
  txn::ReadOptions options;
  options.lock = existing.mode;
  options.promised = existing.promised;
  options.in_order = true;
  CO_ASSIGN_OR_RETURN(const range::RowSet locked,
                      co_await lock_together(&context_, std::move(takers), options));
  if (locked.size() == 0) co_return Status();
  // A secondary key counts only if it is found while its row is locked.
  CO_RETURN_IF_ERROR(co_await probe(write->codec.get(), rows, existing));
  absl::flat_hash_map<BytesView, size_t> by_key;
  for (size_t i = 0; i < locked.size(); ++i)
    if (locked.present(i) && locked.value(i).size() <= kTakenRowBytesMax) by_key[locked.key(i)] = i;
  for (NewRow& row : rows) {
    for (IndexEntry& e : row.entries) {
      const auto taker = awaits_row(e) ? by_key.find(e.key_of_taker()) : by_key.end();
      if (taker == by_key.end()) continue;
      e.locked_row = locked.value(taker->second);
      e.locked_version = locked.ts(taker->second);
    }
  }
  co_return Status();
}

runtime::Task<Status> UniqueKeys::skip_taken(const TableWrite* write, std::vector<NewRow>* rows,
                                             std::span<const uint32_t> arbiters) {
  const NewestRows newest = read_again_beside_routines();
  std::vector<ArbiterKey> keys;
  bool secondary = false;
  for (size_t row = 0; row < rows->size(); ++row) {
    for (const IndexEntry& e : (*rows)[row].entries) {
      if (!e.probed || is_removed(e.key) || !is_arbiter(*write, e, arbiters)) continue;
      keys.push_back({row, &e});
      secondary |= e.index != 0;
    }
  }
  txn::ReadOptions options;
  options.stored = write->codec->stored_columns();
  options.columns = ~options.stored;  // only that the key exists
  if (secondary) {
    // Who deletes a row locks the row, but its entries only at commit.
    CO_ASSIGN_OR_RETURN(std::vector<Bytes> owners,
                        co_await keep_present(&context_, write->codec.get(), &keys, options));
    CO_RETURN_IF_ERROR(co_await peek_keys(&context_, std::move(owners), options));
  }
  options.check = !context_.client->planted.has<"taken_key_unchecked">();
  CO_RETURN_IF_ERROR(co_await keep_present(&context_, write->codec.get(), &keys, options));
  MARK_IF(!keys.empty(), "sql: a taken key is found without a lock");
  for (const ArbiterKey& key : keys) count_arbiter(context_, *write, *key.entry, 0, 1);
  for (const ArbiterKey& key : keys) (*rows)[key.row].entries.clear();
  std::erase_if(*rows, [](const NewRow& row) { return row.entries.empty(); });
  co_return Status();
}

}  // namespace quorate::sql
