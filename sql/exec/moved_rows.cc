#include "sql/exec/moved_rows.h"

#include "base/mark.h"
#include "sql/catalog/index_keys.h"
#include "sql/exec/index_span.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

bool writes_markers(const ExecContext& context) {
  return context.client != nullptr && context.client->active(Version::kThirdRelease);
}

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

// Before cluster version 4 there are no markers. But a transaction that left no row in the table
// has moved none, and a small table is searched for such rows.
enum class GoneRow : uint8_t { kDeleted, kMayHaveMoved, kInOtherPartition, kUnknown };
constexpr size_t kSearchedRowsMax = 2048;
constexpr size_t kSearchRequestCost = 16;  // in rows
// How often a statement starts over for rows of which that is not known. Without an end, a table
// whose rows are deleted all the time would starve it.
constexpr int kUnknownAttemptsMax = 3;

runtime::Task<Result<GoneRow>> search_moved_rows(ExecContext* context,
                                                 const PlanNode::LockTarget* target, BytesView key,
                                                 Timestamp gone_at) {
  const std::unique_ptr<txn::Transaction> past = read_as_of(*context, gone_at);
  const PartitionTree* const tree = target->partitions.get();
  const size_t own_leaf = tree != nullptr ? tree->leaf_of_key(key) : 0;
  GoneRow fate = GoneRow::kDeleted;
  size_t searched = 0;
  for (size_t t = 0; t < (tree != nullptr ? tree->leaves().size() : 1); ++t) {
    KeySpan rest = whole_index(tree != nullptr ? *tree->leaves()[t].table : *target->table, 0);
    while (!rest.empty()) {
      if (searched >= kSearchedRowsMax) co_return GoneRow::kUnknown;
      txn::ScanOptions options;
      options.span = rest;
      options.keys_only = true;
      options.rows_max = kSearchedRowsMax - searched;
      CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await past->scan(std::move(options), &rest));
      for (size_t i = 0; i < rows.size(); ++i) {
        if (rows.ts(i) != gone_at) continue;
        if (t == own_leaf) co_return GoneRow::kMayHaveMoved;
        fate = GoneRow::kInOtherPartition;
      }
      searched += std::max(rows.size(), kSearchRequestCost);
    }
  }
  co_return fate;
}

}  // namespace

Status mark_move(const ExecContext& context, BytesView key, RowMove move) {
  if (context.effects != nullptr) context.effects->note_row_moved(key);
  if (!writes_markers(context) || context.client->planted.moved_row_skipped) return Status();
  return context.txn->remove(marker_key(key, move), std::nullopt);
}

MovedRows::MovedRows(ExecContext& context, Timestamp snapshot)
    : context_(context), snapshot_(snapshot), has_markers_(writes_markers(context)) {}

runtime::Task<Result<bool>> MovedRows::any_moved(const PlanNode::LockTarget* target,
                                                 const range::RowSet* locked) {
  if (has_markers_) co_return co_await read_markers(target, locked);
  for (size_t i = 0; i < locked->size(); ++i) {
    if (locked->present(i)) continue;
    CO_ASSIGN_OR_RETURN(const bool moved, co_await guess(target, locked->key(i), locked->ts(i)));
    if (moved) co_return true;
  }
  co_return false;
}

// A key that holds a row is looked up too: another row may have taken the place of one that moved.
runtime::Task<Result<bool>> MovedRows::read_markers(const PlanNode::LockTarget* target,
                                                    const range::RowSet* locked) {
  const bool partitioned = target->partitions != nullptr || target->table->partition_of != 0;
  std::vector<Bytes> keys;
  std::vector<RowMove> moves;
  Timestamp newest = snapshot_;
  Bytes forgotten;
  for (size_t i = 0; i < locked->size(); ++i) {
    if (!may_have_moved(*locked, i)) continue;
    if (locked->ts(i) == Timestamp()) forgotten = locked->key(i);
    newest.forward(locked->ts(i));
    for (const RowMove move : {RowMove::kNewKey, RowMove::kOtherPartition}) {
      if (move == RowMove::kOtherPartition && !partitioned) continue;
      keys.push_back(marker_key(locked->key(i), move));
      moves.push_back(move);
    }
  }
  if (!forgotten.empty()) {
    // If the row's tombstone was collected, so may be its marker. Then this read fails.
    const std::unique_ptr<txn::Transaction> then = read_as_of(context_, snapshot_);
    std::vector<Bytes> key(1, std::move(forgotten));
    const Result<range::RowSet> kept = co_await then->get(std::move(key), {});
    if (!kept.ok()) co_return kept.status();
  }
  const std::unique_ptr<txn::Transaction> past = read_as_of(context_, newest);
  CO_ASSIGN_OR_RETURN(const range::RowSet markers, co_await past->get(std::move(keys), {}));
  bool moved = false;
  for (size_t i = 0; i < markers.size(); ++i) {
    if (markers.ts(i) <= snapshot_) continue;
    if (moves[i] == RowMove::kOtherPartition) co_return moved_to_other_partition();
    MARK("sql: a row has moved to another key since it was found");
    moved = true;
  }
  co_return moved;
}

runtime::Task<Result<bool>> MovedRows::guess(const PlanNode::LockTarget* target, BytesView key,
                                             Timestamp gone_at) {
  const std::pair<uint32_t, Timestamp> deletion(target->relation, gone_at);
  if (target->relation == too_large_ || deletions_.contains(deletion)) co_return false;
  CO_ASSIGN_OR_RETURN(const GoneRow fate,
                      co_await search_moved_rows(&context_, target, key, gone_at));
  if (fate == GoneRow::kInOtherPartition) co_return moved_to_other_partition();
  if (fate == GoneRow::kDeleted) {
    deletions_.insert(deletion);
    co_return false;
  }
  if (fate == GoneRow::kUnknown && context_.attempt >= kUnknownAttemptsMax) {
    too_large_ = target->relation;
    co_return false;
  }
  co_return true;
}

}  // namespace quorate::sql
