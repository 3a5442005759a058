// Walks a layer's tree of lists in key order, or against it. Holds one list for each level.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "backup/format/object.h"
#include "base/span.h"

namespace quorate::backup {

class ObjectCursor {
 public:
  // `folder` outlives it.
  ObjectCursor(const Folder& folder, ObjectRef root)
      : ObjectCursor({&folder}, std::move(root), false) {}
  ObjectCursor(format::Source source, ObjectRef root, bool reverse)
      : source_(source), reverse_(reverse), root_(std::move(root)) {}

  // The next list or data object that overlaps `span`. Those before it are passed for good.
  std::optional<ObjectRef> next(const KeySpan& span);
  // Reads the list that next() gave. Its objects come next; without this call they are passed.
  runtime::Task<Status> enter(ObjectRef list, runtime::CancelToken cancel);

 private:
  struct List {
    format::IndexPtr index;
    std::span<const ObjectRef> rest;
  };

  const format::Source source_;
  const bool reverse_;
  std::optional<ObjectRef> root_;  // until it is given
  std::vector<List> lists_;
};

// Walks the blocks of a layer, and fetches none.
class BlockCursor {
 public:
  BlockCursor(format::Source source, ObjectRef root, bool reverse)
      : source_(source), reverse_(reverse), objects_(source, std::move(root), reverse) {}

  // Goes to the next block that may have a key in `span`, which only shrinks. False at the end.
  runtime::Task<Result<bool>> seek(const KeySpan* span, runtime::CancelToken cancel);
  // Passes that block, and more of its object while they come to at most `bytes`.
  format::BlockBatch take(size_t bytes);
  // The same with a cache. A block that is there comes alone. Otherwise it takes twice as much as
  // the cache has right behind it, so a scan reads ever further ahead and a lookup does not.
  format::BlockBatch take_for_cache(size_t bytes);

 private:
  // So many blocks ahead of the next one, or behind it. May be out of range.
  size_t number_at(ptrdiff_t distance) const {
    return reverse_ ? rest_.end - 1 - distance : rest_.begin + distance;
  }
  bool is_cached(size_t number) const;

  const format::Source source_;
  const bool reverse_;
  ObjectCursor objects_;
  format::BlockBatch rest_;
};

}  // namespace quorate::backup
