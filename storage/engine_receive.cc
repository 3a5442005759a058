// Ranges taken in. A snapshot is staged in a keyspace of its own and copied by one transaction, or
// its rows go in their place at once, under the record that makes a start clear them:
//
//   reserve ─► "mc" record ─► clear ─► chunk ─► chunk ─► own records, applied index, no "mc"
//
// The range's own records are always staged, so that nobody takes the rows for a replica.
#include <fmt/format.h>

#include <algorithm>

#include "base/mark.h"
#include "base/ordered_encoding.h"
#include "storage/engine_format.h"
#include "storage/engine_impl.h"
#include "storage/snapshot_format.h"

namespace quorate::storage {
namespace {

constexpr size_t kMovedAtOnce = 1000, kMovedBytesMax = 8u << 20;
constexpr runtime::Duration kDiscardPause = std::chrono::seconds(1);  // after a full disk

Bytes staging_prefix(uint32_t receiver) {
  Bytes out(1, kStaging);
  put_ordered_u32(receiver, out);
  return out;
}

bool any_contains(std::span<const StoredSpan> spans, BytesView key) {
  return std::ranges::any_of(spans, [key](const StoredSpan& s) { return s.contains(key); });
}

// Takes the prefix off all that is staged under it, which must lie in `spans`.
Status move_in(CheckpointWriter& w, const Bytes& prefix, const std::vector<StoredSpan>& spans) {
  // A cursor does not live over writes: a bounded run of keys at a time.
  for (Bytes at = prefix;;) {
    StoredRecords run;
    {
      std::unique_ptr<CheckpointCursor> cursor = w.cursor();
      bool more = cursor->seek(at);
      for (size_t bytes = 0; more && run.size() < kMovedAtOnce && bytes < kMovedBytesMax;
           more = cursor->next()) {
        if (!cursor->key().starts_with(prefix)) break;
        run.emplace_back(cursor->key(), cursor->value());
        bytes += cursor->key().size() + cursor->value().size();
      }
    }
    if (run.empty()) return w.remove_span(prefix, prefix_successor(prefix));
    at = key_successor(run.back().first);
    for (auto& [key, value] : run) {
      key.erase(0, prefix.size());
      if (!any_contains(spans, key))
        return invalid_argument("a snapshot holds keys outside its range");
    }
    RETURN_IF_ERROR(w.put_all(run));
  }
}

}  // namespace

class EngineImpl::Receiver : public Engine::SnapshotWriter {
 public:
  struct Place {
    RangeId range;
    KeySpan span;
  };

  Receiver(EngineImpl& store, std::optional<Place> reserved)
      : store_(store),
        prefix_(staging_prefix(store.next_receiver_++)),
        reserved_(std::move(reserved)) {}
  ~Receiver() override;

  runtime::Task<Status> add_chunk(Bytes bytes) override;
  runtime::Task<Status> install(RangeId range, KeySpan span, LogIndex index, Term term) override;

 private:
  bool in_place() const { return !row_spans_.empty(); }
  Status check_room(uint64_t bytes) const;
  runtime::Task<Status> make_place();
  static runtime::Task<void> discard(EngineImpl* store, Bytes prefix, std::optional<Place> place);

  EngineImpl& store_;
  const Bytes prefix_;
  const std::optional<Place> reserved_;
  std::vector<StoredSpan> row_spans_;  // those that are written in place
  uint64_t next_ = 0, received_ = 0, bytes_ = 0;
  bool marked_ = false, complete_ = false, installed_ = false;
};

EngineImpl::Receiver::~Receiver() {
  if (installed_) return;
  if (reserved_ && !marked_) store_.reserved_.erase(reserved_->range);
  if (next_ == 0 && !marked_) return;
  MARK("storage: a snapshot that came is not installed");
  store_.scope_.spawn(discard(&store_, prefix_, marked_ ? reserved_ : std::nullopt));
}

runtime::Task<void> EngineImpl::Receiver::discard(EngineImpl* store, Bytes prefix,
                                                  std::optional<Place> place) {
  // What stays goes at the next start.
  (void)co_await store->drop_staged(std::move(prefix));
  if (!place) co_return;
  MARK("storage: half a snapshot is cleared from its place");
  for (;;) {
    const Status cleared = co_await store->clear_span(place->range, place->span);
    if (cleared.ok()) break;
    if (!store->health().ok()) co_return;
    (void)co_await runtime::sleep_for(*store->env_.executor, kDiscardPause);
  }
  store->reserved_.erase(place->range);
}

runtime::Task<Status> EngineImpl::drop_staged(Bytes prefix) {
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  Turn turn(turn_);
  auto drop = [prefix](CheckpointWriter& w) {
    return w.remove_span(prefix, prefix_successor(prefix));
  };
  CO_RETURN_IF_ERROR(co_await checkpoint_->write(std::move(drop)));
  renew_readers();
  co_return Status();
}

// What is staged lies here twice while it is installed, and a store that runs full then stops.
Status EngineImpl::Receiver::check_room(uint64_t bytes) const {
  const uint64_t copied = in_place() ? 0 : bytes_ + bytes;
  if (store_.checkpoint_->free_bytes() >= bytes + copied + store_.options_.disk_reserve_bytes / 4)
    return Status();
  return resource_exhausted("not enough disk space to receive the snapshot", sqlstate::kDiskFull);
}

runtime::Task<Status> EngineImpl::Receiver::make_place() {
  MARK("storage: a snapshot is written in its place");
  const PlantedBugs planted = store_.options_.planted;
  marked_ = true;
  CO_RETURN_IF_ERROR(co_await store_.mark_for_clearing(reserved_->range, reserved_->span));
  CO_RETURN_IF_ERROR(co_await store_.clear_span(reserved_->range, reserved_->span,
                                                !planted.has<"in_place_unmarked">()));
  row_spans_ = stored_spans(reserved_->range, reserved_->span);
  row_spans_.pop_back();
  co_return Status();
}

runtime::Task<Status> EngineImpl::Receiver::add_chunk(Bytes bytes) {
  auto chunk = std::make_unique<SnapshotChunk>();
  Status decoded;
  runtime::Callback decode = [&] { decoded = decode_chunk(bytes, *chunk); };
  co_await store_.env_.disk->run_blocking(std::move(decode));
  CO_RETURN_IF_ERROR(decoded);
  if (complete_ || chunk->number != next_) {
    co_return failed_precondition(
        fmt::format("snapshot chunk {} came where {} was expected", chunk->number, next_));
  }
  const bool last = chunk->last;
  const uint64_t received = received_ + chunk->records.size();
  if (last && received != chunk->total) co_return corruption("the snapshot lacks records");
  CO_RETURN_IF_ERROR(check_room(bytes.size()));
  // To copy a single chunk costs less than to prepare its place.
  if (reserved_ && next_ == 0 && !last) CO_RETURN_IF_ERROR(co_await make_place());
  CO_RETURN_IF_ERROR(co_await store_.turn_.acquire(1));
  Turn turn(store_.turn_);
  CHECK_MSG(!in_place() || !store_.thresholds_.at(reserved_->span.start),
            "half a snapshot may be swept (safety: snapshot-in-place)");
  auto write = [this, &chunk](CheckpointWriter& w, BucketEditor& buckets) {
    const std::unique_ptr<SnapshotChunk> own = std::move(chunk);  // freed on the helper
    for (auto& [key, value] : own->records) {
      if (any_contains(row_spans_, key))
        buckets.add(key, value);
      else
        key.insert(0, prefix_);
    }
    return w.put_all(own->records);
  };
  CO_RETURN_IF_ERROR(co_await store_.write_extra(write, {}, {}));
  ++next_;
  bytes_ += bytes.size();
  received_ = received;
  complete_ = last;
  co_return Status();
}

runtime::Task<Status> EngineImpl::Receiver::install(RangeId range, KeySpan span, LogIndex index,
                                                    Term term) {
  if (!complete_) co_return failed_precondition("the snapshot is not complete");
  CHECK(!reserved_ || (reserved_->range == range && reserved_->span == span));
  const PlantedBugs planted = store_.options_.planted;
  CO_RETURN_IF_ERROR(co_await store_.turn_.acquire(1));
  Turn turn(store_.turn_);
  // What was applied here goes into the checkpoint before it is replaced there, so that no memtable
  // brings it back (safety: install-snapshot).
  if (!in_place() && !planted.has<"install_over_memtable">())
    CO_RETURN_IF_ERROR(co_await store_.flush_all());
  // A start replays what the log syncs later. The record that began this replica would empty its
  // log again (safety: checkpoint-whole).
  if (in_place()) CO_RETURN_IF_ERROR(co_await store_.log_->sync());
  const ReplicaId replica = store_.log_->replica(range);
  auto work = [&](CheckpointWriter& w, BucketEditor& buckets) {
    const std::vector<StoredSpan> spans = stored_spans(range, span);
    if (in_place()) {
      RETURN_IF_ERROR(w.remove(meta_clear_key(range)));
    } else {
      buckets.recount(span);
      for (const StoredSpan& s :
           planted.has<"install_keeps_rows">() ? std::vector<StoredSpan>() : spans)
        RETURN_IF_ERROR(w.remove_span(s.start, s.end));
    }
    return move_in(w, prefix_, spans);
  };
  std::map<RangeId, LogIndex> applied;
  applied[range] = index;
  std::map<RangeId, LogGroupMeta> metas;
  metas[range] = LogGroupMeta{replica, store_.log_->hard_state(range), index, term,
                              store_.log_->tombstone(range)};
  // Bad chunks are the sender's fault: nothing was changed.
  CO_RETURN_IF_ERROR(co_await store_.write_extra(work, std::move(applied), std::move(metas)));
  installed_ = true;
  if (reserved_) store_.reserved_.erase(range);
  store_.applied_[range] = index;
  if (replica) store_.log_->reset(range, replica, index, term);
  co_return Status();
}

runtime::Task<Result<std::unique_ptr<Engine::SnapshotWriter>>> EngineImpl::receive_snapshot() {
  std::unique_ptr<SnapshotWriter> out = std::make_unique<Receiver>(*this, std::nullopt);
  co_return std::move(out);
}

std::unique_ptr<Engine::SnapshotWriter> EngineImpl::receive_in_place(RangeId range, KeySpan span) {
  CHECK(reservations(span).empty());
  CHECK(reserved_.emplace(range, span).second);
  return std::make_unique<Receiver>(*this, Receiver::Place{range, std::move(span)});
}

std::vector<RangeId> EngineImpl::reservations(const KeySpan& span) const {
  std::vector<RangeId> out;
  for (const auto& [range, reserved] : reserved_) {
    if (reserved.overlaps(span)) out.push_back(range);
  }
  return out;
}

}  // namespace quorate::storage
