#include "backup/format/object_cursor.h"

#include <algorithm>

namespace quorate::backup {

using runtime::CancelToken;
using runtime::Task;

std::optional<ObjectRef> ObjectCursor::next(const KeySpan& span) {
  const auto below = [&](const ObjectRef& object) { return object.last_key < span.start; };
  const auto not_above = [&](const ObjectRef& object) {
    return span.end.empty() || object.first_key < span.end;
  };
  if (root_ && !below(*root_) && not_above(*root_)) return std::exchange(root_, std::nullopt);
  for (; !lists_.empty(); lists_.pop_back()) {
    std::span<const ObjectRef>& rest = lists_.back().rest;
    rest = {std::ranges::partition_point(rest, below), rest.end()};
    rest = {rest.begin(), std::ranges::partition_point(rest, not_above)};
    if (rest.empty()) continue;
    const ObjectRef& object = reverse_ ? rest.back() : rest.front();
    rest = rest.subspan(reverse_ ? 0 : 1, rest.size() - 1);
    return object;
  }
  return std::nullopt;
}

Task<Status> ObjectCursor::enter(ObjectRef list, CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const auto index, co_await format::read_index(source_, &list, cancel));
  lists_.push_back({index, index->objects});
  co_return Status();
}

Task<Result<bool>> BlockCursor::seek(const KeySpan* span, CancelToken cancel) {
  if (span->empty()) co_return false;
  while (!rest_.narrow(*span)) {
    std::optional<ObjectRef> ref = objects_.next(*span);
    if (!ref) co_return false;
    if (ref->height > 0) {
      CO_RETURN_IF_ERROR(co_await objects_.enter(std::move(*ref), cancel));
      continue;
    }
    const auto object = std::make_shared<format::DataObject>();
    object->ref = std::move(*ref);
    CO_ASSIGN_OR_RETURN(object->index, co_await format::read_index(source_, &object->ref, cancel));
    rest_ = {object, 0, object->index->blocks.size()};
  }
  co_return true;
}

bool BlockCursor::is_cached(size_t number) const {
  return source_.cache != nullptr && source_.cache->block(rest_.object->ref, number) != nullptr;
}

format::BlockBatch BlockCursor::take(size_t bytes) {
  size_t count = 0;
  for (size_t taken = 0; count < rest_.end - rest_.begin; ++count) {
    const format::BlockEntry& block = rest_.block(number_at(count));
    taken += std::max(block.stored_size, block.content_size);
    if (count > 0 && (taken > bytes || is_cached(number_at(count)))) break;
  }
  format::BlockBatch batch = rest_;
  if (reverse_)
    batch.begin = rest_.end -= count;
  else
    batch.end = rest_.begin += count;
  return batch;
}

format::BlockBatch BlockCursor::take_for_cache(size_t bytes) {
  if (rest_.end - rest_.begin == 1 || is_cached(number_at(0))) return take(0);
  const size_t blocks = rest_.object->index->blocks.size();
  size_t earned = 0;
  for (ptrdiff_t i = -1; earned < bytes && number_at(i) < blocks && is_cached(number_at(i)); --i)
    earned += 2 * rest_.block(number_at(i)).content_size;
  return take(std::min(earned, bytes));
}

}  // namespace quorate::backup
