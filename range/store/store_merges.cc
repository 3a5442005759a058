// The end of an absorbed range on a store (safety: absorbed-rows-stay).
#include "base/mark.h"
#include "range/store/merge_steps.h"
#include "range/store/store_internal.h"

namespace quorate::range {
namespace {

// The merges of this time share a checkpoint.
constexpr auto kReleasePause = std::chrono::milliseconds(500);
constexpr size_t kAbsorbedStartsMax = 10'000;

}  // namespace

bool Store::holds_frozen(const RangeDescriptor& right) {
  const Result<std::optional<RangeDescriptor>> stored = stored_descriptor(right.id);
  return stored.ok() && *stored == right && !clearing_.contains(right.id);
}

// This store has confirmed the freeze, so its disk has lost something since.
void Store::stop_without_rows(RangeId left) {
  env_.log.error("r{}: the rows of a merge are missing; this replica must be replaced", left.value);
  damaged_spans_[left] = find(left)->descriptor().span;
  engine_->log().set_damaged(left);
  stop_replica(left);
  replica_changed(left);
}

// The next checkpoint syncs the tombstone before it holds the merge.
void Store::merge_applied(const RangeDescriptor& right, const Freeze& freeze) {
  MARK_IF(kept_.contains(right.id), "range: a merge finds its right range removed");
  if (suspects_.erase(right.id) > 0 || damaged_spans_.contains(right.id))
    suspects_.insert(freeze.left);
  keep_rows(right, freeze);
  if (replica_id(right.id)) write_tombstone(right.id, kNoReplicaEver);
}

runtime::Task<Status> Store::remove_absorbed(RangeId range) {
  if (!replica_id(range)) co_return Status();
  co_return co_await remove_replica(range, kNoReplicaEver);
}

// The range may need this store for its quorum, and so for the receipt.
runtime::Task<Status> Store::remove_outdated_by(RangeDescriptor later) {
  std::vector<RangeId> absorbed;
  for (auto it = by_start_.lower_bound(later.span.start);
       it != by_start_.end() && later.span.contains(it->first); ++it) {
    const Replica* replica = find(it->second);
    if (replica != nullptr && later.outdates(replica->descriptor())) absorbed.push_back(it->second);
  }
  for (const auto& [range, span] : damaged_spans_) {
    const Result<std::optional<RangeDescriptor>> stored = stored_descriptor(range);
    if (stored.ok() && *stored && later.outdates(**stored)) absorbed.push_back(range);
  }
  MARK_IF(!absorbed.empty(), "range: a snapshot tells that a range was absorbed");
  for (const RangeId range : absorbed) CO_RETURN_IF_ERROR(co_await remove_absorbed(range));
  co_return Status();
}

bool Store::keep_rows_if_frozen(const RangeDescriptor& removed) {
  const auto stored = stored_merge_state(engine_->view_now(), removed.id);
  if (!stored.ok() || !*stored || !(*stored)->frozen) return false;
  keep_rows(removed, *(*stored)->frozen);
  return true;
}

void Store::keep_rows(const RangeDescriptor& right, const Freeze& freeze) {
  if (kept_.empty()) scope_.spawn(release_kept_rows());
  kept_.keep(right, freeze);
  if (absorbed_starts_.size() >= kAbsorbedStartsMax) absorbed_starts_.clear();
  absorbed_starts_[right.id] = right.span.start;
}

runtime::Task<void> Store::release_kept_rows() {
  while (!kept_.empty()) {
    (void)co_await runtime::sleep_for(*env_.executor, kReleasePause);
    const std::vector<RangeDescriptor> decided = kept_.decided();
    if (decided.empty()) continue;
    const Status written = co_await engine_->checkpoint_now();
    if (!written.ok()) continue;
    // The latest first: it may have absorbed the others, and has their rows.
    std::multimap<uint64_t, const RangeDescriptor*, std::greater<>> in_order;
    for (const RangeDescriptor& right : decided) in_order.emplace(right.generation, &right);
    for (const auto& [generation, right] : in_order) {
      kept_.release(right->id);
      clear_if_unowned(*right);
    }
  }
}

}  // namespace quorate::range
