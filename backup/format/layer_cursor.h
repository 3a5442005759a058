// The rows of one layer or log in a span, in one direction. It moves through a loaded batch of
// blocks without waiting, while the next batches are fetched.
#pragma once

#include <list>
#include <vector>

#include "backup/format/object_cursor.h"
#include "runtime/sync.h"

namespace quorate::backup {

// How much a cursor holds and fetches ahead.
inline constexpr size_t kAheadBytesMin = 64u << 10, kAheadBytesMax = 4 * format::kBatchBytes;

// A row's value, which stays when its cursor moves on.
struct HeldValue {
  std::optional<BytesView> bytes;
  format::BlockPtr block;
  format::BlockBatch large;  // with an object: `bytes` is empty until fetch_large()
};
runtime::Task<Status> fetch_large(format::Source source, HeldValue* value,
                                  runtime::CancelToken cancel);

class LayerCursor {
 public:
  LayerCursor(format::Source source, ObjectRef root, KeySpan span, bool reverse, size_t ahead_bytes)
      : source_(source),
        reverse_(reverse),
        ahead_bytes_(ahead_bytes),
        span_(std::move(span)),
        plan_(source, std::move(root), reverse) {}

  // If neither holds, call load().
  bool at_row() const { return !blocks_.empty(); }
  bool ended() const { return ended_; }

  BytesView key() const { return parser_.key(); }
  // Nothing: as before, or in a log deleted. A large one is not fetched, and empty here.
  const std::optional<BytesView>& value() const { return parser_.value(); }
  bool large() const { return large_; }
  HeldValue hold() const {
    return {value(), blocks_.back(), large_ ? batch_ : format::BlockBatch()};
  }
  // XX001 with the name of the row's object.
  Status damaged(std::string what) const;

  void next();
  // Passes the rows before `target`, also those that are not loaded yet.
  void skip_to(BytesView target);
  // Loads the next batch, which may have no row of the span.
  runtime::Task<Status> load(runtime::CancelToken cancel);

 private:
  using Blocks = std::vector<format::BlockPtr>;
  struct Fetch {
    Fetch(runtime::Executor& executor, format::BlockBatch planned)
        : batch(std::move(planned)), blocks(executor), scope(executor) {}
    format::BlockBatch batch;
    runtime::OneShot<Result<Blocks>> blocks;
    runtime::TaskScope scope;
  };
  void enter_span();
  void end_if_outside();
  size_t batch_bytes() const;
  bool is_large(const format::BlockBatch& batch) const;
  // Both set `batch_`, and give no block at the end.
  runtime::Task<Result<Blocks>> next_from_cache(runtime::CancelToken cancel);
  runtime::Task<Result<Blocks>> next_fetched(runtime::CancelToken cancel);
  runtime::Task<Result<Blocks>> read(format::BlockBatch batch, runtime::CancelToken cancel);
  runtime::Task<void> run(Fetch* fetch, runtime::CancelToken cancel);

  const format::Source source_;
  const bool reverse_;
  const size_t ahead_bytes_;
  KeySpan span_;  // shrinks
  BlockCursor plan_;
  bool ended_ = false, large_ = false;
  format::BlockBatch batch_;
  Blocks blocks_;  // the current one last
  format::BlockParser parser_;
  std::vector<format::BlockParser> rows_below_;  // in reverse: the next ones
  std::list<Fetch> fetches_;
};

}  // namespace quorate::backup
