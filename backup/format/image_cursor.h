// Merges the layers and logs of an image. Restores and queries both read by it.
//
//   logs           the newest version of a key wins, and a deletion hides it
//   newest layer   has all other keys
//   older layers   are asked only for a value that is as before
#pragma once

#include <deque>

#include "backup/format/log_cursor.h"
#include "backup/format/reader.h"

namespace quorate::backup {

// The logs that may have versions for an image, with those of its bundles.
struct ImageLogs {
  std::vector<const Log*> logs;  // in the image, or in `bundles`
  std::vector<format::IndexPtr> bundles;
};
runtime::Task<Result<ImageLogs>> logs_of(format::Source source, const Image* image,
                                         runtime::CancelToken cancel);
// At most so many.
size_t count_logs(const Image& image);

// After a read has failed: the same moment by the newest manifest, if that keeps it in other
// objects. Otherwise the error to report.
runtime::Task<Result<Image>> find_again(const Folder* folder, const Image* image, Status failure,
                                        runtime::CancelToken cancel);

class ImageCursor {
 public:
  // `image` outlives it.
  ImageCursor(format::Source source, const Image& image, KeySpan span, bool reverse)
      : source_(source), image_(image), span_(std::move(span)), reverse_(reverse) {}

  // Stops at either limit, or at the end. Of no use after an error or a destroyed task.
  runtime::Task<Result<RowChunk>> read(size_t max_rows, size_t max_bytes,
                                       runtime::CancelToken cancel);

 private:
  runtime::Task<Status> open(runtime::CancelToken cancel);
  runtime::Task<Status> load_drained(runtime::CancelToken cancel);
  // They deal with one key, or set one of the last three members.
  Status step(RowChunk& chunk);
  void take_from_logs(RowChunk& chunk);
  Status take_from_layers(RowChunk& chunk);
  Status advance_logs();
  bool before(BytesView a, BytesView b) const { return reverse_ ? a > b : a < b; }
  auto heap_order() const {
    return [this](const LogCursor* a, const LogCursor* b) {
      const int order = a->key().compare(b->key());
      return order == 0 ? a->time() < b->time() : (order < 0) == reverse_;
    };
  }

  const format::Source source_;
  const Image& image_;
  const KeySpan span_;
  const bool reverse_;
  std::vector<std::unique_ptr<LayerCursor>> layers_;
  std::deque<LogCursor> logs_;
  std::vector<LogCursor*> heap_, spent_;  // those at a key, and those that must go to their next
  std::vector<LayerCursor*> drained_;
  std::optional<std::pair<Bytes, HeldValue>> large_;  // the next row
  bool ended_ = false;
};

}  // namespace quorate::backup
