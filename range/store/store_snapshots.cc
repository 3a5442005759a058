// Which snapshots a store takes, and the replicas that it makes for them (safety: install-snapshot,
// snapshot-in-place).
#include "base/mark.h"
#include "range/store/store_internal.h"
#include "range/wire/messages.h"

namespace quorate::range {
namespace {

constexpr auto kRoomPause = std::chrono::seconds(1);
// For half a snapshot to be cleared from the span of the next one.
constexpr auto kClearedPatience = std::chrono::seconds(20);
constexpr auto kClearedPause = std::chrono::milliseconds(20);

}  // namespace

runtime::Task<Result<Bytes>> Store::on_snapshot_chunk(Bytes request) {
  SnapshotChunk chunk;
  CO_RETURN_IF_ERROR(proto::decode(request, chunk));
  if (raft_ == nullptr) co_return unavailable("the store is not open yet");
  // The store that was meant may have been at this address before.
  if (chunk.to != options_.id) {
    MARK("range: a snapshot for a store that was here before");
    co_return unavailable("snapshot is addressed to another store");
  }
  if (chunk.number == 0 && !incoming_.has_begun(chunk))
    CO_RETURN_IF_ERROR(co_await begin_snapshot(&chunk));
  if (chunk.last) {
    CO_RETURN_IF_ERROR(end_snapshot(chunk));
  } else {
    CO_RETURN_IF_ERROR(co_await incoming_.add(&chunk, engine_->write_stalled()));
  }
  co_return Bytes();
}

runtime::Task<Status> Store::begin_snapshot(const SnapshotChunk* chunk) {
  const RangeId range = chunk->range;
  const KeySpan& span = chunk->descriptor.span;
  if (find(range) != nullptr && strays_.erase(range) > 0) {
    MARK("range: a snapshot is offered to a child that was born meanwhile");
    co_return unavailable("a split has created the range on this node; the log may do");
  }
  CO_RETURN_IF_ERROR(co_await remove_outdated_by(chunk->descriptor));
  for (const runtime::Instant deadline = env_.executor->now() + kClearedPatience;;) {
    CO_RETURN_IF_ERROR(snapshot_welcome(*chunk));
    incoming_.drop(range);
    if (engine_->reservations(span).empty()) break;
    MARK("range: a snapshot waits until the last one is cleared");
    if (env_.executor->now() >= deadline)
      co_return unavailable("an earlier snapshot of the range is still being removed");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kClearedPause));
  }
  const bool holds_nothing = find(range) == nullptr && !damaged_spans_.contains(range) &&
                             !orphans_.contains(range) && !engine_->applied_index(range);
  if (holds_nothing || options_.planted.has<"in_place_unreserved">()) {
    incoming_.begin(*chunk, engine_->receive_in_place(range, span));
  } else {
    CO_ASSIGN_OR_RETURN(auto writer, co_await engine_->receive_snapshot());
    incoming_.begin(*chunk, std::move(writer));
  }
  co_return Status();
}

// Hands the snapshot to Raft.
Status Store::end_snapshot(SnapshotChunk& chunk) {
  ASSIGN_OR_RETURN(const auto stream, incoming_.expecting(chunk));
  RETURN_IF_ERROR(snapshot_welcome(chunk));
  RETURN_IF_ERROR(clock_.update(chunk.message.clock));
  ASSIGN_OR_RETURN(Replica * replica, snapshot_receiver(chunk));
  stream->index = chunk.message.snapshot->index;
  replica->group().learn_store(chunk.message.from, chunk.from);
  const std::optional<raft::SnapshotMeta>& pending =
      replica->group().core().log().pending_snapshot();
  // One that was just installed is pending until the log is synced. Raft ignores a second copy.
  const bool is_copy = pending && pending->index == stream->index;
  MARK_IF(is_copy, "range: a snapshot comes again just after its installation");
  replica->group().step(std::move(chunk.message));
  // Raft may have no use for it any more.
  if (is_copy || !pending || pending->index != stream->index) {
    MARK("range: a snapshot came for nothing");
    incoming_.drop(chunk.range);
  }
  return Status();
}

// Whether a replica of the range may be made here. A span that another replica here still holds
// belongs to it: its split has not been applied yet.
Status Store::span_free(RangeId range, const KeySpan& span) const {
  for (RangeId other : engine_->reservations(span)) {
    if (other == range) continue;
    MARK("range: another snapshot has reserved keys of a snapshot");
    return unavailable("a snapshot of range " + other.to_string() + " overlaps it on this node");
  }
  if (options_.planted.has<"install_beside_parent">()) return Status();
  auto start = by_start_.upper_bound(span.start);
  if (start != by_start_.begin()) --start;
  for (; start != by_start_.end() && (span.end.empty() || start->first < span.end); ++start) {
    const RangeId other = start->second;
    const auto replica = replicas_.find(other);
    if (other != range && replica != replicas_.end() &&
        replica->second->descriptor().span.overlaps(span)) {
      MARK("range: another range still holds keys of a snapshot");
      return unavailable("range " + other.to_string() +
                         " still overlaps the snapshot on this node");
    }
  }
  // Its removal takes all of its rows, those that have gone to a split's child since among them.
  for (const auto& [other, held] : damaged_spans_) {
    if (other != range && held.overlaps(span)) {
      MARK("range: a damaged replica still holds keys of a snapshot");
      return unavailable("the damaged replica of range " + other.to_string() +
                         " must be removed first");
    }
  }
  for (const auto& [other, removed] : clearing_) {
    if (other == range || removed.overlaps(span)) {
      MARK("range: rows of a removed range are in a snapshot's way");
      return unavailable("data of range " + other.to_string() +
                         " is still being removed from this node");
    }
  }
  return Status();
}

// Whether a snapshot may be taken in here now.
Status Store::snapshot_welcome(const SnapshotChunk& chunk) const {
  if (chunk.last && chunk.message.snapshot == nullptr)
    return invalid_argument("snapshot has no Raft message");
  RETURN_IF_ERROR(span_free(chunk.range, chunk.descriptor.span));
  RETURN_IF_ERROR(kept_.check_free(chunk.range, chunk.descriptor.span));
  // The left range may take over its rows at any moment. Only a thaw says that it will not.
  if (const auto own = replicas_.find(chunk.range);
      own != replicas_.end() && own->second->merge_state().frozen &&
      own->second->descriptor().generation >= chunk.descriptor.generation)
    return unavailable("this replica is frozen for a merge");
  for (const auto& [child, birth] : unborn_) {
    if (child == chunk.range) {
      MARK("range: a snapshot of a range that is about to be born");
      return unavailable("a pending split will create the range on this node");
    }
    // Its base is what the parent holds at the split, which a snapshot would jump over.
    if (birth.parent == chunk.range) {
      MARK("range: a snapshot would jump over a birth");
      return unavailable("range " + child.to_string() +
                         " must first be created by its pending split");
    }
  }
  if (incoming_.complete(chunk.range) != nullptr) {
    MARK("range: a snapshot comes beside another");
    return unavailable("another snapshot of the range is being installed");
  }
  return Status();
}

// The replica that takes the snapshot, made for it where there is none. What an earlier life of it
// has promised is in its hard state.
Result<Replica*> Store::snapshot_receiver(const SnapshotChunk& chunk) {
  const ReplicaId to = chunk.message.to;
  Replica* replica = find(chunk.range);
  if (replica == nullptr) {
    if (orphans_.contains(chunk.range) && orphans_[chunk.range] == to)
      return unavailable("this replica was never initialized and must be replaced");
    storage::LogStore& log = engine_->log();
    if (log.tombstone(chunk.range) > to) {
      MARK("range: a snapshot for a replica that was removed");
      return unavailable("this replica was removed");
    }
    const ReplicaId known = log.replica(chunk.range);
    for (const auto& damaged : log.damaged()) {
      if (damaged.range == chunk.range && known == to)
        return unavailable("this replica is damaged and must be replaced");
    }
    if (known > to) {
      MARK("range: a snapshot for a replica before the present one");
      return unavailable("this node has a newer replica of the range");
    }
    raft::Start start;
    if (known == to) {
      if (Bytes kept = log.hard_state(chunk.range); !kept.empty())
        RETURN_IF_ERROR(decode(kept, start.hard_state));
      start.hard_state.commit = LogIndex(0);
    } else {
      // Recorded with the store's next sync, before this replica acknowledges anything.
      log.reset(chunk.range, to, LogIndex(0), Term(0));
    }
    replica = &add_replica(to, chunk.descriptor, raft::ConfState());
    replica->start(start);
  }
  if (!replica->started() || replica->id() != to) {
    MARK("range: a snapshot for another replica than is here");
    return unavailable("this node has another replica of the range");
  }
  return replica;
}

runtime::Task<Status> Store::install_snapshot(Replica& replica, raft::SnapshotMeta meta) {
  const RangeId range = replica.range();
  const std::shared_ptr<IncomingSnapshots::Stream> incoming = incoming_.complete(range);
  if (incoming == nullptr || incoming->index != meta.index)
    co_return internal_error("no received snapshot to install");
  // A replica that has missed a split drops the right half too: nobody here owns it.
  const KeySpan held = replica.descriptor().span;
  const KeySpan span = held.contains(incoming->span) ? held : kept_.replaced_by(incoming->span);
  Status installed;
  for (;;) {
    installed = co_await incoming->writer->install(range, span, meta.index, meta.term);
    if (installed.code() != StatusCode::kResourceExhausted) break;
    MARK("range: a snapshot waits for room on the device");
    env_.log.error("r{}: snapshot installation is delayed: {}", range.value, installed.message());
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kRoomPause));
  }
  incoming_.drop(range);
  CO_RETURN_IF_ERROR(installed);
  env_.log.info("r{}: snapshot at index {} installed", range.value, meta.index.value);
  by_start_[incoming->span.start] = range;
  co_return Status();
}

}  // namespace quorate::range
