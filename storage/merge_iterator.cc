#include "storage/merge_iterator.h"

#include <algorithm>
#include <cstring>

#include "base/mark.h"
#include "storage/row_weight.h"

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
    if (i == 0 && sources.active_start)
      load_row(i, *sources.active_start);
    else if (const Memtable* m = sources.memtables[i].get())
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
    if (i == 0 && sources_.active_start) {
      CHECK(key == span_.start);
      load_row(i, *sources_.active_start);
    } else if (const Memtable* m = sources_.memtables[i].get()) {
      load_row(i, m->seek(static_cast<Keyspace>(keyspace_), key));
    }
  }
  page_at_ = page_size_ = 0;
  load_disk(cursor_->seek(StoredKey(keyspace_, key)));
  pick();
}

inline void KeyMerge::load_row(int memtable, const MemRow* row) {
  const auto keyspace = static_cast<Keyspace>(keyspace_);
  if (keyspace != Keyspace::kRow && row != nullptr && follow_link(row->newest)->deleted) {
    const Memtable& m = *sources_.memtables[memtable];
    if (m.sequence(keyspace) <= sources_.sequence) row = m.next_present(keyspace, row->key);
  }
  if (row != nullptr) {
    // Rows lie in the order of their arrival.
    __builtin_prefetch(follow_link(reverse_ ? row->prev : row->next));
    __builtin_prefetch(follow_link(row->newest));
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

// How many of the ascending `items` hold. Mostly all do, or else only a few.
template <class T, class Holds>
static size_t leading_count(std::span<T> items, Holds holds) {
  if (items.empty() || holds(items.back())) return items.size();
  size_t from = 0, to = 1;
  for (; to < items.size() && holds(items[to - 1]); to *= 2) from = to;
  const std::span<T> unsure = items.subspan(from, std::min(to, items.size()) - from);
  return from + static_cast<size_t>(std::ranges::partition_point(unsure, holds) - unsure.begin());
}

static BytesView without_keyspace(BytesView stored_key) {
  stored_key.remove_prefix(stored_key.empty() ? 0 : 1);
  return stored_key;
}

inline void KeyMerge::step_disk() {
  if (reverse_) return load_disk(cursor_->prev());
  if (++page_at_ >= page_size_) {
    page_at_ = 0;
    const int free_room = kept_room_ == 0 ? 1 : 0;
    std::span<char> room = key_rooms_[free_room];
    page_size_ = read_ahead_ > 1 ? cursor_->next_records({page_, read_ahead_}, room) : 0;
    page_room_ = room.size() < sizeof key_rooms_[0] ? free_room : kNoRoom;
    if (page_size_ == 0) return load_disk(cursor_->valid() && cursor_->next());
    page_inside_ = leading_count(std::span(page_, page_size_), [this](const StoredRecord& r) {
      return r.key.starts_with(keyspace_) &&
             (span_.end.empty() || without_keyspace(r.key) < span_.end);
    });
  }
  disk_valid_ = page_at_ < page_inside_;
  disk_key_ = without_keyspace(page_[page_at_].key);
}

void KeyMerge::next() {
  for (int i = 0; i < 2; ++i) {
    if (at_[i]) load_row(i, follow_link(reverse_ ? rows_[i]->prev : rows_[i]->next));
  }
  if (disk_at_) step_disk();
  pick();
}

// The next key of the sources that lack the present one.
std::optional<BytesView> KeyMerge::end_of_run() const {
  std::optional<BytesView> end;
  if (disk_valid_ && !disk_at_) end = disk_key_;
  for (int i = 0; i < 2; ++i) {
    if (rows_[i] != nullptr && !at_[i] && (!end || rows_[i]->key < *end)) end = rows_[i]->key;
  }
  return end;
}

std::span<const StoredRecord> KeyMerge::disk_run() const {
  if (at_[0] || at_[1] || page_size_ == 0) return {};
  const std::span<const StoredRecord> page(page_ + page_at_, page_inside_ - page_at_);
  const std::optional<BytesView> end = end_of_run();
  if (!end) return page;
  return page.first(
      leading_count(page, [&](const StoredRecord& r) { return without_keyspace(r.key) < *end; }));
}

size_t KeyMerge::memtable_run(std::span<const MemRow*> out) const {
  if (disk_at_ || at_[0] == at_[1]) return 0;
  size_t count = 0;
  for (const MemRow* row = rows_[at_[0] ? 0 : 1]; row != nullptr && count < out.size();
       row = follow_link(row->next))
    out[count++] = row;
  const std::optional<BytesView> other = end_of_run();
  if (!other && span_.end.empty()) return count;
  const BytesView end = other ? *other : span_.end;
  return leading_count(out.first(count), [end](const MemRow* row) { return row->key < end; });
}

void KeyMerge::move_in_run(size_t position) {
  page_at_ += position;
  key_ = disk_key_ = without_keyspace(page_[page_at_].key);
}

void KeyMerge::move_in_run(const MemRow* row) {
  rows_[at_[0] ? 0 : 1] = row;
  key_ = row->key;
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
        reverse_(options.reverse),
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
  bool deleted() const override { return version_.deleted; }
  Status status() const override { return status_; }

  size_t take(std::span<RowRef> out) override {
    keys_.read_ahead(out.size());
    keys_.release_keys();
    size_t count = 0;
    for (copied_bytes_ = 0; valid_ && count < out.size();) {
      const std::optional<BytesView> key = lasting_key(count == 0);
      if (!key) break;
      out[count++] = {*key, version_.value, version_.ts};
      const bool large = is_large_row(version_.value);
      if (!large && !reverse_ && count < out.size())
        count += keys_.on_disk() ? take_stored(out.subspan(count)) : take_fresh(out.subspan(count));
      next();
      if (large) break;
    }
    return count;
  }

 private:
  // The present key, where it stays until the next take(). Nothing if there is no room for a copy.
  std::optional<BytesView> lasting_key(bool is_first) {
    const BytesView key = keys_.key();
    if (keys_.key_stays()) return keys_.keep_keys() ? std::optional(key) : std::nullopt;
    if (key.size() > sizeof copies_ - copied_bytes_)
      return is_first ? std::optional<BytesView>(long_copy_.assign(key)) : std::nullopt;
    char* const copy = copies_ + copied_bytes_;
    copied_bytes_ += key.copy(copy, key.size());
    return BytesView(copy, key.size());
  }

  // These two give the rows that follow in the present run, up to the first that needs look(), and
  // stand on the last one that they give.
  size_t take_stored(std::span<RowRef> out) {
    const std::span<const StoredRecord> run = keys_.disk_run();
    size_t count = 0;
    for (; count < out.size() && count + 1 < run.size(); ++count) {
      const StoredRecord& record = run[count + 1];
      const BytesView key = without_keyspace(record.key);
      StoredVersion stored;
      if (is_large_row(record.value) || !read_version(key, record.value, stored) ||
          stored.ts > ts_ || stored.deleted)
        break;
      out[count] = {key, stored.value, stored.ts};
    }
    if (count > 0) keys_.move_in_run(count);
    return count;
  }
  size_t take_fresh(std::span<RowRef> out) {
    const MemRow* run[KeyMerge::kPageRecords + 1];
    const size_t found = keys_.memtable_run({run, std::min(out.size(), run_guess_) + 1});
    size_t count = 0;
    for (; count + 1 < found; ++count) {
      const MemRow& row = *run[count + 1];
      const MemVersion& v = *follow_link(row.newest);
      if (v.sequence > sources_.sequence || v.ts > ts_ || v.deleted || is_large_row(v.value)) break;
      __builtin_prefetch(v.value.data());
      out[count] = {row.key, v.value, v.ts};
    }
    // Rows that are walked and not given are wasted work.
    run_guess_ = std::min(2 * count + 2, KeyMerge::kPageRecords);
    if (count > 0) keys_.move_in_run(run[count]);
    return count;
  }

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
      const MemVersion& v = *follow_link(row->newest);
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
  const bool reverse_;
  KeyMerge keys_;
  CheckpointRows checkpoint_;
  bool valid_ = false;
  Version version_;
  Status status_;
  size_t run_guess_ = 4;  // how long the next run of a memtable may be
  char copies_[512];      // of keys that take() has given
  size_t copied_bytes_ = 0;
  Bytes long_copy_;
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
