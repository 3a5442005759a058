#include "storage/checkpoint.h"

#include <fmt/format.h>

#include "base/archive.h"
#include "base/mark.h"
#include "storage/engine_format.h"
#include "storage/lmdb/change_buffer.h"

namespace quorate::storage {
namespace {

constexpr size_t kDamagedMax = 16;  // told of a checkpoint

// After so many rows a checkpoint asks again whether a stored row lies between the next ones.
constexpr size_t kRowsLookedAhead = 64;

void note_damaged(BytesView stored, CheckpointOutput& output) {
  if (output.damaged.size() < kDamagedMax) output.damaged.emplace_back(stored);
}

// Writes one row's versions: the newest in place, older ones into history where a read at or above
// the threshold may still see them.
class RowWriter {
 public:
  RowWriter(const CheckpointInput& input, CheckpointWriter& writer, BucketEditor& buckets,
            CheckpointOutput& output)
      : writer_(writer),
        thresholds_(*input.thresholds),
        hides_damage_(input.planted.has<"hide_damage">()),
        misses_deletions_(input.planted.has<"bucket_misses_deletion">()),
        buckets_(buckets),
        output_(output) {}

  Status write_all(const MemRow* row, const MemRow* until) {
    while (row != until) {
      const MemRow* last = row;
      size_t count = 1;
      for (; count < kRowsLookedAhead && last->next != until; ++count) last = last->next;
      const std::optional<Bytes> stored =
          count == kRowsLookedAhead ? first_stored(*row) : Bytes(row->key);
      are_new_ = !stored || *stored > last->key;
      const auto goes_on = [&] {
        return are_new_ ? !stored || row->key < *stored : row != last->next;
      };
      for (; row != until && goes_on(); row = row->next) RETURN_IF_ERROR(write(*row));
    }
    RETURN_IF_ERROR(rows_.flush());
    return history_.flush();
  }

 private:
  // The key of the first stored row from this one on.
  std::optional<Bytes> first_stored(const MemRow& row) {
    const std::unique_ptr<CheckpointCursor> cursor = writer_.cursor();
    if (!cursor->seek(StoredKey(Keyspace::kRow, row.key)) ||
        !cursor->key().starts_with(static_cast<char>(Keyspace::kRow)))
      return std::nullopt;
    return Bytes(cursor->key().substr(1));
  }

  Status write(const MemRow& row) {
    StoredKey at(Keyspace::kRow, row.key);
    RETURN_IF_ERROR(gather(row, at));
    const StoredVersion& newest = versions_.front();
    const Timestamp threshold = thresholds_.at(row.key);
    uint64_t new_bytes = 0;
    Timestamp written;
    if (newest.deleted && newest.ts <= threshold) {
      RETURN_IF_ERROR(rows_.add(at, std::nullopt));
      RETURN_IF_ERROR(remove_history(row.key));
    } else {
      encode_version(row.key, newest, encoded_);
      RETURN_IF_ERROR(rows_.add(at, encoded_));
      if (!newest.deleted) new_bytes = row.key.size() + encoded_.size();
      if (!newest.deleted || !misses_deletions_) written = newest.ts;
      // The sweep finds a tombstone through its row's history. Without any, it needs a reminder.
      if (newest.deleted && versions_.size() == 1) RETURN_IF_ERROR(put_history(row.key, newest.ts));
      RETURN_IF_ERROR(write_history(row.key, threshold));
      if (damaged_ && versions_.back().ts > threshold && !hides_damage_)
        RETURN_IF_ERROR(set_aside(row.key, versions_.back().ts));
    }
    ++output_.rows_written;
    buckets_.change(row.key, old_bytes_, new_bytes, written);
    return Status();
  }

  // All versions, newest first, one a timestamp; the checkpoint's current one among them, where it
  // can be read.
  Status gather(const MemRow& row, const StoredKey& at) {
    versions_.clear();
    old_bytes_ = 0;
    damaged_ = false;
    for (const MemVersion* v = row.newest; v != nullptr; v = v->older) {
      if (!versions_.empty() && versions_.back().ts == v->ts) continue;
      versions_.push_back({v->ts, v->deleted, v->value});
    }
    std::optional<BytesView> stored = are_new_ ? std::nullopt : writer_.get(at);
    if (!stored) return Status();
    // Later writes of this transaction may move what we look at.
    current_.assign(*stored);
    Result<StoredVersion> decoded = decode_version(row.key, current_);
    if (!decoded.ok()) {
      MARK("storage: a checkpoint writes over a damaged row");
      damaged_ = true;
      old_bytes_ = row.key.size() + current_.size();
      note_damaged(at, output_);
      return Status();
    }
    const StoredVersion current = *decoded;
    if (!current.deleted) old_bytes_ = row.key.size() + current_.size();
    auto place = std::find_if(versions_.begin(), versions_.end(),
                              [&](const StoredVersion& v) { return v.ts <= current.ts; });
    if (place == versions_.end() || place->ts != current.ts) versions_.insert(place, current);
    return Status();
  }

  Status put_history(BytesView key, Timestamp ts) {
    output_.history_written += sweep_weight(key);
    return history_.add(StoredKey(key, ts), encoded_);
  }

  Status write_history(BytesView key, Timestamp threshold) {
    for (size_t i = 1; i < versions_.size() && versions_[i - 1].ts > threshold; ++i) {
      encode_version(key, versions_[i], encoded_);
      RETURN_IF_ERROR(put_history(key, versions_[i].ts));
    }
    return Status();
  }

  // When the damaged version was written can't be read either: after what history has of the row,
  // and before `newer`. Under the least such timestamp all reads that it may concern meet it; its
  // bytes don't fit there even where only the checksum was damaged.
  Status set_aside(BytesView key, Timestamp newer) {
    RETURN_IF_ERROR(history_.flush());
    Timestamp least(1);
    StoredKey last(key, Timestamp());
    std::unique_ptr<CheckpointCursor> cursor = writer_.cursor();
    for (bool more = cursor->seek(StoredKey(key, newer.prev())); more; more = cursor->next()) {
      if (cursor->key() > last.view()) break;
      BytesView row;
      Timestamp ts;
      if (!parse_history_key(cursor->key(), row, ts) || row != key) continue;  // a longer key's
      least = ts.next();
      break;
    }
    cursor.reset();
    if (least >= newer) return Status();  // it has a good copy there: the reminder of a tombstone
    return writer_.put(StoredKey(key, least), current_);
  }

  Status remove_history(BytesView key) {
    StoredKey from(key, Timestamp::max()), last(key, Timestamp());
    if (last.view() < next_history_) return Status();
    std::vector<Bytes> doomed;
    std::unique_ptr<CheckpointCursor> cursor = writer_.cursor();
    bool more = cursor->seek(from);
    for (; more && cursor->key() <= last.view(); more = cursor->next())
      if (cursor->key().size() == last.view().size()) doomed.emplace_back(cursor->key());
    next_history_ = more ? cursor->key() : BytesView("\xff");
    cursor.reset();
    for (const Bytes& stored : doomed) RETURN_IF_ERROR(history_.add(stored, std::nullopt));
    return Status();
  }

  CheckpointWriter& writer_;
  const GcThresholds& thresholds_;
  const bool hides_damage_, misses_deletions_;
  BucketEditor& buckets_;
  CheckpointOutput& output_;
  std::vector<StoredVersion> versions_;
  Bytes encoded_, current_;
  uint64_t old_bytes_ = 0;
  ChangeBuffer rows_{writer_}, history_{writer_};
  Bytes next_history_;    // the rows that come have no history below this stored key
  bool are_new_ = false;  // the rows that come are known not to be stored
  bool damaged_ = false;  // current_ is, and not among versions_
};

Status write_plain(Keyspace keyspace, const MemRow& row, CheckpointWriter& writer, Bytes& encoded) {
  StoredKey at(keyspace, row.key);
  if (row.newest->deleted) return writer.remove(at);
  encode_plain(keyspace, row.key, row.newest->value, encoded);
  return writer.put(at, encoded);
}

Status write_seal(const CheckpointInput& input, CheckpointWriter& writer) {
  Bytes encoded;
  for (Keyspace keyspace : kKeyspaces) {
    if (keyspace == Keyspace::kRow) continue;
    for (const MemRow* r = input.memtable->first(keyspace); r != nullptr; r = r->next)
      RETURN_IF_ERROR(write_plain(keyspace, *r, writer, encoded));
  }
  for (auto [range, index] : input.memtable->applied) {
    RETURN_IF_ERROR(writer.put(meta_applied_key(range), encode(index)));
  }
  return write_log_changes(*input.seal, writer);
}

// Drops what the threshold allows in history that no write has touched. Ends at a row's border, so
// that no tombstone goes before what it hides.
Status sweep_history(GcThresholds::Sweep& sweep, size_t& budget, CheckpointWriter& writer,
                     CheckpointOutput& output) {
  std::vector<Bytes> doomed;
  Bytes row;
  Timestamp newer;         // of the version that follows the one looked at
  bool has_newer = false;  // false: none is left, all of the row may go
  bool damaged = false;    // the row's current version: nothing of it goes
  size_t looked = 0;
  const Bytes prefix(1, kHistory);
  std::unique_ptr<CheckpointCursor> cursor = writer.cursor();
  for (bool more = cursor->seek(prefix + sweep.span.start); more; more = cursor->next()) {
    BytesView key;
    Timestamp ts;
    if (!parse_history_key(cursor->key(), key, ts)) break;
    if (!sweep.span.end.empty() && key >= sweep.span.end) break;
    StoredKey at(Keyspace::kRow, key);
    if (key != row || looked == 0) {
      if (looked >= budget) {
        sweep.until = key;
        break;
      }
      row = key;
      std::optional<BytesView> current = writer.get(at);
      bool deleted = false;
      has_newer = current.has_value();
      damaged = false;
      if (current) {
        // Not only looked at: a flag that has turned over would take the row away untold.
        Result<StoredVersion> version = decode_version(key, *current);
        if (version.ok()) {
          newer = version->ts;
          deleted = version->deleted;
        } else {
          MARK("storage: a sweep meets a damaged row");
          damaged = true;
          note_damaged(at, output);
        }
      }
      if (current && !damaged && deleted && newer <= sweep.threshold) {
        doomed.emplace_back(at.view());
        has_newer = false;
      }
    }
    looked += sweep_weight(key);
    if (damaged) continue;
    // The reminder of the current tombstone is its own successor; it stays with it.
    bool reminder = has_newer && newer == ts;
    if (!has_newer || (!reminder && newer <= sweep.threshold)) doomed.emplace_back(cursor->key());
    if (has_newer) newer = ts;
  }
  cursor.reset();
  budget -= std::min(budget, looked + 1);
  // First the rows and then their history, each in order.
  std::ranges::stable_partition(doomed, [](const Bytes& stored) { return stored[0] != kHistory; });
  return writer.remove_all(doomed);
}

template <class F>
Status walk_prefix(CheckpointReader& reader, BytesView prefix, F each) {
  std::unique_ptr<CheckpointCursor> cursor = reader.cursor();
  for (bool more = cursor->seek(prefix); more; more = cursor->next()) {
    if (!cursor->key().starts_with(prefix)) break;
    RETURN_IF_ERROR(each(cursor->key(), cursor->value()));
  }
  return reader.status();
}

}  // namespace

Status write_log_changes(const DurableLog::Changes& changes, CheckpointWriter& writer) {
  for (const auto& [range, meta] : changes.groups) {
    RETURN_IF_ERROR(writer.put(meta_group_key(range), encode(meta)));
  }
  for (const auto& [key, value] : changes.locals) {
    Bytes at = meta_local_key(key);
    RETURN_IF_ERROR(value.empty() ? writer.remove(at) : writer.put(at, value));
  }
  return writer.put(kMetaLogBatch, encode(changes.batch));
}

Status write_checkpoint(const CheckpointInput& input, CheckpointWriter& writer,
                        CheckpointOutput& output) {
  BucketEditor buckets(*input.buckets, input.stores_times);
  if (input.seal && input.stores_times) buckets.recount_untimed();
  RowWriter rows(input, writer, buckets, output);
  RETURN_IF_ERROR(rows.write_all(input.rows_from, input.rows_until));
  if (input.seal) RETURN_IF_ERROR(write_seal(input, writer));
  size_t budget = input.sweep_entries;
  for (GcThresholds::Sweep& sweep : input.thresholds->due_sweeps(budget)) {
    if (budget == 0) break;
    RETURN_IF_ERROR(sweep_history(sweep, budget, writer, output));
    output.sweeps.push_back(std::move(sweep));
  }
  RETURN_IF_ERROR(buckets.finish(writer));
  output.buckets = buckets.take();
  return Status();
}

Status load_checkpoint(CheckpointReader& reader, CheckpointState& state) {
  std::optional<BytesView> format = reader.get(kMetaFormat);
  RETURN_IF_ERROR(reader.status());
  state.fresh = !format.has_value();
  if (state.fresh) return load_buckets(reader, state.buckets);
  uint64_t number = 0;
  RETURN_IF_ERROR(decode(*format, number));
  if (number > kStoreFormat) {
    return failed_precondition(
        fmt::format("the store has format {}, this version of the server knows formats up to {}",
                    number, kStoreFormat));
  }
  if (auto batch = reader.get(kMetaLogBatch)) RETURN_IF_ERROR(decode(*batch, state.log.batch));
  RETURN_IF_ERROR(walk_prefix(reader, kMetaGroups, [&](BytesView key, BytesView value) {
    RangeId range;
    if (!parse_meta_range(key, range)) return corruption("bad group record in the checkpoint");
    return decode(value, state.log.groups[range]);
  }));
  RETURN_IF_ERROR(walk_prefix(reader, kMetaApplied, [&](BytesView key, BytesView value) {
    RangeId range;
    if (!parse_meta_range(key, range)) return corruption("bad applied index in the checkpoint");
    return decode(value, state.log.applied[range]);
  }));
  RETURN_IF_ERROR(walk_prefix(reader, kMetaLocals, [&](BytesView key, BytesView value) {
    state.log.locals[Bytes(key.substr(kMetaLocals.size()))] = value;
    return Status();
  }));
  RETURN_IF_ERROR(walk_prefix(reader, kMetaClears, [&](BytesView key, BytesView value) {
    RangeId range;
    if (!parse_meta_range(key, range)) return corruption("bad clear record in the checkpoint");
    return decode(value, state.clears.emplace_back(range, KeySpan()).second);
  }));
  return load_buckets(reader, state.buckets);
}

}  // namespace quorate::storage
