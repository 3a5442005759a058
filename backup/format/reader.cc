#include "backup/format/reader.h"

#include <map>

#include "backup/format/image_cursor.h"
#include "backup/format/version_key.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kChunkRows = 4096, kChunkBytes = 256u << 10;
// A list, an index and two blocks.
constexpr size_t kLogCursorBytes = 384u << 10;

// Walks the blocks of the newest layer and of all logs, in the order of their first keys.
class Cutter {
 public:
  Cutter(const Folder& folder, const Image& image, const KeySpan& span, const CancelToken& cancel)
      : source_{&folder},
        image_(image),
        span_(span),
        versions_(format::versions_span(span, image.as_of)),
        cancel_(cancel) {}

  Task<Result<std::vector<Bytes>>> cut(uint64_t piece_bytes) {
    CO_ASSIGN_OR_RETURN(const ImageLogs all, co_await logs_of(source_, &image_, cancel_));
    cursors_.emplace_back(source_, image_.layers.front(), false);
    for (const Log* log : all.logs) cursors_.emplace_back(source_, log->root, false);
    for (size_t i = 0; i < cursors_.size(); ++i) CO_RETURN_IF_ERROR(co_await advance(i));
    std::vector<Bytes> cuts;
    for (uint64_t bytes = 0; !next_.empty();) {
      const auto block = next_.extract(next_.begin());
      const Bytes& last_cut = cuts.empty() ? span_.start : cuts.back();
      if (bytes > 0 && bytes >= piece_bytes && block.key() > last_cut) {
        cuts.push_back(block.key());
        bytes = 0;
      }
      bytes += block.mapped().row_bytes;
      CO_RETURN_IF_ERROR(co_await advance(block.mapped().cursor));
    }
    co_return std::move(cuts);
  }

 private:
  struct Next {
    size_t cursor;
    uint64_t row_bytes;
  };

  Task<Status> advance(size_t cursor) {
    const KeySpan* const span = cursor == 0 ? &span_ : &versions_;
    CO_ASSIGN_OR_RETURN(const bool more, co_await cursors_[cursor].seek(span, cancel_));
    if (!more) co_return Status();
    const format::BlockBatch batch = cursors_[cursor].take(0);
    const format::BlockEntry& block = batch.block(batch.begin);
    Bytes key = block.first_key;
    // A malformed key makes no cut. The reader names it.
    if (cursor > 0 && !format::key_of_version(block.first_key, key)) key.clear();
    next_.emplace(std::move(key), Next{cursor, block.row_bytes});
    co_return Status();
  }

  const format::Source source_;
  const Image& image_;
  const KeySpan span_, versions_;
  const CancelToken cancel_;
  std::deque<BlockCursor> cursors_;
  std::multimap<Bytes, Next> next_;
};

}  // namespace

void RowChunk::add(BytesView key, BytesView value) {
  rows_.push_back({static_cast<uint32_t>(buffer_.size()), static_cast<uint32_t>(key.size()),
                   static_cast<uint32_t>(value.size())});
  buffer_.append(key).append(value);
}

Reader::Reader(Folder folder, Image image, KeySpan span, CancelToken cancel)
    : folder_(std::move(folder)),
      image_(std::move(image)),
      rest_(std::move(span)),
      cancel_(std::move(cancel)) {}

Reader::~Reader() = default;

// A batch is there twice while it is decompressed.
size_t Reader::memory_bytes(const Image& image) {
  uint64_t log_bytes = 0;
  for (const Log& log : image.logs) log_bytes += log.root.totals.row_bytes;
  return 2 * kAheadBytesMax * image.layers.size() +
         std::min(2 * log_bytes, 2 * kLogsAheadBytes + count_logs(image) * kLogCursorBytes);
}

Task<Result<RowChunk>> Reader::next() {
  while (true) {
    if (!cursor_)
      cursor_ = std::make_unique<ImageCursor>(format::Source{&folder_}, image_, rest_, false);
    Result<RowChunk> chunk = co_await cursor_->read(kChunkRows, kChunkBytes, cancel_);
    if (chunk.ok()) {
      if (!chunk->empty()) rest_.start = key_successor(chunk->key(chunk->size() - 1));
      co_return std::move(chunk);
    }
    cursor_.reset();
    const Status failure = chunk.status();
    CO_ASSIGN_OR_RETURN(image_, co_await find_again(&folder_, &image_, failure, cancel_));
  }
}

Task<Result<std::vector<Bytes>>> cut_points(Folder folder, Image image, KeySpan span,
                                            uint64_t piece_bytes, CancelToken cancel) {
  CHECK(!image.layers.empty());
  while (true) {
    Cutter cutter(folder, image, span, cancel);
    Result<std::vector<Bytes>> cuts = co_await cutter.cut(piece_bytes);
    if (cuts.ok()) co_return std::move(cuts);
    const Status failure = cuts.status();
    CO_ASSIGN_OR_RETURN(image, co_await find_again(&folder, &image, failure, cancel));
  }
}

}  // namespace quorate::backup
