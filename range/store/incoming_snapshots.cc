#include "range/store/incoming_snapshots.h"

#include "base/mark.h"
#include "range/wire/messages.h"

namespace quorate::range {
namespace {

// A stream keeps other snapshots and voters out of its span.
constexpr auto kSilenceMax = std::chrono::seconds(10);
constexpr auto kSilenceLookEvery = std::chrono::seconds(1);

}  // namespace

IncomingSnapshots::IncomingSnapshots(runtime::Env& env, uint64_t bytes_per_second)
    : env_(env),
      rate_(*env.executor, bytes_per_second),
      received_bytes_(
          env.metrics->counter("quorate_snapshot_received_bytes_total",
                               "Bytes of range snapshots received for new or lagging replicas")),
      scope_(*env.executor) {}

void IncomingSnapshots::begin(const SnapshotChunk& first,
                              std::unique_ptr<storage::Engine::SnapshotWriter> writer) {
  auto stream = std::make_shared<Stream>();
  stream->id = first.stream;
  stream->span = first.descriptor.span;
  stream->writer = std::move(writer);
  stream->heard = env_.executor->now();
  streams_[first.range] = std::move(stream);
  if (!std::exchange(watching_, true)) scope_.spawn(drop_silent());
}

bool IncomingSnapshots::has_begun(const SnapshotChunk& chunk) const {
  const auto it = streams_.find(chunk.range);
  return it != streams_.end() && it->second->id == chunk.stream;
}

Result<std::shared_ptr<IncomingSnapshots::Stream>> IncomingSnapshots::expecting(
    const SnapshotChunk& chunk) const {
  if (!has_begun(chunk)) {
    MARK("range: a chunk of a snapshot comes out of turn");
    return failed_precondition("the snapshot is no longer being received");
  }
  const std::shared_ptr<Stream>& stream = streams_.at(chunk.range);
  if (stream->writing || stream->next != chunk.number || stream->index)
    return unavailable("unexpected snapshot chunk");
  return stream;
}

runtime::Task<Status> IncomingSnapshots::add(SnapshotChunk* chunk, bool stalled) {
  if (has_begun(*chunk) && chunk->number + 1 == streams_.at(chunk->range)->next) {
    MARK("range: a chunk of a snapshot comes again");
    co_return Status();
  }
  // Held over the wait: another stream may take its place meanwhile.
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Stream> stream, expecting(*chunk));
  const uint64_t bytes = chunk->bytes.size();
  stream->writing = true;
  co_await rate_.pass(stalled ? 2 * bytes : bytes);
  const Status added = co_await stream->writer->add_chunk(std::move(chunk->bytes));
  stream->writing = false;
  stream->heard = env_.executor->now();
  CO_RETURN_IF_ERROR(added);
  ++stream->next;
  received_bytes_.add(bytes);
  co_return Status();
}

std::shared_ptr<IncomingSnapshots::Stream> IncomingSnapshots::complete(RangeId range) const {
  const auto it = streams_.find(range);
  return it != streams_.end() && it->second->index ? it->second : nullptr;
}

bool IncomingSnapshots::overlaps(const KeySpan& span) const {
  return std::ranges::any_of(
      streams_, [&span](const auto& entry) { return entry.second->span.overlaps(span); });
}

runtime::Task<void> IncomingSnapshots::drop_silent() {
  while (!streams_.empty()) {
    (void)co_await runtime::sleep_for(*env_.executor, kSilenceLookEvery);
    std::erase_if(streams_, [now = env_.executor->now()](const auto& entry) {
      const Stream& stream = *entry.second;
      const bool silent = !stream.writing && !stream.index && now - stream.heard >= kSilenceMax;
      MARK_IF(silent, "range: a snapshot that fell silent is dropped");
      return silent;
    });
  }
  watching_ = false;
}

}  // namespace quorate::range
