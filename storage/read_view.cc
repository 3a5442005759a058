#include "storage/read_view.h"

#include <fmt/format.h>

#include "runtime/store_lock.h"
#include "storage/merge_iterator.h"
#include "storage/row_weight.h"

namespace quorate::storage {

Result<std::optional<Version>> CheckpointRows::from_history(BytesView key, Timestamp ts) {
  StoredKey at(key, ts);
  if (history_ == nullptr) history_ = reader_.cursor();
  BytesView prefix = at.view().substr(0, at.view().size() - kHistorySuffix);
  StoredKey last(key, Timestamp());
  for (bool more = history_->seek(at); more; more = history_->next()) {
    BytesView found = history_->key();
    if (found > last.view()) break;
    // A longer key's versions may lie among ours.
    if (found.size() != at.view().size() || !found.starts_with(prefix)) continue;
    ASSIGN_OR_RETURN(StoredVersion stored, decode_version(key, history_->value()));
    // Another version's bytes, good as they are.
    if (StoredKey(key, stored.ts).view() != found)
      return corruption(fmt::format("history of row {} is damaged", escape_bytes(key)));
    return std::optional<Version>(Version{stored.ts, stored.deleted, stored.value});
  }
  RETURN_IF_ERROR(reader_.status());
  return std::optional<Version>();
}

Result<std::optional<Version>> CheckpointRows::resolve(BytesView key, BytesView current,
                                                       Timestamp ts) {
  ASSIGN_OR_RETURN(StoredVersion stored, decode_version(key, current));
  if (stored.ts <= ts) {
    return std::optional<Version>(Version{stored.ts, stored.deleted, stored.value});
  }
  return from_history(key, ts);
}

Result<std::optional<Version>> CheckpointRows::get(BytesView key, Timestamp ts) {
  StoredKey at(Keyspace::kRow, key);
  const std::optional<BytesView> current = reader_.get(at);
  if (!current) {
    RETURN_IF_ERROR(reader_.status());
    return std::optional<Version>();
  }
  return resolve(key, *current, ts);
}

Result<std::optional<Version>> CheckpointRows::newest_again(BytesView key, Timestamp seen) {
  const std::optional<BytesView> current = reader_.peek(StoredKey(Keyspace::kRow, key));
  if (!current) {
    RETURN_IF_ERROR(reader_.status());
    return std::optional<Version>();
  }
  if (!is_large_row(*current)) return resolve(key, *current, Timestamp::max());
  Version head;
  if (peek_version(*current, head.ts, head.deleted) && !head.deleted && head.ts <= seen)
    return std::optional<Version>(head);
  return get(key, Timestamp::max());
}

std::optional<Version> View::from_memtables(BytesView key, Timestamp ts) const {
  for (const auto& memtable : sources_.memtables) {
    if (memtable == nullptr) continue;
    const MemRow* row = memtable->find(Keyspace::kRow, key);
    if (row == nullptr) continue;
    const MemVersion* v = row->visible(ts, sources_.sequence);
    if (v != nullptr) return Version{v->ts, v->deleted, v->value};
  }
  return std::nullopt;
}

Result<std::optional<Version>> View::get(BytesView key, Timestamp ts) {
  if (const std::optional<Version> found = from_memtables(key, ts)) return found;
  return rows_.get(key, ts);
}

// A cursor looks in its own page first, and need not descend from the root for a neighbor.
Result<size_t> View::get_each(std::span<const Bytes> keys, Timestamp ts,
                              std::span<std::optional<Version>> out) {
  for (const auto& memtable : sources_.memtables) {
    if (memtable == nullptr || memtable->versioned_rows() == 0) continue;
    for (const Bytes& key : keys) memtable->expect_row(key);
  }
  std::unique_ptr<CheckpointCursor> cursor;
  for (size_t i = 0; i < keys.size(); ++i) {
    out[i] = from_memtables(keys[i], ts);
    if (!out[i]) {
      if (cursor == nullptr) cursor = sources_.reader->cursor();
      const StoredKey at(Keyspace::kRow, keys[i]);
      if (!cursor->seek(at) || cursor->key() != at.view()) {
        RETURN_IF_ERROR(sources_.reader->status());
        continue;
      }
      ASSIGN_OR_RETURN(out[i], rows_.resolve(keys[i], cursor->value(), ts));
    }
    if (out[i] && is_large_row(out[i]->value)) return i + 1;
  }
  return keys.size();
}

Result<std::optional<Version>> View::newest_again(BytesView key, Timestamp seen) {
  if (const std::optional<Version> found = from_memtables(key, Timestamp::max())) return found;
  return rows_.newest_again(key, seen);
}

Result<std::optional<BytesView>> View::plain(Keyspace keyspace, BytesView key) {
  CHECK(keyspace != Keyspace::kRow);
  for (const auto& memtable : sources_.memtables) {
    if (memtable == nullptr) continue;
    const MemRow* row = memtable->find(keyspace, key);
    if (row == nullptr) continue;
    const MemVersion* v = row->visible(Timestamp(), sources_.sequence);
    if (v == nullptr) continue;
    return v->deleted ? std::optional<BytesView>() : std::optional<BytesView>(v->value);
  }
  const bool is_run = keyspace == Keyspace::kRunBody;
  if (is_run) {
    if (const auto checked = checked_runs_.find(key); checked != checked_runs_.end())
      return std::optional<BytesView>(checked->second);
  }
  StoredKey at(keyspace, key);
  const std::optional<BytesView> stored = sources_.reader->get(at);
  if (!stored) {
    RETURN_IF_ERROR(sources_.reader->status());
    return std::optional<BytesView>();
  }
  ASSIGN_OR_RETURN(BytesView value, decode_plain(keyspace, key, *stored));
  if (is_run) checked_runs_.emplace(key, value);
  return std::optional<BytesView>(value);
}

std::unique_ptr<RowIterator> View::rows(const RowIteratorOptions& options) {
  return make_row_iterator(sources_, options);
}

std::unique_ptr<PlainIterator> View::plains(Keyspace keyspace, const KeySpan& span) {
  CHECK(keyspace != Keyspace::kRow);
  // Other records go while session reactors read, and a walk could miss one (safety: beside-readers).
  CHECK(keyspace == Keyspace::kIntent || runtime::on_store_core());
  return make_plain_iterator(sources_, keyspace, span);
}

}  // namespace quorate::storage
