// The snapshots that a store is receiving, at most one for a range (docs/decisions/0037).
//
// Chunks come one at a time, and are taken at the store's rate. A chunk may come again if its
// answer was lost. A stream that falls silent is dropped.
#pragma once

#include <map>
#include <memory>

#include "range/store/byte_rate.h"
#include "storage/engine.h"

namespace quorate::range {

struct SnapshotChunk;

class IncomingSnapshots {
 public:
  struct Stream {
    uint64_t id = 0;
    KeySpan span;
    std::unique_ptr<storage::Engine::SnapshotWriter> writer;
    uint64_t next = 0;  // chunk
    bool writing = false;
    runtime::Instant heard;
    LogIndex index;  // set once all has come and Raft has it
  };

  IncomingSnapshots(runtime::Env& env, uint64_t bytes_per_second);
  ByteRate& rate() { return rate_; }

  // Takes the place of the range's earlier stream.
  void begin(const SnapshotChunk& first, std::unique_ptr<storage::Engine::SnapshotWriter> writer);
  bool has_begun(const SnapshotChunk& chunk) const;
  // At half the rate while the store's writes are `stalled`.
  runtime::Task<Status> add(SnapshotChunk* chunk, bool stalled);
  // The stream that this chunk is the next of.
  Result<std::shared_ptr<Stream>> expecting(const SnapshotChunk& chunk) const;
  // Null unless a whole snapshot of the range awaits its installation.
  std::shared_ptr<Stream> complete(RangeId range) const;
  bool contains(RangeId range) const { return streams_.contains(range); }
  bool overlaps(const KeySpan& span) const;
  void drop(RangeId range) { streams_.erase(range); }

 private:
  runtime::Task<void> drop_silent();

  runtime::Env& env_;
  ByteRate rate_;
  std::map<RangeId, std::shared_ptr<Stream>> streams_;
  bool watching_ = false;
  Counter& received_bytes_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
