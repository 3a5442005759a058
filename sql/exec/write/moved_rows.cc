#include "sql/exec/write/moved_rows.h"

#include "base/conflicts.h"
#include "base/mark.h"
#include "sql/catalog/index_keys.h"
#include "sql/exec/row_locks.h"

namespace quorate::sql {
namespace {

// A row is followed in several round trips. For many rows it is cheaper to start over.
constexpr size_t kFollowedRowsMax = 256;
constexpr size_t kRowLinksMax = 16,
                 kKeyLinksMax = 1024;  // of a key: all that are not collected yet
constexpr size_t kLinkClockBytes = 8;

Bytes marker_key(BytesView key, RowMove move) {
  return in_other_index(key, move == RowMove::kNewKey ? kNewKeyMarkers : kOtherPartitionMarkers);
}

Status moved_to_other_partition() {
  return aborted(
      "tuple to be locked was already moved to another partition due to concurrent update");
}

std::unique_ptr<txn::Transaction> read_as_of(const ExecContext& context, Timestamp time) {
  txn::TxnOptions options;
  options.as_of = time;
  std::unique_ptr<txn::Transaction> past = context.client->begin(options);
  past->begin_statement();
  past->set_cancel(context.cancel);
  return past;
}

// The positions of the keys that a row has left for another since `snapshot`. A key that holds a row
// is looked up too: another row may have taken the place of one that moved.
runtime::Task<Result<std::vector<size_t>>> read_markers(ExecContext* context, Timestamp snapshot,
                                                        const range::RowSet* locked,
                                                        bool partitioned) {
  std::vector<Bytes> keys;
  std::vector<std::pair<size_t, RowMove>> moves;
  Timestamp newest = snapshot;
  Bytes forgotten;
  for (size_t i = 0; i < locked->size(); ++i) {
    if (locked->present(i) && locked->ts(i) <= snapshot) continue;
    if (locked->ts(i) == Timestamp()) forgotten = locked->key(i);
    newest.forward(locked->ts(i));
    for (const RowMove move : {RowMove::kNewKey, RowMove::kOtherPartition}) {
      if (move == RowMove::kOtherPartition && !partitioned) continue;
      keys.push_back(marker_key(locked->key(i), move));
      moves.emplace_back(i, move);
    }
  }
  if (!forgotten.empty()) {
    // If the row's tombstone was collected, so may be its marker. Then this read fails.
    const std::unique_ptr<txn::Transaction> then = read_as_of(*context, snapshot);
    std::vector<Bytes> key(1, std::move(forgotten));
    const Result<range::RowSet> kept = co_await then->get(std::move(key), {});
    if (!kept.ok()) co_return kept.status();
  }
  const std::unique_ptr<txn::Transaction> past = read_as_of(*context, newest);
  CO_ASSIGN_OR_RETURN(const range::RowSet markers, co_await past->get(std::move(keys), {}));
  std::vector<size_t> moved;
  for (size_t i = 0; i < markers.size(); ++i) {
    if (markers.ts(i) <= snapshot) continue;
    if (moves[i].second == RowMove::kOtherPartition) co_return moved_to_other_partition();
    MARK("sql: a row has moved to another key since it was found");
    moved.push_back(moves[i].first);
  }
  co_return std::move(moved);
}

bool is_partitioned(const LockTarget& target) {
  return target.partitions != nullptr || target.table->partition_of != 0;
}

// Links are ordered by their commits, and within one by the writer's clock.
struct RowLink {
  Timestamp committed;
  Bytes clock;
  Bytes to;  // empty: not known
  bool before(const RowLink& other) const {
    return std::tie(committed, clock) < std::tie(other.committed, other.clock);
  }
};

// The first link from `key` that comes after `last`, up to `until`.
runtime::Task<Result<std::optional<RowLink>>> next_link(ExecContext* context, Bytes key,
                                                        RowLink last, Timestamp until) {
  const std::unique_ptr<txn::Transaction> past = read_as_of(*context, until);
  const Bytes marker = marker_key(key, RowMove::kNewKey);
  std::optional<RowLink> first;
  size_t read = 0;
  for (KeySpan rest = KeySpan::prefix(marker); !rest.empty();) {
    txn::ScanOptions options;
    options.span = rest;
    options.keys_only = options.with_deleted = true;
    options.rows_max = kKeyLinksMax;
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await past->scan(std::move(options), &rest));
    if ((read += found.size()) > kKeyLinksMax) co_return std::optional(RowLink());
    for (size_t i = 0; i < found.size(); ++i) {
      const BytesView tail = found.key(i).substr(marker.size());
      if (tail.size() < kLinkClockBytes) continue;  // the marker
      RowLink link{found.ts(i), Bytes(tail.substr(0, kLinkClockBytes)),
                   Bytes(tail.substr(kLinkClockBytes))};
      if (last.before(link) && (!first || link.before(*first))) first = std::move(link);
    }
  }
  co_return std::move(first);
}

}  // namespace

Status mark_move(const ExecContext& context, BytesView key, RowMove move, BytesView new_key) {
  if (context.effects != nullptr) context.effects->note_row_moved(key);
  if (context.client->planted.has<"moved_row_skipped">()) return Status();
  Bytes marker = marker_key(key, move);
  RETURN_IF_ERROR(context.txn->remove(marker, std::nullopt));
  if (move != RowMove::kNewKey || marker.size() + kLinkClockBytes > limits::kKeyBytesMax)
    return Status();
  const uint64_t clock = context.client->now().packed;
  for (size_t i = kLinkClockBytes; i-- > 0;) marker.push_back(static_cast<char>(clock >> (8 * i)));
  if (marker.size() + new_key.size() <= limits::kKeyBytesMax) marker.append(new_key);
  return context.txn->remove(marker, std::nullopt);
}

runtime::Task<Status> check_cursor_row(ExecContext* context, const CursorPosition* cursor,
                                       std::optional<Timestamp> version) {
  if (version && *version <= cursor->snapshot) co_return Status();
  const Timestamp now = std::max(context->client->now(), version.value_or(Timestamp()));
  range::RowSet rows;
  for (const Bytes& key : cursor->keys) rows.add_absent(key, now);
  rows.add_absent(cursor->keys.front(), Timestamp());  // fails if markers were collected
  CO_ASSIGN_OR_RETURN(const std::vector<size_t> left,
                      co_await read_markers(context, cursor->snapshot, &rows, true));
  if (left.empty()) co_return Status();
  co_return serialization_failure(ConflictKind::kUpdate)
      .with_hint("Declare the cursor FOR UPDATE, so that its row keeps its primary key.");
}

runtime::Task<Status> check_not_in_other_partition(ExecContext* context,
                                                   const range::RowSet* locked) {
  const Timestamp snapshot = context->txn->read_timestamp();
  range::RowSet gone;
  for (size_t i = 0; i < locked->size(); ++i)
    if (!locked->present(i) && locked->ts(i) > snapshot)
      gone.add_absent(locked->key(i), locked->ts(i));
  if (gone.size() == 0) co_return Status();
  const Result<std::vector<size_t>> moved = co_await read_markers(context, snapshot, &gone, true);
  co_return moved.status();
}

MovedRows::MovedRows(ExecContext& context, Timestamp snapshot)
    : context_(context), snapshot_(snapshot) {}

runtime::Task<Result<std::vector<size_t>>> MovedRows::find_moved(const LockTarget* target,
                                                                 const range::RowSet* locked) {
  return read_markers(&context_, snapshot_, locked, is_partitioned(*target));
}

runtime::Task<Result<std::optional<range::RowSet>>> MovedRows::follow(const LockTarget* target,
                                                                      Bytes key, Timestamp version,
                                                                      Timestamp last_read) {
  std::optional<range::RowSet> row;
  if (++followed_ > kFollowedRowsMax) co_return std::move(row);
  const Bytes origin = key;
  txn::ReadOptions options = row_lock_options(context_, target->mode, target->wait);
  options.promised = target->promised;
  RowLink last{snapshot_.next(), {}, {}};
  for (size_t links = 0;; ++links) {
    version.forward(last.committed);
    CO_ASSIGN_OR_RETURN(std::optional<RowLink> link,
                        co_await next_link(&context_, key, last, version));
    if (!link) break;
    // The statement may have seen an earlier move, and then found another row under the old key.
    if (link->to.empty() || link->committed <= last_read || links == kRowLinksMax)
      co_return std::optional<range::RowSet>();
    last = std::move(*link);
    key = last.to;
    std::vector<Bytes> keys(1, key);
    CO_ASSIGN_OR_RETURN(row, co_await get_or_wait(&context_, std::move(keys), options));
    version = row->ts(0);
  }
  if (!row) co_return std::move(row);
  MARK("sql: a row is followed to its new key");
  if (is_partitioned(*target)) {
    range::RowSet last_key;
    last_key.add_absent(key, version);
    CO_RETURN_IF_ERROR(co_await read_markers(&context_, snapshot_, &last_key, true));
  }
  CO_ASSIGN_OR_RETURN(const bool is_new, co_await is_new_to_statement(key, origin, last_read));
  if (!is_new) row.reset();
  co_return std::move(row);
}

// The statement must not come to the key a second time, for another row that it has found.
runtime::Task<Result<bool>> MovedRows::is_new_to_statement(Bytes key, Bytes origin,
                                                           Timestamp last_read) {
  const std::unique_ptr<txn::Transaction> then = read_as_of(context_, last_read);
  std::vector<Bytes> keys(1, key);
  CO_ASSIGN_OR_RETURN(const range::RowSet before, co_await then->get(std::move(keys), {}));
  if ((before.present(0) || before.ts(0) > snapshot_) && key != origin) co_return false;
  co_return origins_.try_emplace(key, origin).first->second == origin;
}

}  // namespace quorate::sql
