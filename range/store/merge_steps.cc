#include "range/store/merge_steps.h"

#include <algorithm>

#include "base/ordered_encoding.h"
#include "range/keys.h"

namespace quorate::range {
namespace {

bool lies_beside(const Replica& replica, const Replica& other) {
  return !replica.conf().joint() &&
         std::ranges::all_of(replica.descriptor().replicas, [&](const ReplicaDescriptor& r) {
           const ReplicaDescriptor* theirs = other.descriptor().find(r.store);
           return !r.is_learner() && theirs != nullptr && theirs->role == r.role;
         });
}

Command command_of_step(MergeTrigger step, storage::WriteBatch batch = {}) {
  const auto put = [&](keys::RangeRecord record, const Bytes& value) {
    batch.put(storage::Keyspace::kRange, keys::range_record_key(step.descriptor.id, record), value);
  };
  put(keys::RangeRecord::kDescriptor, encode(step.descriptor));
  put(keys::RangeRecord::kMerge, encode(step.state));
  Command command;
  command.trigger = std::move(step);
  command.operations = batch.take_bytes();
  return command;
}

Result<MergeReceipt> receipt_of(storage::ReadView& view, const Replica& right) {
  MergeReceipt receipt{.range = right.range(),
                       .start = right.descriptor().span.start,
                       .generation = right.descriptor().generation,
                       .born = right.merge_state().born};
  const Bytes prefix = keys::range_record_key(right.range(), keys::RangeRecord::kNewestPart);
  const auto it = view.plains(storage::Keyspace::kRange, KeySpan::prefix(prefix));
  for (; it->valid(); it->next()) {
    NewestPart& part = receipt.parts.emplace_back();
    BytesView term = it->key().substr(prefix.size());
    if (!take_ordered_u64(term, part.term.value)) return corruption("a part's stamp has no term");
    RETURN_IF_ERROR(decode(it->value(), part.stamp));
  }
  RETURN_IF_ERROR(it->status());
  return receipt;
}

}  // namespace

Result<std::optional<MergeState>> stored_merge_state(storage::ReadView& view, RangeId range) {
  ASSIGN_OR_RETURN(const auto stored,
                   view.plain(storage::Keyspace::kRange,
                              keys::range_record_key(range, keys::RangeRecord::kMerge)));
  if (!stored) return std::optional<MergeState>();
  MergeState state;
  RETURN_IF_ERROR(decode(*stored, state));
  if (state.format != MergeState().format)
    return corruption("a range's record of merges has an unknown format");
  return std::optional<MergeState>(std::move(state));
}

bool ends_inside_row(storage::Engine& engine, const KeySpan& span) {
  if (span.start < keys::tables_span().start || !span.end.ends_with('\0')) return false;
  const auto view = engine.view();
  KeySpan last_row{span.end.substr(0, span.end.size() - 1), span.end};
  return view->rows({.span = std::move(last_row), .ts = Timestamp::max(), .with_deleted = true})
      ->valid();
}

Status check_pair(Replica* left, const Replica* right) {
  if (left == nullptr || right == nullptr || left->leaseholder() == nullptr ||
      right->leaseholder() == nullptr)
    return unavailable("the two ranges have different leaseholders");
  const KeySpan& span = left->descriptor().span;
  if (span.end.empty() || span.end != right->descriptor().span.start)
    return unavailable("the two ranges are no neighbors");
  // A thaw needs both.
  if (span.start < keys::tables_span().start)
    return failed_precondition("the directory and the system range do not merge");
  if (right->merge_state().pinned && !ends_inside_row(left->engine(), span))
    return failed_precondition("the border is pinned");
  if (left->merge_state().merging() || right->merge_state().absorbing)
    return unavailable("another merge is under way");
  if (!lies_beside(*left, *right) || !lies_beside(*right, *left))
    return unavailable("the two ranges have different replicas");
  if (!left->leaseholder()->can_export_locks() || !right->leaseholder()->can_export_locks())
    return unavailable("too many rows are locked");
  return Status();
}

bool is_absorbed(const Replica* replica, uint64_t receipt) {
  return receipt > 0 && (replica == nullptr || replica->descriptor().generation <= receipt);
}

Command state_command(const Replica& replica, MergeState state) {
  MergeTrigger step{replica.descriptor().generation, replica.descriptor(), std::move(state)};
  ++step.descriptor.generation;
  return command_of_step(std::move(step));
}

Result<Command> freeze_command(Replica* left, const Replica& right, uint64_t left_generation) {
  RETURN_IF_ERROR(check_pair(left, &right));
  if (left->descriptor().generation != left_generation || right.merge_state().frozen)
    return unavailable("the ranges have changed");
  MergeState state = right.merge_state();
  state.frozen = Freeze{left->range(), left->descriptor().span.start, left_generation};
  return state_command(right, std::move(state));
}

Result<Command> absorb_command(Replica& left, const Replica* right, uint64_t right_generation) {
  RETURN_IF_ERROR(check_pair(&left, right));
  const uint64_t generation = left.descriptor().generation;
  const std::optional<Freeze>& frozen = right->merge_state().frozen;
  // safety: merge-confirmed
  if (!frozen || frozen->left_generation != generation ||
      right->descriptor().generation != right_generation)
    return unavailable("the ranges have changed");
  MergeTrigger step{generation, left.descriptor(), left.merge_state(), right->descriptor()};
  step.descriptor.span.end = right->descriptor().span.end;
  step.descriptor.generation = std::max(generation, right_generation) + 1;
  ASSIGN_OR_RETURN(step.state.absorbing, receipt_of(left.engine().view_now(), *right));
  const GcTrigger gc{std::max(left.gc_threshold(), right->gc_threshold()),
                     std::max(left.record_mark(), right->record_mark())};
  storage::WriteBatch batch;
  batch.put(storage::Keyspace::kRange, keys::range_record_key(left.range(), keys::RangeRecord::kGc),
            encode(gc));
  return command_of_step(std::move(step), std::move(batch));
}

}  // namespace quorate::range
