#include "backup/format/layer_cursor.h"

#include <algorithm>

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

// With the one that is being read.
constexpr size_t kBatchesAhead = 4;

}  // namespace

void LayerCursor::next_block() {
  blocks_.pop_back();
  if (at_row()) start_block();
}

void LayerCursor::start_block() {
  parser_ = format::BlockParser(blocks_.back());
  CHECK(parser_.next());
}

Task<Status> LayerCursor::load(KeySpan span, CancelToken cancel) {
  while (!fetches_.empty() && fetches_.front().batch.limit <= span.start) fetches_.pop_front();
  CO_RETURN_IF_ERROR(co_await plan(span, cancel));
  ended_ = fetches_.empty();
  if (ended_) co_return Status();
  for (size_t i = 0; i < std::min(fetches_.size(), kBatchesAhead); ++i) {
    Fetch& fetch = fetches_[i];
    const bool large =
        std::max(fetch.batch.stored_bytes, fetch.batch.content_bytes) > format::kBatchBytes;
    if (fetch.started || (large && i > 0)) continue;
    fetch.started = true;
    fetch.scope.spawn(run(&fetch, cancel));
  }
  Fetch& first = fetches_.front();
  CO_RETURN_IF_ERROR(co_await first.blocks.wait(cancel));
  CO_ASSIGN_OR_RETURN(blocks_, first.blocks.take());
  object_ = first.batch.object;
  fetches_.pop_front();
  std::ranges::reverse(blocks_);
  start_block();
  skip_to(span.start);
  co_return Status();
}

Task<Status> LayerCursor::plan(KeySpan span, CancelToken cancel) {
  while (fetches_.size() < kBatchesAhead) {
    const std::optional<ObjectRef> object = objects_.next(span);
    if (!object) break;
    if (object->height > 0) {
      CO_RETURN_IF_ERROR(co_await objects_.enter(*object, cancel));
      continue;
    }
    CO_ASSIGN_OR_RETURN(auto batches,
                        co_await format::plan_batches(folder_, *object, span, cancel));
    for (format::BlockBatch& batch : batches)
      fetches_.emplace_back(*folder_.env().executor, std::move(batch));
  }
  co_return Status();
}

Task<void> LayerCursor::run(Fetch* fetch, CancelToken cancel) {
  Result<std::vector<Bytes>> blocks = co_await format::read_batch(folder_, fetch->batch, cancel);
  fetch->blocks.set(std::move(blocks));
}

}  // namespace quorate::backup
