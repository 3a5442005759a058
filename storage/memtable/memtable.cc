#include "storage/memtable/memtable.h"

#include "base/check.h"
#include "runtime/beside_readers.h"
#include "runtime/store_lock.h"

namespace quorate::storage {

Memtable::Memtable() {
  for (auto& index : indexes_) index = std::make_unique<Index>(arena_);
}

Memtable::~Memtable() = default;

size_t Memtable::slot(Keyspace keyspace) {
  switch (keyspace) {
    case Keyspace::kStore:
      return 0;
    case Keyspace::kRange:
      return 1;
    case Keyspace::kTxnRecord:
      return 2;
    case Keyspace::kIntent:
      return 3;
    case Keyspace::kRow:
      return 4;
    case Keyspace::kRun:
      return 5;
    case Keyspace::kRunBody:
      return 6;
  }
  UNREACHABLE("keyspace");
}

// Helpers count as the store reactor here. They search only memtables that are frozen.
MutexLock Memtable::lock_to_search() const {
  return MutexLock(runtime::on_store_core() ? nullptr : &mutex_);
}

MutexLock Memtable::lock_to_insert() {
  return MutexLock(runtime::is_beside_readers() ? &mutex_ : nullptr);
}

Memtable::Totals Memtable::totals() const {
  const MutexLock lock = lock_to_search();
  return totals_;
}

uint64_t Memtable::sequence(Keyspace keyspace) const {
  const MutexLock lock = lock_to_search();
  return indexes_[slot(keyspace)]->sequence;
}

void Memtable::drop_outgrown() {
  for (auto& index : indexes_) index->by_key.drop_outgrown();
}

void Memtable::retain(std::shared_ptr<const Bytes> bytes) {
  retained_bytes_ += bytes->size() + 48;
  const MutexLock lock = lock_to_insert();
  totals_.bytes = arena_.bytes() + retained_bytes_ + hash_bytes_;
  retained_.push_back(std::move(bytes));
}

void Memtable::put(Keyspace keyspace, BytesView key, Timestamp ts, uint64_t sequence,
                   BytesView value, bool deleted) {
  Index& index = *indexes_[slot(keyspace)];
  const size_t hash_bytes = index.by_key.bytes();
  MemRow** const place = index.by_key.place(key);
  if (!runtime::is_beside_readers()) index.by_key.drop_outgrown();
  MemRow* row = *place;
  hash_bytes_ += index.by_key.bytes() - hash_bytes;
  const bool is_new = row == nullptr;
  if (is_new) row = arena_.make(MemRow{key, nullptr, nullptr, nullptr});
  // Nearly always the newest; one at an equal timestamp goes before what it replaces.
  const MemVersion** link = &row->newest;
  while (*link != nullptr && (*link)->ts > ts) {
    link = const_cast<const MemVersion**>(&const_cast<MemVersion*>(*link)->older);
  }
  publish_link(*link, arena_.make(MemVersion{*link, ts, sequence, value, deleted}));
  const MutexLock lock = lock_to_insert();
  if (is_new) {  // only now, since a helper that walks the list expects a version
    index.order.insert(row);
    publish_link(*place, row);
    ++totals_.rows;
  }
  index.sequence = sequence;
  totals_.newest.forward(ts);
  totals_.bytes = arena_.bytes() + retained_bytes_ + hash_bytes_;
  if (keyspace != Keyspace::kRow) note_plain(index, *row);
}

void Memtable::note_plain(Index& index, const MemRow& row) {
  const MemVersion* const before = row.newest->older;
  const bool was = before != nullptr && !before->deleted, is = !row.newest->deleted;
  if (was) totals_.plain_bytes -= row.key.size() + before->value.size();
  if (is) totals_.plain_bytes += row.key.size() + row.newest->value.size();
  if (is && !was) index.present.emplace(row.key, &row);
  if (was && !is) index.present.erase(row.key);
}

const MemRow* Memtable::next_present(Keyspace keyspace, BytesView key) const {
  const MutexLock lock = lock_to_search();
  const auto& present = indexes_[slot(keyspace)]->present;
  const auto next = present.upper_bound(key);
  return next == present.end() ? nullptr : next->second;
}

const MemRow* Memtable::find(Keyspace keyspace, BytesView key) const {
  return indexes_[slot(keyspace)]->by_key.find(key);
}

const MemRow* Memtable::first(Keyspace keyspace) const {
  const MutexLock lock = lock_to_search();
  return indexes_[slot(keyspace)]->order.first();
}

size_t Memtable::versioned_rows() const {
  const MutexLock lock = lock_to_search();
  return indexes_[slot(Keyspace::kRow)]->order.size();
}

const MemRow* Memtable::row_at(size_t rank) const {
  const MutexLock lock = lock_to_search();
  const RowOrder& order = indexes_[slot(Keyspace::kRow)]->order;
  return rank < order.size() ? order.at(rank) : nullptr;
}

std::pair<size_t, size_t> Memtable::ranks(const KeySpan& span) const {
  const MutexLock lock = lock_to_search();
  const RowOrder& order = indexes_[slot(Keyspace::kRow)]->order;
  const size_t begin = order.rank(span.start);
  return {begin, span.end.empty() ? order.size() : std::max(begin, order.rank(span.end))};
}

const MemRow* Memtable::seek(Keyspace keyspace, BytesView key) const {
  const MutexLock lock = lock_to_search();
  return indexes_[slot(keyspace)]->order.seek(key);
}

const MemRow* Memtable::seek_before(Keyspace keyspace, BytesView key) const {
  const MutexLock lock = lock_to_search();
  const RowOrder& order = indexes_[slot(keyspace)]->order;
  return key.empty() ? order.last() : order.before(key);
}

Memtable::Estimate Memtable::estimate(Keyspace keyspace, const KeySpan& span) const {
  constexpr size_t kSamples = 128;
  const MutexLock lock = lock_to_search();
  const RowOrder& order = indexes_[slot(keyspace)]->order;
  const size_t begin = order.rank(span.start);
  const size_t end = span.end.empty() ? order.size() : order.rank(span.end);
  if (begin >= end) return {};
  const auto add = [](Estimate& e, const MemRow& row) {
    const MemVersion& newest = *follow_link(row.newest);
    if (newest.deleted) return;
    ++e.rows;
    e.bytes += row.key.size() + newest.value.size();
  };
  Estimate e;
  const size_t rows = end - begin;
  if (rows <= 2 * kSamples) {
    const MemRow* row = order.at(begin);
    for (size_t i = 0; i < rows; ++i, row = row->next) add(e, *row);
    return e;
  }
  for (size_t i = 0; i < kSamples; ++i) add(e, *order.at(begin + i * rows / kSamples));
  return {e.rows * rows / kSamples, e.bytes * rows / kSamples};
}

}  // namespace quorate::storage
