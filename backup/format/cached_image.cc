#include "backup/format/cached_image.h"

#include "backup/format/image_cursor.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

// A lookup in the cache never waits, and costs more with each log.
constexpr size_t kCursorsBetweenYields = 256;

}  // namespace

Task<Result<std::optional<Bytes>>> CachedImage::get(Bytes key, CancelToken cancel) {
  KeySpan span = KeySpan::point(key);
  CO_ASSIGN_OR_RETURN(const RowChunk rows, co_await scan(std::move(span), false, 1, 1, cancel));
  std::optional<Bytes> value;
  if (!rows.empty()) value = rows.value(0);
  co_return std::move(value);
}

Task<Result<RowChunk>> CachedImage::scan(KeySpan span, bool reverse, size_t max_rows,
                                         size_t max_bytes, CancelToken cancel) {
  cursors_ += image_->layers.size() + count_logs(*image_);
  if (cursors_ >= kCursorsBetweenYields) {
    cursors_ = 0;
    co_await runtime::yield(*folder_.env().executor);
  }
  while (true) {
    const std::shared_ptr<const Image> image = image_;
    ImageCursor cursor({&folder_, &cache_}, *image, span, reverse);
    Result<RowChunk> rows = co_await cursor.read(max_rows, max_bytes, cancel);
    if (rows.ok()) co_return std::move(rows);
    const Status failure = rows.status();
    CO_ASSIGN_OR_RETURN(Image found, co_await find_again(&folder_, image.get(), failure, cancel));
    image_ = std::make_shared<const Image>(std::move(found));
  }
}

}  // namespace quorate::backup
