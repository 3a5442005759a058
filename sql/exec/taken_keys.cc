// ON CONFLICT DO NOTHING finds the keys that are taken without locking them (safety: taken-key).
#include "base/mark.h"
#include "sql/exec/row_writer.h"

namespace quorate::sql {
namespace {

struct ArbiterKey {
  size_t row;
  const IndexEntry* entry;
};

runtime::Task<Result<range::RowSet>> peek_keys(txn::Transaction* txn, std::vector<Bytes> keys,
                                               txn::ReadOptions options) {
  options.lock = txn::LockMode::kShared;
  options.wait = txn::WaitPolicy::kPeek;
  range::RowSet found;
  if (keys.empty() || txn->try_get(keys, options, &found)) co_return std::move(found);
  co_return co_await txn->get(std::move(keys), options);
}

// Keeps the keys that are present. Gives the primary keys of those in secondary indexes.
runtime::Task<Result<std::vector<Bytes>>> keep_present(txn::Transaction* txn, const RowCodec* codec,
                                                       std::vector<ArbiterKey>* keys,
                                                       txn::ReadOptions options) {
  std::vector<Bytes> wanted, owners;
  for (const ArbiterKey& key : *keys) wanted.push_back(key.entry->key);
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await peek_keys(txn, std::move(wanted), options));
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

runtime::Task<Status> RowWriter::skip_taken(std::vector<NewRow>* rows,
                                            std::span<const uint32_t> arbiters) {
  if (context_.client == nullptr || !context_.client->active(Version::kThirdRelease))
    co_return Status();
  const NewestRows newest = see_newest();
  std::vector<ArbiterKey> keys;
  bool secondary = false;
  for (size_t row = 0; row < rows->size(); ++row) {
    for (const IndexEntry& e : (*rows)[row].entries) {
      if (!e.probed || top().removed_.contains(e.key)) continue;
      if (!arbiters.empty() && std::ranges::count(arbiters, index_of(e)) == 0) continue;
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
                        co_await keep_present(context_.txn, write_.codec.get(), &keys, options));
    CO_RETURN_IF_ERROR(co_await peek_keys(context_.txn, std::move(owners), options));
  }
  options.check = !context_.client->planted.taken_key_unchecked;
  CO_RETURN_IF_ERROR(co_await keep_present(context_.txn, write_.codec.get(), &keys, options));
  MARK_IF(!keys.empty(), "sql: a taken key is found without a lock");
  for (const ArbiterKey& key : keys) (*rows)[key.row].entries.clear();
  std::erase_if(*rows, [](const NewRow& row) { return row.entries.empty(); });
  co_return Status();
}

}  // namespace quorate::sql
