#include "sql/exec/write/future_keys.h"

#include "base/mark.h"
#include "base/work_meter.h"
#include "range/large_gets.h"
#include "sql/exec/row_locks.h"

namespace quorate::sql {

runtime::Task<Result<range::RowSet>> lock_together(ExecContext* context, std::vector<Bytes> keys,
                                                   txn::ReadOptions options) {
  std::ranges::sort(keys, CountedLess());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  options.caller_splits = true;
  Result<range::RowSet> rows = co_await get_or_wait(context, std::move(keys), options);
  if (!rows.ok() && range::is_get_too_large(rows.status())) co_return range::RowSet();
  co_return std::move(rows);
}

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

}  // namespace quorate::sql
