// Turns changes of rows into changes of LMDB's records. Small rows that come in order share blocks
// (row_block.h), a change inside a block writes it anew, and long runs of new rows fill their pages.
#pragma once

#include "base/planted.h"
#include "storage/lmdb/checkpoint_store.h"

namespace quorate::storage {

// The records of a write transaction as LMDB has them. A view lives until the next change.
class RecordWriter {
 public:
  virtual ~RecordWriter() = default;
  // The first record at or after the key.
  virtual Result<std::optional<StoredRecord>> first_record(BytesView key) = 0;
  virtual Status put_record(BytesView key, BytesView value) = 0;
  virtual Status remove_record(BytesView key) = 0;
  // Reports a damaged block, and gives the error.
  virtual Status damaged_block() = 0;
};

class ChangeWriter {
 public:
  ChangeWriter(RecordWriter& records, size_t page_bytes, PlantedBugs planted)
      : records_(records), page_bytes_(page_bytes), planted_(planted) {}

  // Without it only the blocks that are stored already are written again.
  void allow_blocks() { makes_blocks_ = true; }
  // As CheckpointWriter::apply().
  Status apply(std::span<const StoredChange> changes);

 private:
  // These take one or more changes from the front of the list, and give their number.
  Result<size_t> apply_first(std::span<const StoredChange> changes);
  Result<size_t> change_block(StoredRecord stored, std::span<const StoredChange> changes);
  // No row is stored from the first change's key up to `end`, which is empty for no bound.
  Result<size_t> fill_gap(BytesView end, std::span<const StoredChange> changes);

  Status change_record(const StoredChange& change);
  // Makes joined_ from rows_.
  void join_rows(size_t block_bytes);
  Status put_page_fillers(std::span<const StoredRecord> records);

  RecordWriter& records_;
  const size_t page_bytes_;
  const PlantedBugs planted_;
  bool makes_blocks_ = false;
  // Kept only for their memory.
  std::vector<StoredRecord> rows_, joined_;
  Bytes old_block_, old_keys_, blocks_;
};

}  // namespace quorate::storage
