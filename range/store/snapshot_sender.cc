#include "range/store/snapshot_sender.h"

#include <absl/cleanup/cleanup.h>

#include "base/mark.h"
#include "range/store/store.h"
#include "range/store/witness.h"
#include "range/wire/messages.h"
#include "range/wire/rpc_methods.h"
#include "runtime/fault_points.h"

namespace quorate::range {
namespace {

constexpr uint64_t kLargeAtOnce = 2, kSmallAtOnce = 8;
// A chunk may be lost, and a range may have no quorum until its snapshot has come. So a stream that is
// cheap to begin again gets less time at first, and twice as much after each failure.
constexpr runtime::Duration kChunkPatienceLeast = std::chrono::seconds(3),
                            kChunkPatienceMost = std::chrono::seconds(30);
// After a snapshot or a chunk that did not arrive; twice as long after each further one.
constexpr runtime::Duration kSnapshotRest = std::chrono::milliseconds(50);
constexpr runtime::Duration kSnapshotRestMax = std::chrono::seconds(2);
constexpr auto kResumePatience = std::chrono::seconds(8);
constexpr size_t kFailedTargetsMax = 1000;

runtime::Duration rest_after(uint32_t failures) {
  return std::min(kSnapshotRest * (1 << std::min<uint32_t>(failures - 1, 16)), kSnapshotRestMax);
}

}  // namespace

SnapshotSender::SnapshotSender(runtime::Env& env, Store& store, uint64_t bytes_per_second)
    : env_(env),
      store_(store),
      rate_(*env.executor, bytes_per_second),
      large_(*env.executor, kLargeAtOnce),
      small_(*env.executor, kSmallAtOnce),
      sent_bytes_(env.metrics->counter("quorate_snapshot_sent_bytes_total",
                                       "Bytes of range snapshots sent")) {}

void SnapshotSender::send(RangeId range, raft::Message message) {
  if (under_way_.try_emplace({range, message.to}, 0).second)
    store_.scope().spawn(run(range, std::move(message)));
}

runtime::Task<void> SnapshotSender::run(RangeId range, raft::Message message) {
  const Target target{range, message.to};
  if (runtime::fires(env_.faults, runtime::FaultPoint::kHoldSnapshot)) {
    const runtime::Duration late = std::chrono::milliseconds(env_.random->below(8'000));
    (void)co_await runtime::sleep_for(*env_.executor, late);
  }
  const Status outcome = co_await send_in_turn(range, std::move(message));
  if (outcome.ok()) {
    failures_.erase(target);
  } else {
    env_.log.info("r{}: snapshot to replica {}: {}", range.value, target.second.value,
                  outcome.message());
    co_await rest(target);
  }
  under_way_.erase(target);
  Replica* replica = store_.find(range);
  if (replica != nullptr && replica->started())
    replica->group().report_snapshot(target.second, outcome.ok());
}

runtime::Task<Status> SnapshotSender::send_in_turn(RangeId range, raft::Message message) {
  const Replica* replica = store_.find(range);
  if (replica == nullptr) co_return unavailable("this node no longer has the range");
  const bool large = store_.engine().span_stats(replica->descriptor().span).bytes >=
                     store_.options().limits.large_snapshot_bytes;
  runtime::Semaphore& queue = large ? large_ : small_;
  MARK_IF(queue.available() == 0, "range: a snapshot waits for its turn");
  CO_RETURN_IF_ERROR(co_await queue.acquire(1));
  const absl::Cleanup leave = [&queue] { queue.release(1); };
  co_return co_await copy_and_send(range, std::move(message));
}

runtime::Task<Status> SnapshotSender::copy_and_send(RangeId range, raft::Message message) {
  const Replica* replica = store_.find(range);
  if (replica == nullptr || !replica->started() || !replica->group().core().leads() ||
      replica->group().core().term() != message.term)
    co_return unavailable("this node no longer leads the range");
  const raft::ConfState conf = replica->conf();
  const LogIndex changed = replica->changed_at();
  SnapshotChunk chunk;
  chunk.range = range;
  chunk.descriptor = replica->descriptor();
  chunk.from = store_.options().id;
  chunk.to = conf.store_of(message.to);
  env_.entropy(reinterpret_cast<char*>(&chunk.stream), sizeof chunk.stream);
  if (!store_.cluster().alive(NodeId(chunk.to.value))) co_return unavailable("its node is down");
  const bool with_rows = !store_.cluster().is_witness(NodeId(chunk.to.value));
  if (with_rows && store_.cluster().is_witness() &&
      !store_.options().planted.has<"witness_sends_snapshot">()) {
    MARK("range: a witness cannot bring a replica up to date");
    co_return unavailable("a witness has no rows to send");
  }
  const Bytes no_key(1, '\0');
  const KeySpan copied = with_rows ? chunk.descriptor.span : KeySpan{no_key, no_key};
  if (runtime::fires(env_.faults, runtime::FaultPoint::kLateSnapshot)) {
    const runtime::Duration late = std::chrono::milliseconds(env_.random->below(500));
    (void)co_await runtime::sleep_for(*env_.executor, late);
  }
  auto made = co_await store_.engine().make_snapshot(range, copied);
  CO_RETURN_IF_ERROR(made.status());
  const storage::Engine::SnapshotInfo info = (*made)->info();
  // Span and members must be those of the snapshot's index: a split in between would give away the
  // right half twice, or not at all.
  replica = store_.find(range);
  if (!store_.options().planted.has<"snapshot_unchecked">() &&
      (replica == nullptr || replica->changed_at() != changed || info.index < changed)) {
    MARK("range: a range has changed while it was copied");
    co_return unavailable("the range changed during snapshot creation");
  }
  // The log of a new witness must continue that of a second copy (safety: witness-minority).
  if (!with_rows && conf.learners.contains(message.to) &&
      (replica == nullptr || copied_until(*replica, store_.cluster()) < info.index))
    co_return unavailable("the other replicas with rows are behind");
  // A small one is made again sooner than it is resumed.
  const bool resumes = info.bytes >= store_.options().limits.large_snapshot_bytes;
  std::optional<uint64_t> cut_at;  // once a stream, or one of many chunks would never arrive
  if (runtime::fires(env_.faults, runtime::FaultPoint::kCutSnapshot))
    cut_at = env_.random->below(2 + 2 * info.bytes / store_.options().engine.snapshot_chunk_bytes);
  for (;; ++chunk.number) {
    Result<Bytes> next = co_await (*made)->next_chunk();
    if (next.status().code() == StatusCode::kCorruption) store_.suspects().insert(range);
    CO_ASSIGN_OR_RETURN(chunk.bytes, std::move(next));
    if (cut_at && (chunk.number == *cut_at || chunk.bytes.empty()))
      co_return unavailable("snapshot stream was interrupted");
    if (chunk.bytes.empty()) break;
    // A store that refuses the first chunk may soon need no snapshot.
    CO_RETURN_IF_ERROR(co_await send_chunk(&chunk, resumes && chunk.number > 0));
    under_way_.at({range, message.to}) += chunk.bytes.size();
  }
  chunk.last = true;
  chunk.message = std::move(message);
  chunk.message.snapshot =
      std::make_shared<const raft::SnapshotMeta>(raft::SnapshotMeta{info.index, info.term, conf});
  chunk.message.clock = store_.clock().now();
  co_return co_await send_chunk(&chunk, false);
}

runtime::Task<Status> SnapshotSender::send_chunk(const SnapshotChunk* chunk, bool resumes) {
  const runtime::Instant resumes_until = env_.executor->now() + kResumePatience;
  runtime::Duration patience = kChunkPatienceMost;
  const ReplicaDescriptor* const to = chunk->descriptor.find(chunk->to);
  if (to != nullptr && !resumes &&
      sent_bytes(chunk->range, to->replica) < store_.options().limits.large_snapshot_bytes) {
    const auto failed = failures_.find({chunk->range, to->replica});
    const uint32_t doublings = failed == failures_.end() ? 0 : std::min(failed->second, 4u);
    patience = std::min(patience, kChunkPatienceLeast * (1 << doublings));
  }
  for (uint32_t failures = 1;; ++failures) {
    co_await rate_.pass(chunk->bytes.size());
    const runtime::PeerId peer = store_.cluster().peer(NodeId(chunk->to.value));
    if (peer == 0) co_return unavailable("its node is unknown");
    const Result<Bytes> answer = co_await store_.rpc().call(
        peer, Method::kSnapshot, proto::encode(*chunk), env_.executor->now() + patience);
    if (answer.ok()) break;
    MARK("range: a snapshot breaks off");
    if (!resumes || answer.status().code() != StatusCode::kUnavailable ||
        env_.executor->now() >= resumes_until)
      co_return answer.status();
    MARK("range: a chunk of a snapshot is sent again");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, rest_after(failures)));
  }
  sent_bytes_.add(chunk->bytes.size());
  co_return Status();
}

// Each may copy the whole range, and who is damaged refuses all of them until it is replaced.
runtime::Task<void> SnapshotSender::rest(Target target) {
  if (failures_.size() >= kFailedTargetsMax) failures_.clear();
  (void)co_await runtime::sleep_for(*env_.executor, rest_after(++failures_[target]));
}

}  // namespace quorate::range
