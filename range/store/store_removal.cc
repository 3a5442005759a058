// Removing replicas of a store: tombstone, then data (safety: replica-id).
#include "base/mark.h"
#include "range/keys.h"
#include "range/store/store_internal.h"
#include "range/store/witness.h"
#include "storage/engine_format.h"

namespace quorate::range {
namespace {

// Batches and proposals that a removed replica had begun have ended by then.
constexpr auto kBurialPause = std::chrono::seconds(60);
constexpr auto kClearPause = std::chrono::seconds(1);  // after a full disk

}  // namespace

ReplicaId Store::replica_id(RangeId range) const { return engine_->log().replica(range); }

std::vector<std::pair<RangeId, ReplicaId>> Store::damaged_replicas() const {
  std::vector<std::pair<RangeId, ReplicaId>> out;
  for (const auto& damaged : engine_->log().damaged()) {
    const bool here = damaged.replica && replica_id(damaged.range) == damaged.replica;
    if (here && !replicas_.contains(damaged.range))
      out.emplace_back(damaged.range, damaged.replica);
  }
  out.insert(out.end(), orphans_.begin(), orphans_.end());
  return out;
}

runtime::Task<bool> Store::give_up_replica(RangeId range, bool useless) {
  const Replica* replica = find(range);
  if (replica == nullptr) co_return false;
  size_t voters = 0, living = 0;
  for (const ReplicaDescriptor& r : replica->descriptor().replicas) {
    if (!r.votes()) continue;
    ++voters;
    if (r.store == options_.id) continue;
    if (useless || liveness_->supported_until(r.store) > clock_.peek()) ++living;
  }
  if (living * 2 <= voters ||
      (!useless && replica->descriptor().witnesses() > 0 && !has_second_copy(*replica, cluster_))) {
    MARK("range: a damaged replica is needed");
    co_return false;
  }
  engine_->log().set_damaged(range);
  Status synced = co_await engine_->log().sync();
  co_return synced.ok();
}

RangeId Store::range_of_stored(BytesView stored_key) {
  RangeId range;
  Bytes key;
  if (!storage::parse_stored_place(stored_key, range, key)) return RangeId();
  if (const Replica* replica = range ? nullptr : find_by_key(key)) range = replica->range();
  return range;
}

runtime::Task<void> Store::give_up_damaged() {
  const Bytes stored = engine_->damaged_key();
  if (stored.empty()) co_return;
  const RangeId range = range_of_stored(stored);
  MARK("range: a run to be published is damaged");
  if (range) (void)co_await give_up_replica(range, true);
}

runtime::Task<void> Store::stop_damaged(Status why) {
  co_await give_up_damaged();
  if (on_failure) on_failure(std::move(why));
}

Result<std::optional<RangeDescriptor>> Store::stored_descriptor(RangeId range) {
  auto view = engine_->view();
  ASSIGN_OR_RETURN(auto known,
                   view->plain(storage::Keyspace::kRange,
                               keys::range_record_key(range, keys::RangeRecord::kDescriptor)));
  if (!known) return std::optional<RangeDescriptor>();
  RangeDescriptor descriptor;
  RETURN_IF_ERROR(decode(*known, descriptor));
  return std::optional<RangeDescriptor>(std::move(descriptor));
}

runtime::Task<Status> Store::remove_replica(RangeId range, ReplicaId least) {
  if (unborn_.contains(range)) {
    MARK("range: a replica is to be removed before its birth");
    co_return unavailable("a pending split will create the range on this node");
  }
  // What its children were born with may lie in this replica's log alone, and after a restart they
  // would wait for it (safety: child-birth).
  if (replicas_.contains(range) && !births_->children_of(range).empty()) {
    MARK("range: a removal waits for what its children are born from");
    CO_RETURN_IF_ERROR(co_await engine_->checkpoint_now());
  }
  const std::vector<std::pair<RangeId, BirthRecord>> children = births_->children_of(range);
  for (const auto& [child, birth] : children) {
    if (replicas_.contains(range) &&
        (unborn_.contains(child) || engine_->checkpointed_index(range) < birth.parent_index)) {
      MARK("range: a removal waits for a birth");
      co_return unavailable("the replica has a pending split");
    }
  }
  if (clearing_.contains(range) || kept_.contains(range)) {
    MARK("range: a removal is under way already");
    co_return Status();
  }
  if (incoming_.complete(range) != nullptr) {
    MARK("range: a removal waits for a snapshot");
    co_return unavailable("a snapshot is being installed");
  }
  RangeDescriptor descriptor;
  if (const Replica* replica = find(range)) {
    if (replica->leaseholder() != nullptr && !replica->merge_state().frozen)
      co_return failed_precondition("cannot remove the leaseholder");
    descriptor = replica->descriptor();
  } else {
    CO_ASSIGN_OR_RETURN(auto stored, stored_descriptor(range));
    if (stored) descriptor = std::move(*stored);
  }
  env_.log.info("r{}: replica was removed from its range; deleting its data", range.value);
  write_tombstone(range, least);
  if (descriptor.id && keep_rows_if_frozen(descriptor)) co_return co_await engine_->log().sync();
  // Until this returns, and for good when it fails: then the store stops.
  clearing_[range] = descriptor.id ? descriptor.span : KeySpan::point("");
  CO_RETURN_IF_ERROR(co_await engine_->log().sync());
  if (descriptor.id) co_return co_await clear_removed(range);
  clearing_.erase(range);
  co_return Status();
}

void Store::stop_replica(RangeId range) {
  const auto it = replicas_.find(range);
  if (it == replicas_.end()) return;
  if (auto start = by_start_.find(it->second->descriptor().span.start);
      start != by_start_.end() && start->second == range) {
    by_start_.erase(start);
  }
  it->second->retire();
  scope_.spawn(bury(std::move(it->second)));
  replicas_.erase(it);
}

// It is durable with the log's next sync.
void Store::write_tombstone(RangeId range, ReplicaId least) {
  stop_replica(range);
  incoming_.drop(range);
  strays_.erase(range);
  orphans_.erase(range);
  damaged_spans_.erase(range);
  for (auto [child, birth] : births_->children_of(range)) {
    if (unborn_.contains(child)) {  // of a damaged replica: lost with it
      orphan(child, std::move(birth));
      continue;
    }
    birth.parent = RangeId();
    births_->put(child, birth);
  }
  engine_->log().remove(range, options_.planted.has<"forget_tombstone">() ? ReplicaId() : least);
  births_->remove(range);
  replica_changed(range);
}

// The mark is synced with the parent's tombstone, before the parent's rows go: a later replica of
// the parent that comes past the split must not be taken for the child's beginning.
void Store::orphan(RangeId child, BirthRecord birth) {
  MARK("range: a child is left without its parent");
  env_.log.error("r{}: parent replica was removed before the split; this replica must be replaced",
                 child.value);
  birth.parent_index = kNeverBorn;
  births_->put(child, birth);
  orphans_[child] = replica_id(child);
  unborn_.erase(child);
}

runtime::Task<void> Store::bury(std::unique_ptr<Replica> replica) {
  const std::unique_ptr<Replica> held = std::move(replica);
  (void)co_await runtime::sleep_for(*env_.executor, kBurialPause);
}

// A later replica of the range is spoken to here: the earlier one was removed.
runtime::Task<void> Store::make_way(RangeId range, ReplicaId newer) {
  Status removed = co_await remove_replica(range, newer);
  if (!removed.ok()) env_.log.info("r{}: {}", range.value, removed.message());
}

// Removals that a crash stopped between the tombstone and the data.
void Store::finish_removals() {
  if (options_.planted.has<"removal_unfinished">()) return;
  std::vector<RangeDescriptor> unfinished;
  for (RangeId range : engine_->log().removed_ranges()) {
    const Result<std::optional<RangeDescriptor>> stored = stored_descriptor(range);
    if (stored.ok() && !stored->has_value()) continue;
    MARK("range: a start goes on with a removal");
    if (!stored.ok())
      unfinished.push_back({range, KeySpan::point("")});
    else if (options_.planted.has<"absorbed_rows_cleared">() || !keep_rows_if_frozen(**stored))
      unfinished.push_back(**stored);
  }
  for (const RangeDescriptor& removed : unfinished) {
    env_.log.info("r{}: deleting the remaining data of a removed replica", removed.id.value);
    clear_if_unowned(removed);
  }
}

// The span may be another range's: after a merge, or since release 0.2 never went on with a removal.
// Then only the range's own records go.
void Store::clear_if_unowned(const RangeDescriptor& removed) {
  const bool unowned = span_free(removed.id, removed.span).ok() && !kept_.has_later(removed) &&
                       std::ranges::none_of(unborn_, [&](const auto& child) {
                         return child.second.descriptor.span.overlaps(removed.span);
                       });
  clearing_[removed.id] = unowned ? removed.span : KeySpan::point("");
  scope_.spawn(finish_removal(removed.id));
}

runtime::Task<void> Store::finish_removal(RangeId range) {
  const Status cleared = co_await clear_removed(range);
  if (!cleared.ok()) env_.log.error("r{}: {}", range.value, cleared.message());
}

runtime::Task<Status> Store::clear_removed(RangeId range) {
  for (;;) {
    const Status cleared = co_await engine_->clear_replica(range, clearing_.at(range));
    if (cleared.ok()) break;
    // A full disk does not stop the store, and nobody would begin this removal again.
    if (cleared.code() != StatusCode::kResourceExhausted) co_return cleared;
    MARK("range: a removal waits for room on the device");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kClearPause));
  }
  clearing_.erase(range);
  co_return Status();
}

}  // namespace quorate::range
