// Walks a layer's tree of lists in key order. Holds one list for each level.
#pragma once

#include <optional>
#include <vector>

#include "backup/format/folder.h"
#include "base/span.h"

namespace quorate::backup {

class ObjectCursor {
 public:
  // `folder` outlives it.
  ObjectCursor(const Folder& folder, ObjectRef root) : folder_(folder), pending_{std::move(root)} {}

  // The next list or data object that overlaps `span`. Those before it are passed for good.
  std::optional<ObjectRef> next(const KeySpan& span);
  // Reads the list that next() gave. Its objects come next; without this call they are passed.
  runtime::Task<Status> enter(ObjectRef list, runtime::CancelToken cancel);

 private:
  const Folder& folder_;
  std::vector<ObjectRef> pending_;  // the next one last
};

}  // namespace quorate::backup
