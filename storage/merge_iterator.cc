#include "storage/merge_iterator.h"

#include "base/mark.h"

namespace quorate::storage {

KeyMerge::KeyMerge(const ViewSources& sources, Keyspace keyspace, KeySpan span, bool reverse)
    : sources_(sources),
      span_(std::move(span)),
      keyspace_(static_cast<char>(keyspace)),
      reverse_(reverse) {
  if (span_.empty()) return;
  cursor_ = sources.reader->cursor();
  if (!reverse_) {
    seek(span_.start);
    return;
  }
  CHECK(keyspace == Keyspace::kRow);
  for (int i = 0; i < 2; ++i) {
    if (const Memtable* m = sources.memtables[i].get())
      load_row(i, m->seek_before(keyspace, span_.end));
  }
  if (span_.end.empty()) {
    char after = static_cast<char>(keyspace_ + 1);
    load_disk(cursor_->seek_before(BytesView(&after, 1)));
  } else {
    load_disk(cursor_->seek_before(StoredKey(keyspace, span_.end)));
  }
  pick();
}

void KeyMerge::seek(BytesView key) {
  for (int i = 0; i < 2; ++i) {
    if (const Memtable* m = sources_.memtables[i].get())
      load_row(i, m->seek(static_cast<Keyspace>(keyspace_), key));
  }
  load_disk(cursor_->seek(StoredKey(keyspace_, key)));
  pick();
}

inline void KeyMerge::load_row(int memtable, const MemRow* row) {
  const auto keyspace = static_cast<Keyspace>(keyspace_);
  if (keyspace != Keyspace::kRow && row != nullptr && row->newest->deleted) {
    const Memtable& m = *sources_.memtables[memtable];
    if (m.sequence() <= sources_.sequence) row = m.next_present(keyspace, row->key);
  }
  if (row != nullptr) {
    // Rows lie in the order of their arrival.
    __builtin_prefetch(reverse_ ? row->prev : row->next);
    __builtin_prefetch(row->newest);
  }
  bool inside = row != nullptr;
  if (inside && reverse_) inside = row->key >= span_.start;
  if (inside && !reverse_) inside = span_.end.empty() || row->key < span_.end;
  rows_[memtable] = inside ? row : nullptr;
}

inline void KeyMerge::load_disk(bool found) {
  disk_valid_ = false;
  if (!found) return;
  BytesView stored = cursor_->key();
  if (stored.front() != keyspace_) return;
  disk_key_ = stored.substr(1);
  disk_valid_ = reverse_ ? disk_key_ >= span_.start : span_.end.empty() || disk_key_ < span_.end;
}

inline void KeyMerge::pick() {
  valid_ = disk_at_ = disk_valid_;
  key_ = disk_key_;
  at_[0] = at_[1] = false;
  for (int i = 0; i < 2; ++i) {
    if (rows_[i] == nullptr) continue;
    const int order = valid_ ? compare(rows_[i]->key, key_) : -1;
    if (order > 0) continue;
    if (order < 0) disk_at_ = at_[0] = false;
    key_ = rows_[i]->key;
    valid_ = at_[i] = true;
  }
}

void KeyMerge::next() {
  for (int i = 0; i < 2; ++i) {
    if (at_[i]) load_row(i, reverse_ ? rows_[i]->prev : rows_[i]->next);
  }
  if (disk_at_) load_disk(reverse_ ? cursor_->prev() : cursor_->next());
  pick();
}

namespace {

// Takes a forward scan through consecutive tombstones: over the spans that are known, noting the rest.
class DeadWalk {
 public:
  DeadWalk(DeadSpans& spans, KeyMerge& keys, Timestamp ts)
      : spans_(spans),
        keys_(keys),
        ts_(ts),
        ahead_(spans.next(keys.key(), ts)),
        walked_{Bytes(keys.key()), {}, {}} {}

  // Leaves the present key, whose newest version is a tombstone of that time.
  void pass(Timestamp deleted) {
    if (!ahead_ || keys_.key() < ahead_->start) {
      walked_.newest.forward(deleted);
      ++rows_;
      return keys_.next();
    }
    MARK("storage: a scan passes over a span of deleted rows");
    if (walked_.start < ahead_->start) note(ahead_->start);
    walked_ = {std::move(ahead_->end), {}, {}};
    rows_ = 0;
    keys_.seek(walked_.start);
    ahead_ = spans_.next(walked_.start, ts_);
  }
  // At a key that is no such tombstone, or at the scan's end.
  void finish() {
    if (rows_ >= spans_.least()) note(keys_.valid() ? keys_.key() : BytesView(keys_.span().end));
  }

 private:
  void note(BytesView end) {
    walked_.end = end;
    spans_.add(std::move(walked_));
  }

  DeadSpans& spans_;
  KeyMerge& keys_;
  const Timestamp ts_;
  std::optional<DeadSpan> ahead_;
  DeadSpan walked_;
  size_t rows_ = 0;  // in walked_
};

class Rows final : public RowIterator {
 public:
  Rows(const ViewSources& sources, const RowIteratorOptions& options)
      : sources_(sources),
        ts_(options.ts),
        upto_(options.uncertain != nullptr ? std::max(ts_, options.uncertain_until) : ts_),
        hidden_upto_(options.with_deleted ? std::min(ts_, options.deleted_after) : ts_),
        uncertain_(options.uncertain),
        dead_(options.reverse ? nullptr : sources.dead),
        keys_(sources, Keyspace::kRow, options.span, options.reverse),
        checkpoint_(*sources.reader) {
    find();
  }
  bool valid() const override { return valid_; }
  void next() override {
    keys_.next();
    find();
  }
  BytesView key() const override { return keys_.key(); }
  Timestamp ts() const override { return version_.ts; }
  BytesView value() const override { return version_.value; }
  Status status() const override { return status_; }

 private:
  enum class Seen : uint8_t {
    kShown,
    kDead,     // its newest version is a tombstone that is not shown
    kNothing,  // for another reason
    kFailed
  };

  // Goes to the first key from here on that has something to show.
  void find() {
    for (size_t dead = 0; keys_.valid();) {
      const Seen seen = look();
      valid_ = seen == Seen::kShown;
      if (valid_ || seen == Seen::kFailed) return;
      dead = seen == Seen::kDead ? dead + 1 : 0;
      if (dead_ != nullptr && dead > dead_->least() / 8 && dead_->describes(sources_.sequence))
        pass_dead();
      else
        keys_.next();
    }
    valid_ = false;
    if (status_.ok()) status_ = sources_.reader->status();
  }

  [[gnu::noinline]] void pass_dead() {
    DeadWalk walk(*dead_, keys_, hidden_upto_);
    do {
      // A cursor that fails looks like one at its end.
      if (!keys_.on_disk() && !sources_.reader->status().ok()) return keys_.next();
      walk.pass(version_.ts);
    } while (keys_.valid() && look() == Seen::kDead);
    if (sources_.reader->status().ok()) walk.finish();
  }

  // Nearly always the newest version is the one.
  Seen look() {
    if (const MemRow* row = keys_.row(0) != nullptr ? keys_.row(0) : keys_.row(1)) {
      const MemVersion& v = *row->newest;
      if (v.sequence > sources_.sequence) return look_back();
      version_ = {v.ts, v.deleted, v.value};
    } else {
      StoredVersion stored;
      if (!read_version(keys_.key(), keys_.stored(), stored)) return look_back();
      version_ = {stored.ts, stored.deleted, stored.value};
    }
    if (version_.ts > ts_) return look_back();
    return is_hidden() ? Seen::kDead : Seen::kShown;
  }
  bool is_hidden() const { return version_.deleted && version_.ts <= hidden_upto_; }

  [[gnu::noinline]] Seen look_back() {
    Result<bool> found = find_at(upto_);
    if (found.ok() && *found && version_.ts > ts_) {
      uncertain_->forward(version_.ts);
      found = find_at(ts_);
    }
    if (found.ok()) return *found && !is_hidden() ? Seen::kShown : Seen::kNothing;
    status_ = found.status();
    return Seen::kFailed;
  }

  // The present key's version as of `ts`.
  Result<bool> find_at(Timestamp ts) {
    for (int i = 0; i < 2; ++i) {
      const MemRow* row = keys_.row(i);
      const MemVersion* v = nullptr;
      if (row != nullptr) v = row->visible(ts, sources_.sequence);
      if (v == nullptr) continue;
      version_ = {v->ts, v->deleted, v->value};
      return true;
    }
    if (!keys_.on_disk()) return false;
    ASSIGN_OR_RETURN(auto found, checkpoint_.resolve(keys_.key(), keys_.stored(), ts));
    if (found) version_ = *found;
    return found.has_value();
  }

  const ViewSources& sources_;
  const Timestamp ts_, upto_;    // versions between the two are uncertain
  const Timestamp hidden_upto_;  // of tombstones
  Timestamp* const uncertain_;
  DeadSpans* const dead_;
  KeyMerge keys_;
  CheckpointRows checkpoint_;
  bool valid_ = false;
  Version version_;
  Status status_;
};

class Plains : public PlainIterator {
 public:
  Plains(const ViewSources& sources, Keyspace keyspace, const KeySpan& span)
      : sources_(sources), keyspace_(keyspace), keys_(sources, keyspace, span, false) {
    find();
  }
  bool valid() const override { return valid_; }
  void next() override {
    keys_.next();
    find();
  }
  BytesView key() const override { return keys_.key(); }
  BytesView value() const override { return value_; }
  Status status() const override { return status_; }

 private:
  void find() {
    for (valid_ = false; keys_.valid() && status_.ok(); keys_.next()) {
      if (look()) {
        valid_ = true;
        return;
      }
    }
    if (status_.ok()) status_ = sources_.reader->status();
  }
  bool look() {
    for (int i = 0; i < 2; ++i) {
      const MemRow* row = keys_.row(i);
      if (row == nullptr && sources_.memtables[i] != nullptr)
        row = sources_.memtables[i]->find(keyspace_, keys_.key());
      const MemVersion* v = nullptr;
      if (row != nullptr) v = row->visible(Timestamp(), sources_.sequence);
      if (v == nullptr) continue;
      value_ = v->value;
      return !v->deleted;
    }
    if (!keys_.on_disk()) return false;
    Result<BytesView> value = decode_plain(keyspace_, keys_.key(), keys_.stored());
    if (!value.ok()) {
      status_ = value.status();
      return false;
    }
    value_ = *value;
    return true;
  }

  const ViewSources& sources_;
  const Keyspace keyspace_;
  KeyMerge keys_;
  bool valid_ = false;
  BytesView value_;
  Status status_;
};

}  // namespace

std::unique_ptr<RowIterator> make_row_iterator(const ViewSources& sources,
                                               const RowIteratorOptions& options) {
  return std::make_unique<Rows>(sources, options);
}

std::unique_ptr<PlainIterator> make_plain_iterator(const ViewSources& sources, Keyspace keyspace,
                                                   const KeySpan& span) {
  return std::make_unique<Plains>(sources, keyspace, span);
}

}  // namespace quorate::storage
