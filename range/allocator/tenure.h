// What the files of range::Allocator share.
#pragma once

#include "range/allocator/allocator.h"

namespace quorate::range {

struct Allocator::Tenure {
  Term term;
  RangeTable ranges;
  NodeTable nodes;
  PolicyMapPtr policies;  // as last seen
  PlacementIntent intent;
  std::optional<runtime::Instant> intent_read;
  runtime::Instant planned, averaged;
  bool urgent = true;
  // Since when no range has named a node that leaves.
  std::map<NodeId, runtime::Instant> unnamed;
  std::set<NodeId> emptied;
  bool removing = false;

  // A late read must not undo what a request has written.
  void learn(PlacementIntent read, runtime::Instant now) {
    if (read.written >= intent.written) intent = std::move(read);
    intent_read = now;
    std::erase_if(emptied, [this](NodeId node) { return !intent.leaves(node); });
    std::erase_if(unnamed, [this](const auto& entry) { return !intent.leaves(entry.first); });
  }
};

}  // namespace quorate::range
