#include "storage/lmdb/lmdb_changes.h"

#include "base/mark.h"
#include "storage/lmdb/row_block.h"

namespace quorate::storage {
namespace {

// Fewer rows stay records of their own.
constexpr size_t kBlockRowsLeast = 4;
// Two new blocks fill a page, and leave room for rows that grow.
constexpr size_t kNewBlockBytes = 1950;
constexpr size_t kSplitBlockBytes = RowBlock::kBytesMax * 3 / 5;

// LMDB's layout. A wrong size here costs space, and nothing else.
constexpr size_t kPageHeaderBytes = 16, kNodeHeaderBytes = 10, kPageNumberBytes = 8;
constexpr size_t kFilledPercent = 90;  // the rest is for rows that grow
// A shorter run of new rows is not worth the splits of their pages.
constexpr size_t kPackedRowsLeast = 64;

// The changes from the first on whose keys ascend and are `inside`.
template <class Inside>
std::span<const StoredChange> ascending_run(std::span<const StoredChange> changes, Inside inside) {
  size_t count = 1;
  while (count < changes.size() && changes[count - 1].key < changes[count].key &&
         inside(changes[count].key))
    ++count;
  return changes.first(count);
}

}  // namespace

Status ChangeWriter::apply(std::span<const StoredChange> changes) {
  while (!changes.empty()) {
    ASSIGN_OR_RETURN(const size_t done, apply_first(changes));
    changes = changes.subspan(done);
  }
  return Status();
}

Status ChangeWriter::change_record(const StoredChange& change) {
  return change.value ? records_.put_record(change.key, *change.value)
                      : records_.remove_record(change.key);
}

Result<size_t> ChangeWriter::apply_first(std::span<const StoredChange> changes) {
  const BytesView key = changes.front().key;
  if (changes.size() > 1 || RowBlock::may_hold(key)) {
    ASSIGN_OR_RETURN(const std::optional<StoredRecord> next, records_.first_record(key));
    if (!next) return fill_gap({}, changes);
    if (RowBlock::is_block(*next)) {
      RowBlock block(*next);
      RowBlock::KeyBuffer buffer;
      const BytesView first = block.is_damaged() ? BytesView() : block.row(0, buffer).key;
      if (block.is_damaged()) return records_.damaged_block();
      if (planted_.has<"row_inside_block">() && !block.find(key))
        return fill_gap(next->key, changes);
      return key < first ? fill_gap(first, changes) : change_block(*next, changes);
    }
    if (next->key != key) return fill_gap(next->key, changes);
  }
  RETURN_IF_ERROR(change_record(changes.front()));
  return size_t{1};
}

// safety: block-alone
Result<size_t> ChangeWriter::change_block(StoredRecord stored,
                                          std::span<const StoredChange> changes) {
  MARK("storage: a block of rows is written anew");
  old_block_.assign(stored.key).append(stored.value);
  const BytesView last = BytesView(old_block_).substr(0, stored.key.size());
  RowBlock block({last, BytesView(old_block_).substr(last.size())});
  const auto run = ascending_run(changes, [last](BytesView key) { return key <= last; });
  old_keys_.resize(std::max(old_keys_.size(), block.size() * RowBlock::kRowBytesMax));
  char* free_key = old_keys_.data();
  rows_.clear();
  size_t kept = 0;
  const auto keep_until = [&](size_t end) {
    for (; kept < end; ++kept) free_key += rows_.emplace_back(block.row(kept, free_key)).key.size();
  };
  for (const StoredChange& change : run) {
    keep_until(block.lower_bound(change.key));
    if (kept < block.size() && block.row(kept, free_key).key == change.key) ++kept;
    if (change.value) rows_.push_back({change.key, *change.value});
  }
  keep_until(block.size());
  if (block.is_damaged()) return records_.damaged_block();
  join_rows(RowBlock::kBytesMax);
  if (joined_.size() > 1) join_rows(kSplitBlockBytes);
  // From the last on, so that what has shrunk makes room for the others.
  const bool is_replaced = !joined_.empty() && joined_.back().key == last;
  if (!is_replaced && !planted_.has<"old_block_stays">())
    RETURN_IF_ERROR(records_.remove_record(last));
  for (auto record = joined_.rbegin(); record != joined_.rend(); ++record)
    RETURN_IF_ERROR(records_.put_record(record->key, record->value));
  return run.size();
}

Result<size_t> ChangeWriter::fill_gap(BytesView end, std::span<const StoredChange> changes) {
  const auto run = ascending_run(changes, [&](BytesView key) {
    return key.front() == changes.front().key.front() && (end.empty() || key < end);
  });
  rows_.clear();
  for (const StoredChange& change : run)
    if (change.value) rows_.push_back({change.key, *change.value});
  const bool joins = makes_blocks_ && RowBlock::may_hold(changes.front().key);
  if (joins) join_rows(kNewBlockBytes);
  const std::vector<StoredRecord>& records = joins ? joined_ : rows_;
  if (rows_.size() >= kPackedRowsLeast) RETURN_IF_ERROR(put_page_fillers(records));
  for (const auto& [key, value] : records) RETURN_IF_ERROR(records_.put_record(key, value));
  return run.size();
}

void ChangeWriter::join_rows(size_t block_bytes) {
  joined_.clear();
  blocks_.clear();
  // The views into it must stay valid. No row takes more than this in a block.
  size_t most = 0;
  for (const auto& [key, value] : rows_)
    most += std::min(key.size() + value.size(), RowBlock::kRowBytesMax) + 8;
  blocks_.reserve(most);
  for (std::span<const StoredRecord> rest = rows_; !rest.empty();) {
    const size_t count = RowBlock::fitting_rows(rest, block_bytes), from = blocks_.size();
    if (count < kBlockRowsLeast) {
      joined_.push_back(rest.front());
      rest = rest.subspan(1);
      continue;
    }
    RowBlock::encode(rest.first(count), blocks_);
    joined_.push_back({rest[count - 1].key, BytesView(blocks_).substr(from)});
    rest = rest.subspan(count);
  }
}

// LMDB splits a full page near its middle, so keys that ascend leave pages half empty. MDB_APPEND
// avoids that, but only at the end of the whole store.
//
// So the first key of each future page is put ahead, with a filler of nearly half a page. Splits
// leave each filler alone in a page. The real values then replace them, and split nothing.
Status ChangeWriter::put_page_fillers(std::span<const StoredRecord> records) {
  const size_t room = page_bytes_ - kPageHeaderBytes, node_most = room / 2;
  const Bytes filler(node_most - kNodeHeaderBytes, '\0');
  size_t used = 0;
  for (const auto& [key, value] : records) {
    size_t node = kNodeHeaderBytes + key.size();
    node += node + value.size() > node_most ? kPageNumberBytes : value.size();
    node += node % 2;
    if (used + node > room || used * 100 >= room * kFilledPercent) {
      RETURN_IF_ERROR(
          records_.put_record(key, BytesView(filler).substr(0, filler.size() - key.size())));
      used = 0;
    }
    used += node;
  }
  return Status();
}

}  // namespace quorate::storage
