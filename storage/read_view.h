// ReadView over active memtable, frozen memtable and checkpoint, in this order of age: the first of
// them that has a version at or below the timestamp has the right one, since a key's versions are
// applied in the order of their timestamps.
#pragma once

#include <map>

#include "storage/dead_spans.h"
#include "storage/engine.h"
#include "storage/engine_format.h"
#include "storage/memtable/memtable.h"

namespace quorate::storage {

// What a view holds on to.
struct ViewSources {
  std::shared_ptr<const Memtable> memtables[2];  // active; frozen or null
  std::shared_ptr<CheckpointReader> reader;
  uint64_t sequence = 0;  // later applies are not seen
  DeadSpans* dead = nullptr;
  // For one iterator on a helper thread, which must not search the active memtable: its first row there.
  std::optional<const MemRow*> active_start = {};
};

// A row as stored in the checkpoint, at a timestamp: the current version where it is old enough,
// else the one that history has. Keeps its cursor into history over calls.
class CheckpointRows {
 public:
  explicit CheckpointRows(CheckpointReader& reader) : reader_(reader) {}

  Result<std::optional<Version>> get(BytesView key, Timestamp ts);
  // See ReadView::newest_again().
  Result<std::optional<Version>> newest_again(BytesView key, Timestamp seen);
  // As get(), where the current version's bytes are at hand.
  Result<std::optional<Version>> resolve(BytesView key, BytesView current, Timestamp ts);
  // As get(), where the current version is above `ts`.
  Result<std::optional<Version>> from_history(BytesView key, Timestamp ts);

 private:
  CheckpointReader& reader_;
  std::unique_ptr<CheckpointCursor> history_;
};

// Iterators made by a view must not outlive it.
class View final : public ReadView {
 public:
  explicit View(ViewSources sources) : sources_(std::move(sources)), rows_(*sources_.reader) {}
  // What has been applied since is seen too.
  void advance(uint64_t sequence) {
    sources_.sequence = sequence;
    if (!checked_runs_.empty()) checked_runs_.clear();
  }

  Result<std::optional<Version>> get(BytesView key, Timestamp ts) override;
  Result<size_t> get_each(std::span<const Bytes> keys, Timestamp ts,
                          std::span<std::optional<Version>> out) override;
  Result<std::optional<Version>> newest(BytesView key) override {
    return get(key, Timestamp::max());
  }
  Result<std::optional<Version>> newest_again(BytesView key, Timestamp seen) override;
  std::unique_ptr<RowIterator> rows(const RowIteratorOptions& options) override;
  Result<std::optional<BytesView>> plain(Keyspace keyspace, BytesView key) override;
  std::unique_ptr<PlainIterator> plains(Keyspace keyspace, const KeySpan& span) override;

 private:
  std::optional<Version> from_memtables(BytesView key, Timestamp ts) const;

  ViewSources sources_;
  CheckpointRows rows_;
  // Bodies from the checkpoint whose checksum held. A request asks for one again for each of its
  // keys, and a body is up to a megabyte. The next request checks anew.
  std::map<Bytes, BytesView, std::less<>> checked_runs_;
};

}  // namespace quorate::storage
