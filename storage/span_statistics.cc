#include "storage/span_statistics.h"

#include "base/archive.h"
#include "base/crc32c.h"
#include "storage/engine_format.h"
#include "storage/row_weight.h"

namespace quorate::storage {
namespace {

// With so many more buckets, new ones hold another kBucketBytes.
constexpr uint64_t kBucketsAStep = 65'536, kBucketStepsMax = 16;
constexpr uint64_t kUntimedBytesMax = 16u << 20;  // counted anew in one transaction

// What a stored record counts for; 0 unless it is a row that is not deleted.
uint64_t counted_bytes(BytesView stored_key, BytesView value) {
  Timestamp ts;
  bool deleted = false;
  const bool counts = stored_key.starts_with(static_cast<char>(Keyspace::kRow)) &&
                      peek_version(value, ts, deleted) && !deleted;
  return counts ? stored_key.size() - 1 + value.size() : 0;
}

Bytes encode_bucket(const Bucket& bucket, bool with_time) {
  const Bytes counts = encode(bucket.bytes) + encode(bucket.rows);
  if (!with_time) return counts;
  const Bytes checked = counts + encode(bucket.newest);
  return checked + encode(crc32c(checked));
}

Result<Bucket> decode_bucket(BytesView stored) {
  Bucket bucket{.newest = Timestamp::max()};
  Decoder in(stored);
  in(bucket.bytes, bucket.rows);
  if (!in.ok()) return corruption("bad statistics in the checkpoint");
  if (in.at_end()) return bucket;
  in(bucket.newest);
  // A damaged time could hide changes. Without one the bucket is searched, and counted anew.
  if (stored != encode_bucket(bucket, true)) bucket.newest = Timestamp::max();
  return bucket;
}

}  // namespace

Timestamp time_of_row(BytesView key, BytesView stored) {
  Timestamp ts;
  bool deleted = false;
  const bool good = peek_version(stored, ts, deleted) &&
                    (is_large_row(stored) || decode_version(key, stored).ok());
  return good ? ts : Timestamp::max();
}

void apply_changes(const BucketChanges& changes, Buckets& buckets) {
  for (const auto& [start, bucket] : changes) {
    if (bucket)
      buckets[start] = *bucket;
    else
      buckets.erase(start);
  }
}

uint64_t bucket_bytes(const Buckets& buckets) {
  return kBucketBytes * std::min<uint64_t>(1 + buckets.size() / kBucketsAStep, kBucketStepsMax);
}

// Borders change only in finish().
void BucketEditor::change(BytesView key, uint64_t old_bytes, uint64_t new_bytes,
                          Timestamp written) {
  if (old_bytes == 0 && new_bytes == 0 && !written) return;
  if (last_ == nullptr || key < last_start_ || (!last_end_.empty() && key >= last_end_)) {
    const auto next = before_.upper_bound(key);
    last_start_ = std::prev(next)->first;
    last_end_ = next != before_.end() ? BytesView(next->first) : BytesView();
    last_ = &edit(last_start_);
  }
  Bucket& b = *last_;
  b.newest.forward(written);
  b.bytes -= std::min(b.bytes, old_bytes);
  b.bytes += new_bytes;
  if (old_bytes == 0) ++b.rows;
  if (new_bytes == 0 && b.rows > 0) --b.rows;
}

void BucketEditor::add(BytesView stored_key, BytesView value) {
  if (!stored_key.starts_with(static_cast<char>(Keyspace::kRow))) return;
  const BytesView key = stored_key.substr(1);
  change(key, 0, counted_bytes(stored_key, value), time_of_row(key, value));
}

void BucketEditor::remove(BytesView stored_key, BytesView value) {
  change(stored_key.substr(1), counted_bytes(stored_key, value), 0, Timestamp());
}

void BucketEditor::recount_untimed() {
  uint64_t bytes = 0;
  for (auto it = before_.begin(); it != before_.end() && bytes < kUntimedBytesMax; ++it) {
    if (it->second.newest != Timestamp::max()) continue;
    recount(KeySpan::point(it->first));
    bytes += it->second.bytes;
  }
}

Bucket& BucketEditor::edit(BytesView start) {
  if (const auto changed = changes_.find(start); changed != changes_.end()) return *changed->second;
  const auto old = before_.find(start);
  return *changes_.emplace(start, old == before_.end() ? Bucket() : old->second).first->second;
}

bool BucketEditor::is_gone(BytesView start) const {
  const auto changed = changes_.find(start);
  return changed != changes_.end() && !changed->second;
}

Bytes BucketEditor::start_before(BytesView key) const {
  auto old = std::make_reverse_iterator(before_.lower_bound(key));
  while (old != before_.rend() && is_gone(old->first)) ++old;
  const BytesView kept = old == before_.rend() ? BytesView() : old->first;
  for (auto changed = std::make_reverse_iterator(changes_.lower_bound(key));
       changed != changes_.rend() && changed->first > kept; ++changed) {
    if (changed->second) return changed->first;
  }
  return Bytes(kept);
}

Bytes BucketEditor::start_from(BytesView key) const {
  auto old = before_.lower_bound(key);
  while (old != before_.end() && is_gone(old->first)) ++old;
  for (auto changed = changes_.lower_bound(key);
       changed != changes_.end() && (old == before_.end() || changed->first < old->first);
       ++changed) {
    if (changed->second) return changed->first;
  }
  return old == before_.end() ? Bytes() : old->first;
}

// Replaces the buckets from `start` (a border) to `end` (one too, or empty) by counted ones.
void BucketEditor::count(CheckpointWriter& writer, const Bytes& start, const Bytes& end) {
  const auto inside = [&end](BytesView key) { return end.empty() || key < end; };
  for (auto it = changes_.lower_bound(start); it != changes_.end() && inside(it->first); ++it)
    it->second.reset();
  for (auto it = before_.lower_bound(start); it != before_.end() && inside(it->first); ++it)
    changes_[it->first].reset();
  Bucket* bucket = &changes_[start].emplace();
  std::unique_ptr<CheckpointCursor> cursor = writer.cursor();
  const Bytes prefix(1, static_cast<char>(Keyspace::kRow));
  for (bool more = cursor->seek(prefix + start); more; more = cursor->next()) {
    const BytesView stored = cursor->key();
    if (!stored.starts_with(prefix) || !inside(stored.substr(1))) break;
    const uint64_t bytes = counted_bytes(stored, cursor->value());
    if (bytes > 0 && bucket->bytes >= size_) bucket = &changes_[Bytes(stored.substr(1))].emplace();
    bucket->newest.forward(time_of_row(stored.substr(1), cursor->value()));
    if (is_large_row(cursor->value())) {
      // Its time is unchecked, so it must not lower a known one.
      const Timestamp known = std::prev(before_.upper_bound(stored.substr(1)))->second.newest;
      if (known != Timestamp::max()) bucket->newest.forward(known);
    }
    if (bytes == 0) continue;
    bucket->bytes += bytes;
    ++bucket->rows;
  }
}

// What has shrunk to little joins its left neighbour.
void BucketEditor::join_small() {
  for (auto it = changes_.end(); it != changes_.begin();) {
    auto& [start, bucket] = *--it;
    if (start.empty() || !bucket || bucket->bytes > size_ / 8) continue;
    Bucket& left = edit(start_before(start));
    left.bytes += bucket->bytes;
    left.rows += bucket->rows;
    left.newest.forward(bucket->newest);
    bucket.reset();
  }
}

Status BucketEditor::finish(CheckpointWriter& writer) {
  for (const KeySpan& span : recounts_) {
    count(writer, start_before(key_successor(span.start)),
          span.end.empty() ? Bytes() : start_from(span.end));
  }
  std::vector<Bytes> grown;
  for (const auto& [start, bucket] : changes_) {
    if (bucket && bucket->bytes > 2 * size_) grown.push_back(start);
  }
  for (const Bytes& start : grown) count(writer, start, start_from(key_successor(start)));
  join_small();
  for (const auto& [start, bucket] : changes_) {
    const Bytes key = meta_bucket_key(start);
    RETURN_IF_ERROR(bucket ? writer.put(key, encode_bucket(*bucket, stores_times_))
                           : writer.remove(key));
  }
  return Status();
}

Status load_buckets(CheckpointReader& reader, Buckets& out) {
  std::unique_ptr<CheckpointCursor> cursor = reader.cursor();
  for (bool more = cursor->seek(kMetaBuckets); more; more = cursor->next()) {
    if (!cursor->key().starts_with(kMetaBuckets)) break;
    ASSIGN_OR_RETURN(const Bucket bucket, decode_bucket(cursor->value()));
    out.emplace_hint(out.end(), cursor->key().substr(kMetaBuckets.size()), bucket);
  }
  // One without live rows may not be stored, but it may have tombstones.
  if (!out.contains(BytesView())) {
    const Bytes rows(1, static_cast<char>(Keyspace::kRow));
    const bool has_rows = cursor->seek(rows) && cursor->key().starts_with(rows);
    out[Bytes()].newest = has_rows ? Timestamp::max() : Timestamp();
  }
  return reader.status();
}

Bucket sum_buckets(const Buckets& buckets, const KeySpan& span) {
  Bucket out;
  if (buckets.empty()) return out;
  auto it = buckets.upper_bound(span.start);
  if (it != buckets.begin()) --it;
  for (; it != buckets.end() && (span.end.empty() || it->first < span.end); ++it) {
    auto next = std::next(it);
    bool starts_inside = it->first >= span.start;
    bool ends_inside = span.end.empty() || (next != buckets.end() && next->first <= span.end);
    uint64_t share = starts_inside && ends_inside ? 1 : 2;
    out.bytes += it->second.bytes / share;
    out.rows += it->second.rows / share;
  }
  return out;
}

}  // namespace quorate::storage
