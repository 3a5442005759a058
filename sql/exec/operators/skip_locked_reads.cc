#include "sql/exec/operators/skip_locked_reads.h"

#include "sql/exec/operators/program_builder.h"

namespace quorate::sql {

txn::LookedRows* SkipLockedReads::look_of(const ExecContext& context, const ScanNode& node,
                                          size_t index) {
  SkipLockedReads* const reads = context.skip_locked;
  if (node.wait != range::WaitPolicy::kSkipLocked || node.lock != range::LockMode::kNone ||
      reads == nullptr || context.rehearsal_of != nullptr)
    return nullptr;
  txn::LookedRows*& rows = reads->indexes_[{&node, index}];
  if (rows == nullptr) rows = reads->look_->add_index();
  return rows;
}

void SkipLockedReads::go_on() {
  look_->set_satisfied(false);
  for (const auto& [scanned, rows] : indexes_) rows->wanted.reset();
}

void SkipLockedReads::stop_at(std::span<const Datum> row, const Frame& frame) {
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
}

}  // namespace quorate::sql
