// Rows on disk for as long as a statement runs: what outgrows its share of memory.
//
//   TemporaryFiles    one a reactor: opens them and keeps the store's reserve free
//   TemporaryRows     rows one behind the other, in blocks of whole rows; several may stand in one
//                     file, which goes with the last of them
//   TemporaryReader   gives them back, any number of times
//
// A value knows its representation (values/types/datum.h) and is encoded by it as in a stored row
// (values/types/value_encoding.h), behind a varint: 0 for null, else its length and representation.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "base/metrics.h"
#include "runtime/temporary_file.h"
#include "sql/statistics/usage.h"
#include "values/types/datum.h"

namespace quorate::sql {

// What a session has on disk, of what temp_file_limit allows it.
struct TemporaryUse {
  uint64_t bytes = 0, limit = UINT64_MAX;
  SessionUsage* usage = nullptr;  // null: nothing is counted
};

class TemporaryFiles {
 public:
  // `kept_free`: bytes that the disk must have left for others.
  TemporaryFiles(runtime::TemporarySpace& space, Metrics& metrics, uint64_t kept_free);

  class File;
  // `use` outlives the file.
  runtime::Task<Result<std::shared_ptr<File>>> open(TemporaryUse* use);

 private:
  runtime::TemporarySpace& space_;
  const uint64_t kept_free_;
  uint64_t being_written_ = 0;
  uint64_t bytes_ = 0, files_ = 0;  // now
  Counter &written_, &shown_bytes_, &shown_files_;
};

class TemporaryFiles::File {
 public:
  File(TemporaryFiles& owner, TemporaryUse& use, std::unique_ptr<runtime::TemporaryFile> file);
  ~File();
  File(const File&) = delete;
  // 53100 when the disk is full, 53400 past temp_file_limit. Others may append meanwhile.
  runtime::Task<Result<uint64_t>> append(BytesView bytes);
  runtime::Task<Result<Bytes>> read(uint64_t offset, size_t length);

 private:
  TemporaryFiles& owner_;
  TemporaryUse& use_;
  const std::unique_ptr<runtime::TemporaryFile> file_;
  uint64_t end_ = 0;
};

class TemporaryRows {
 public:
  using FilePtr = std::shared_ptr<TemporaryFiles::File>;
  // What is gathered before it is written, where `share` bytes of memory may be used in all.
  static size_t block_bytes_of(size_t share);

  TemporaryRows(FilePtr file, size_t block_bytes)
      : file_(std::move(file)), block_bytes_(block_bytes) {}
  // `if (rows.full()) co_await rows.write()` after each.
  void add(std::span<const Datum> row);
  bool full() const { return buffer_.size() >= block_bytes_; }
  // Writes what was added; to be awaited after the last row too, before anybody reads.
  runtime::Task<Status> write();
  uint64_t rows() const { return rows_; }
  uint64_t bytes() const { return bytes_; }  // written
  size_t largest_block() const { return largest_block_; }

 private:
  friend class TemporaryReader;
  struct Block {
    uint64_t offset = 0;
    size_t bytes = 0;
    uint64_t end = 0;  // how many rows there are up to its end
  };
  FilePtr file_;
  size_t block_bytes_, largest_block_ = 0;
  std::vector<Block> blocks_;
  Bytes buffer_;
  uint64_t rows_ = 0, bytes_ = 0;
};

//   for (;;) {
//     if (reader.step()) { use(reader.row()); continue; }
//     CO_RETURN_IF_ERROR(co_await reader.load());
//     if (reader.at_end()) break;
//   }
class TemporaryReader {
 public:
  // `rows` outlives it.
  TemporaryReader(const TemporaryRows& rows, uint32_t width) : rows_(&rows), row_(width) {}
  // To the next row; false: load() comes first.
  bool step();
  runtime::Task<Status> load();
  bool at_end() const { return at_end_; }
  // To the row at a position, of those that were written.
  runtime::Task<Status> seek(uint64_t position);
  // Its long values are views of block().
  std::span<const Datum> row() const { return row_; }
  const std::shared_ptr<const Bytes>& block() const { return block_; }

 private:
  const TemporaryRows* rows_;
  std::vector<Datum> row_;
  std::shared_ptr<const Bytes> block_;
  BytesView rest_;        // of the block
  size_t next_ = 0;       // the block after it
  uint64_t stepped_ = 0;  // rows up to the present one
  bool at_end_ = false, damaged_ = false;
};

}  // namespace quorate::sql
