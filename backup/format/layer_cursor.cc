#include "backup/format/layer_cursor.h"

#include <algorithm>

#include "backup/format/names.h"
#include "runtime/contain.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

// With the one that is being read.
constexpr size_t kBatchesAhead = 4;
constexpr int kStepsBeforeSearch = 8;

}  // namespace

Task<Status> fetch_large(format::Source source, HeldValue* value, CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const auto blocks, co_await format::read_batch(source, value->large, cancel));
  *value = {blocks.front()->first().value(), blocks.front()};
  co_return Status();
}

Status LayerCursor::damaged(std::string what) const {
  return format::in_object(source_.folder->path_of(batch_.object->ref.name),
                           corruption(std::move(what)));
}

void LayerCursor::next() {
  if (!reverse_) {
    if (parser_.next()) return end_if_outside();
    blocks_.pop_back();
  } else if (!rows_below_.empty()) {
    parser_ = std::move(rows_below_.back());
    rows_below_.pop_back();
    return end_if_outside();
  } else if (key() == blocks_.back()->first().key()) {
    blocks_.pop_back();
  } else {
    span_.end = key();
  }
  enter_span();
}

void LayerCursor::skip_to(BytesView target) {
  for (int i = 0; i < kStepsBeforeSearch && at_row(); ++i, next()) {
    if (reverse_ ? key() <= target : key() >= target) return;
  }
  if (!reverse_ && target > span_.start) span_.start = target;
  if (reverse_ && (span_.end.empty() || target < span_.end)) span_.end = key_successor(target);
  enter_span();
}

// Goes to the first row of the span in the blocks that are left.
void LayerCursor::enter_span() {
  const auto passed = [this](const format::LoadedBlock& block) {
    return reverse_ ? !span_.end.empty() && block.first().key() >= span_.end
                    : block.last_key() < span_.start;
  };
  while (at_row() && passed(*blocks_.back())) blocks_.pop_back();
  if (!at_row()) return;
  if (reverse_) {
    rows_below_ = blocks_.back()->rows_below(span_.end);
    return next();
  }
  parser_ = blocks_.back()->seek(span_.start);
  end_if_outside();
}

void LayerCursor::end_if_outside() {
  if (reverse_ ? key() >= span_.start : span_.end.empty() || key() < span_.end) return;
  blocks_.clear();
  ended_ = true;
}

size_t LayerCursor::batch_bytes() const {
  return source_.cache ? ahead_bytes_ : std::max(ahead_bytes_ / kBatchesAhead, kAheadBytesMin);
}

bool LayerCursor::is_large(const format::BlockBatch& batch) const {
  // With a cache, nothing is gained by fetching a single block early.
  const size_t early = source_.cache ? 0 : batch_bytes();
  return batch.end == batch.begin + 1 &&
         batch.block(batch.begin).content_size > std::max(early, format::kSharedBlockBytesMax);
}

Task<Status> LayerCursor::load(CancelToken cancel) {
  Task<Result<Blocks>> loading = source_.cache ? next_from_cache(cancel) : next_fetched(cancel);
  CO_ASSIGN_OR_RETURN(blocks_, co_await loading);
  ended_ = blocks_.empty();
  large_ = !ended_ && is_large(batch_);
  if (!reverse_) std::ranges::reverse(blocks_);
  enter_span();
  co_return Status();
}

Task<Result<LayerCursor::Blocks>> LayerCursor::next_from_cache(CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const bool more, co_await plan_.seek(&span_, cancel));
  if (!more) co_return Blocks();
  batch_ = plan_.take_for_cache(batch_bytes());
  co_return co_await read(batch_, cancel);
}

Task<Result<LayerCursor::Blocks>> LayerCursor::next_fetched(CancelToken cancel) {
  fetches_.remove_if(
      [this](const Fetch& fetch) { return !format::BlockBatch(fetch.batch).narrow(span_); });
  while (fetches_.size() < ahead_bytes_ / batch_bytes()) {
    CO_ASSIGN_OR_RETURN(const bool more, co_await plan_.seek(&span_, cancel));
    if (!more) break;
    Fetch& fetch =
        fetches_.emplace_back(*source_.folder->env().executor, plan_.take(batch_bytes()));
    fetch.scope.spawn(run(&fetch, cancel));
  }
  if (fetches_.empty()) co_return Blocks();
  Fetch& first = fetches_.front();
  CO_RETURN_IF_ERROR(co_await first.blocks.wait(cancel));
  Result<Blocks> blocks = first.blocks.take();
  batch_ = first.batch;
  fetches_.pop_front();
  co_return std::move(blocks);
}

// For a large row, a block with its key stands in.
Task<Result<LayerCursor::Blocks>> LayerCursor::read(format::BlockBatch batch, CancelToken cancel) {
  if (!is_large(batch)) co_return co_await format::read_batch(source_, std::move(batch), cancel);
  format::Block row;
  row.add(batch.block(batch.begin).first_key, BytesView());
  CO_ASSIGN_OR_RETURN(
      const format::BlockPtr block,
      format::LoadedBlock::load(row.content, row.first_key, batch.limit_of(batch.begin)));
  co_return Blocks(1, block);
}

Task<void> LayerCursor::run(Fetch* fetch, CancelToken cancel) {
  auto reading =
      runtime::contained(&source_.folder->env(), "reading a backup", read(fetch->batch, cancel));
  Result<Blocks> blocks = co_await reading;
  fetch->blocks.set(std::move(blocks));
}

}  // namespace quorate::backup
