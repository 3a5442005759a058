// What was written after a time: first the keys, then the versions of each. The checkpoint is read
// only where a bucket is newer than that time (safety: changes-complete).
#include "base/mark.h"
#include "storage/changed_keys.h"
#include "storage/engine_impl.h"
#include "storage/row_weight.h"

namespace quorate::storage {
namespace {

void find_in_memtable(const Memtable& memtable, Timestamp after, ChangedKeys& out) {
  if (memtable.newest() <= after) return;
  out.begin_source();
  for (const MemRow* row = memtable.seek(Keyspace::kRow, out.span().start);
       row != nullptr && out.look_at(row->key); row = row->next) {
    if (row->newest->ts > after) out.add(row->key);
  }
}

// An empty `end` is no bound.
void find_in_bucket(CheckpointCursor& cursor, BytesView start, BytesView end, Timestamp after,
                    ChangedKeys& out) {
  for (bool more = cursor.seek(StoredKey(Keyspace::kRow, start)); more; more = cursor.next()) {
    if (!cursor.key().starts_with(static_cast<char>(Keyspace::kRow))) return;
    const BytesView key = cursor.key().substr(1);
    if ((!end.empty() && key >= end) || !out.look_at(key)) return;
    // The time of a large row is checked when its versions are read, which counts its weight.
    if (is_large_row(cursor.value()) || time_of_row(key, cursor.value()) > after) out.add(key);
  }
}

Result<size_t> read_stored_versions(CheckpointReader& reader, BytesView key, Timestamp after,
                                    Timestamp upto, const Engine::TakeVersion& take) {
  CheckpointRows rows(reader);
  size_t passed = 0;
  ASSIGN_OR_RETURN(std::optional<Version> version, rows.get(key, Timestamp::max()));
  while (version) {
    if (version->ts <= after) return passed + row_weight(version->value);
    if (version->ts > upto)
      passed += row_weight(version->value);
    else if (!take(*version))
      break;
    ASSIGN_OR_RETURN(version, rows.from_history(key, std::min(upto, version->ts.prev())));
  }
  return passed;
}

}  // namespace

Status EngineImpl::find_changed(Timestamp after, ChangedKeys& out) {
  find_in_memtable(*active_, after, out);
  if (frozen_ != nullptr) find_in_memtable(*frozen_, after, out);
  out.begin_source();
  const std::unique_ptr<CheckpointCursor> cursor = reader_->cursor();
  for (auto it = std::prev(buckets_.upper_bound(out.span().start)); it != buckets_.end(); ++it) {
    const Bytes& start = std::max(it->first, out.span().start);
    if (!out.look_at(start)) break;
    if (it->second.newest <= after) continue;
    MARK("storage: a bucket is searched for changes");
    const auto next = std::next(it);
    find_in_bucket(*cursor, start, next == buckets_.end() ? BytesView() : BytesView(next->first),
                   after, out);
  }
  return reader_->status();
}

// As in a view, the first source that has a version at a timestamp has the right one.
Result<size_t> EngineImpl::read_versions(BytesView key, Timestamp after, Timestamp upto,
                                         const TakeVersion& take) {
  const Memtable* const memtables[] = {active_.get(), frozen_.get()};
  for (const Memtable* memtable : memtables) {
    const MemRow* row = memtable == nullptr ? nullptr : memtable->find(Keyspace::kRow, key);
    if (row == nullptr) continue;
    for (const MemVersion* v = row->newest; v != nullptr; v = v->older) {
      if (v->ts > upto) continue;
      if (v->ts <= after || !take({v->ts, v->deleted, v->value})) return size_t{0};
      upto = v->ts.prev();
    }
  }
  if (std::prev(buckets_.upper_bound(key))->second.newest <= after) return size_t{0};
  return read_stored_versions(*reader_, key, after, upto, take);
}

}  // namespace quorate::storage
