#include "range/store/kept_rows.h"

#include <algorithm>

#include "base/mark.h"
#include "range/store/store.h"

namespace quorate::range {

// A store with the left range at an earlier generation has not confirmed the freeze, and never will.
bool KeptRows::is_awaited(const Kept& kept) const {
  const Replica* left = store_.find(kept.freeze.left);
  return left != nullptr && left->applied() &&
         left->descriptor().generation == kept.freeze.left_generation;
}

std::vector<RangeDescriptor> KeptRows::decided() const {
  std::vector<RangeDescriptor> out;
  for (const auto& [range, kept] : kept_)
    if (!is_awaited(kept)) out.push_back(kept.right);
  return out;
}

std::vector<RangeDescriptor> KeptRows::awaited() const {
  std::vector<RangeDescriptor> out;
  for (const auto& [range, kept] : kept_)
    if (is_awaited(kept)) out.push_back(kept.right);
  return out;
}

bool KeptRows::has_later(const RangeDescriptor& removed) const {
  return std::ranges::any_of(kept_, [&](const auto& entry) {
    const RangeDescriptor& right = entry.second.right;
    return right.generation > removed.generation && right.span.overlaps(removed.span);
  });
}

Status KeptRows::check_free(RangeId range, const KeySpan& span) const {
  for (const auto& [other, kept] : kept_) {
    if (!kept.right.span.overlaps(span) || (range == kept.freeze.left && is_awaited(kept)))
      continue;
    MARK("range: rows of an absorbed range are in a snapshot's way");
    return unavailable("this node still keeps the rows of range " + other.to_string());
  }
  return Status();
}

KeySpan KeptRows::replaced_by(KeySpan span) const {
  for (const auto& [range, kept] : kept_) {
    if (!kept.right.span.overlaps(span)) continue;
    MARK("range: a snapshot brings a merge");
    if (!span.end.empty() && kept.right.span.contains(span.end)) span.end = kept.right.span.end;
  }
  return span;
}

}  // namespace quorate::range
