// The rows of one layer, forward only. It moves through a loaded batch of blocks without waiting,
// while the next batches are fetched.
#pragma once

#include <deque>
#include <vector>

#include "backup/format/object.h"
#include "backup/format/object_cursor.h"
#include "runtime/sync.h"

namespace quorate::backup {

class LayerCursor {
 public:
  // `folder` outlives it.
  LayerCursor(const Folder& folder, ObjectRef root)
      : folder_(folder), objects_(folder, std::move(root)) {}

  // If neither holds, call load().
  bool at_row() const { return !blocks_.empty(); }
  bool ended() const { return ended_; }

  BytesView key() const { return parser_.key(); }
  // Nothing: as before.
  const std::optional<BytesView>& value() const { return parser_.value(); }
  const std::string& object() const { return object_; }

  void next() {
    if (!parser_.next()) next_block();
  }
  void skip_to(BytesView target) {
    while (at_row() && key() < target) next();
  }
  // Loads the next batch that overlaps `span`, and skips to its start. The start never goes back,
  // and the end stays. Rows past the end may come too.
  runtime::Task<Status> load(KeySpan span, runtime::CancelToken cancel);

 private:
  struct Fetch {
    Fetch(runtime::Executor& executor, format::BlockBatch planned)
        : batch(std::move(planned)), blocks(executor), scope(executor) {}
    format::BlockBatch batch;
    bool started = false;
    runtime::OneShot<Result<std::vector<Bytes>>> blocks;
    runtime::TaskScope scope;
  };
  void next_block();
  void start_block();
  runtime::Task<Status> plan(KeySpan span, runtime::CancelToken cancel);
  runtime::Task<void> run(Fetch* fetch, runtime::CancelToken cancel);

  const Folder& folder_;
  ObjectCursor objects_;
  std::deque<Fetch> fetches_;
  bool ended_ = false;
  std::string object_;
  std::vector<Bytes> blocks_;  // the current one last
  format::BlockParser parser_;
};

}  // namespace quorate::backup
