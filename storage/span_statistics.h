// How many rows and bytes lie where, in the checkpoint: counts for buckets of 0.5 to 8 MiB that
// together are the whole key space. Kept up to date by checkpoints, in their transaction; read from
// a copy in memory. So a span's size, and the key that halves it, cost a walk over buckets and are
// off by a bucket at each end at most.
//
// A bucket also has a time, by which a search for changes passes it over.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/span.h"
#include "base/timestamp.h"
#include "storage/lmdb/checkpoint_store.h"

namespace quorate::storage {

inline constexpr uint64_t kBucketBytes = 512u << 10;

struct Bucket {
  uint64_t bytes = 0, rows = 0;
  // No version here is above it, tombstones included (safety: changes-complete). max(): not known.
  Timestamp newest = {};
};

// Of a stored current version; max() if it is damaged. Of a large row only the head is read.
Timestamp time_of_row(BytesView key, BytesView stored);

// By start key; the first starts at the empty key; each ends where the next starts.
using Buckets = std::map<Bytes, Bucket, std::less<>>;

// By start key; nullopt: the bucket is gone.
using BucketChanges = std::map<Bytes, std::optional<Bucket>, std::less<>>;
void apply_changes(const BucketChanges& changes, Buckets& buckets);

// What a new bucket should hold: more where there are very many, to bound their memory.
uint64_t bucket_bytes(const Buckets& buckets);

// The counts while one transaction changes rows. It keeps only what differs from `before`, which
// must not change meanwhile.
class BucketEditor {
 public:
  // Without `stores_times` the buckets that it writes have their times only in memory.
  BucketEditor(const Buckets& before, bool stores_times)
      : before_(before), size_(bucket_bytes(before)), stores_times_(stores_times) {}

  // The current version of a row goes from `old_bytes` to `new_bytes` (0: there is none).
  // `written`: the time of the new version or tombstone; zero where nothing stays.
  void change(BytesView key, uint64_t old_bytes, uint64_t new_bytes, Timestamp written);
  // The same for a stored record of any keyspace that is new, or goes.
  void add(BytesView stored_key, BytesView value);
  void remove(BytesView stored_key, BytesView value);
  // The rows of the span are no longer what they were: count anew what it touches.
  void recount(const KeySpan& span) { recounts_.push_back(span); }
  // The same for a few buckets whose time is not known.
  void recount_untimed();
  // Divides what has grown, counts anew, and writes what changed. No change may follow.
  Status finish(CheckpointWriter& writer);

  BucketChanges take() { return std::move(changes_); }

 private:
  void count(CheckpointWriter& writer, const Bytes& start, const Bytes& end);
  void join_small();
  Bucket& edit(BytesView start);
  bool is_gone(BytesView start) const;
  // Of the buckets as they are now. Empty: the first one, or none.
  Bytes start_before(BytesView key) const;
  Bytes start_from(BytesView key) const;

  const Buckets& before_;
  const uint64_t size_;
  const bool stores_times_;
  BucketChanges changes_;
  std::vector<KeySpan> recounts_;
  Bucket* last_ = nullptr;  // that change() edited last, and its keys
  BytesView last_start_, last_end_;
};

Status load_buckets(CheckpointReader& reader, Buckets& out);

// `bytes` and `rows` of a span; buckets at its ends count in half.
Bucket sum_buckets(const Buckets& buckets, const KeySpan& span);

}  // namespace quorate::storage
