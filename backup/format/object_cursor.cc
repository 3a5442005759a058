#include "backup/format/object_cursor.h"

#include <iterator>

#include "backup/format/object.h"

namespace quorate::backup {

std::optional<ObjectRef> ObjectCursor::next(const KeySpan& span) {
  while (!pending_.empty() && pending_.back().last_key < span.start) pending_.pop_back();
  if (pending_.empty() || (!span.end.empty() && pending_.back().first_key >= span.end))
    return std::nullopt;
  ObjectRef object = std::move(pending_.back());
  pending_.pop_back();
  return object;
}

runtime::Task<Status> ObjectCursor::enter(ObjectRef list, runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(format::ObjectIndex index,
                      co_await format::read_index(folder_, list, cancel));
  std::move(index.objects.rbegin(), index.objects.rend(), std::back_inserter(pending_));
  co_return Status();
}

}  // namespace quorate::backup
