// The keys of a span in order, over two memtables and the checkpoint, and on it the iterators of
// rows and of plain records. Where consecutive keys have only one source, that source is read a page
// at a time, with one comparison of keys for the page.
#pragma once

#include "storage/read_view.h"

namespace quorate::storage {

// Stands on one key; tells which sources have it. A memtable's deleted plain rows may be left out.
class KeyMerge {
 public:
  KeyMerge(const ViewSources& sources, Keyspace keyspace, KeySpan span, bool reverse);

  const KeySpan& span() const { return span_; }
  bool valid() const { return valid_; }
  BytesView key() const { return key_; }
  const MemRow* row(int memtable) const { return at_[memtable] ? rows_[memtable] : nullptr; }
  // The stored bytes; only where on_disk().
  bool on_disk() const { return disk_at_; }
  BytesView stored() const {
    return page_at_ + 1 < page_size_ ? page_[page_at_].value : cursor_->value();
  }
  // Whether key() can be made to outlive the next moves, by keep_keys().
  bool key_stays() const { return at_[0] || at_[1] || page_size_ > 0; }
  // Keeps key() and the keys of its run until release_keys(). False: it keeps other keys already, and
  // has no room for these.
  bool keep_keys() {
    if (at_[0] || at_[1] || page_room_ == kNoRoom) return true;
    if (kept_room_ == kNoRoom) kept_room_ = page_room_;
    return kept_room_ == page_room_;
  }
  void release_keys() { kept_room_ = kNoRoom; }
  void next();
  // Forward only: to the first key >= `key`.
  void seek(BytesView key);

  // These are for forward merges. A *run* is the present key and those that follow it, as long as one
  // source alone has them.
  // From now on, the checkpoint is read so many records ahead.
  void read_ahead(size_t records) { read_ahead_ = std::min(records, kPageRecords); }
  // The part of the run that has been read ahead, with stored keys. Empty if it is a memtable's.
  std::span<const StoredRecord> disk_run() const;
  // Fills `out` from the run. Zero if it is the checkpoint's.
  size_t memtable_run(std::span<const MemRow*> out) const;
  // Moves to the record at that position in disk_run(), or to a row of memtable_run().
  void move_in_run(size_t position);
  void move_in_run(const MemRow* row);

  static constexpr size_t kPageRecords = 64;

 private:
  std::optional<BytesView> end_of_run() const;
  void step_disk();
  void load_row(int memtable, const MemRow* row);
  void load_disk(bool found);
  void pick();
  int compare(BytesView a, BytesView b) const { return reverse_ ? b.compare(a) : a.compare(b); }

  const ViewSources& sources_;
  const KeySpan span_;
  const char keyspace_;
  const bool reverse_;
  const MemRow* rows_[2] = {nullptr, nullptr};
  std::unique_ptr<CheckpointCursor> cursor_;
  bool disk_valid_ = false;
  BytesView disk_key_;
  // Of the present key.
  bool valid_ = false;
  BytesView key_;
  bool at_[2] = {false, false};
  bool disk_at_ = false;
  // What has been read ahead. The cursor stands on the last record.
  size_t read_ahead_ = 0, page_at_ = 0, page_size_ = 0;
  size_t page_inside_ = 0;  // so many lie in the span
  union {                   // not initialized, which would cost a short scan as much as a row
    StoredRecord page_[kPageRecords];
  };
  // For keys that are not stored whole. A page takes the room that is not kept.
  static constexpr int kNoRoom = -1;
  int page_room_ = kNoRoom, kept_room_ = kNoRoom;
  char key_rooms_[2][40 * kPageRecords];
};

std::unique_ptr<RowIterator> make_row_iterator(const ViewSources& sources,
                                               const RowIteratorOptions& options);
std::unique_ptr<PlainIterator> make_plain_iterator(const ViewSources& sources, Keyspace keyspace,
                                                   const KeySpan& span);

}  // namespace quorate::storage
