#include "sql/exec/operators/skip_locked_reads.h"

#include "sql/exec/operators/program_builder.h"

namespace quorate::sql {

namespace {

constexpr size_t kLookedEntriesMax = 1024;

// Under a LIMIT a scan does not read in pieces, so it keeps the order of its index.
const TableScanNode* ordered_scan_below(const LockRowsNode& lock) {
  const PlanNode* node = lock.children[0].get();
  while (node->kind == NodeKind::kFilter || node->kind == NodeKind::kProject)
    node = node->children[0].get();
  const auto* scan = node->get_if<TableScanNode>();
  return scan != nullptr && scan->goal.limit.valid() ? scan : nullptr;
}

}  // namespace

SkipLockedReads::SkipLockedReads(const LockRowsNode& node, std::shared_ptr<txn::Look> look)
    : choice_(*node.choice), look_(std::move(look)), ordered_scan_(ordered_scan_below(node)) {}

txn::LookedRows* SkipLockedReads::look_of(const ExecContext& context, const ScanNode& node,
                                          size_t index) {
  SkipLockedReads* const reads = context.attempt.skip_locked;
  if (node.wait != range::WaitPolicy::kSkipLocked || node.lock != range::LockMode::kNone ||
      reads == nullptr || context.rehearsal_of != nullptr)
    return nullptr;
  txn::LookedRows*& rows = reads->indexes_[{&node, index}];
  if (rows == nullptr) rows = reads->look_->add_index();
  return rows;
}

Status SkipLockedReads::note_entries(const ExecContext& context, const TableScanNode& node,
                                     size_t index, const range::RowSet& entries) {
  SkipLockedReads* const reads = context.attempt.skip_locked;
  if (reads == nullptr || &node != reads->ordered_scan_ || context.rehearsal_of != nullptr)
    return Status();
  reads->scanned_index_ = index;
  if (reads->entries_.size() >= kLookedEntriesMax) reads->entries_.clear();
  for (size_t i = 0; i < entries.size(); ++i) {
    Bytes key(entries.key(i));
    if (index != 0)
      RETURN_IF_ERROR(node.codec->primary_key_of(index, entries.key(i), entries.value(i), &key));
    // A row that has moved is found again after a lock has advanced the snapshot.
    reads->entries_.insert_or_assign(std::move(key), Bytes(entries.key(i)));
  }
  return Status();
}

void SkipLockedReads::pass_over(BytesView key) {
  look_->pass_over(key);
  const auto entry = entries_.find(key);
  // The key of a unique entry may pass to another row.
  if (entry != entries_.end() && !ordered_scan_->table->indexes[scanned_index_].unique)
    look_->pass_over(entry->second);
}

void SkipLockedReads::go_on() {
  look_->set_satisfied(false);
  for (const auto& [scanned, rows] : indexes_) rows->go_on();
}

void SkipLockedReads::stop_at(std::span<const Datum> row, BytesView key, const Frame& frame) {
  if (opens_ > 1) return;
  look_->set_satisfied(choice_.takes_any);
  for (const auto& [scanned, rows] : indexes_) {
    const auto& [node, index] = scanned;
    if (!is_btree(node->table->indexes[index])) continue;
    std::vector<uint32_t> positions;
    for (const uint32_t column : node->order_columns) positions.push_back(node->columns[column]);
    ProgramBuilder builder(*node->codec, index, frame);
    rows->wanted = builder.test_before(positions, choice_.order, choice_.is_whole_order, row);
  }
  leave_out_entries_behind(key);
}

// A row that moves forward from there arrives as a new entry in what remains.
void SkipLockedReads::leave_out_entries_behind(BytesView key) {
  const auto last = entries_.find(key);
  if (last == entries_.end()) return;
  const bool reverse = ordered_scan_->reverse;
  indexes_.at({ordered_scan_, scanned_index_})->stop_at(last->second, reverse);
  const auto fetched = indexes_.find({ordered_scan_, 0});
  if (scanned_index_ == 0 || fetched == indexes_.end()) return;
  for (const auto& [row, entry] : entries_)
    if (reverse ? entry < last->second : entry > last->second) fetched->second->leave_out(row);
}

}  // namespace quorate::sql
