// Finds the rows that have certain terms in a GIN index, in the order of the primary key.
//
// The entries of one term are a list in that order. A group is the union of some lists, and the
// result is the intersection of the groups: each skips ahead to where the others stand. A part of
// a list is only skipped where another group was read and had nothing, so a phantom always
// conflicts with a read.
#pragma once

#include "sql/exec/execution.h"

namespace quorate::sql {

class GinSearch {
 public:
  GinSearch(const PlanNode& node, ExecContext& context)
      : node_(node), context_(context), held_(context.memory) {}

  // False: the index can't narrow the search, as for `@> '{}'`.
  Result<bool> open(const Frame& frame);
  // The next primary keys. Fewer than `count`: there are no more.
  runtime::Task<Status> next(size_t count, std::vector<Bytes>* keys);

 private:
  struct List {
    Bytes prefix;
    KeySpan rest;
    range::RowSet chunk;
    size_t at = 0, bytes = 0;
    BytesView row() const { return chunk.key(at).substr(prefix.size()); }
  };
  struct Group {
    std::vector<size_t> heap;    // lists that stand at an entry, the earliest on top
    std::vector<size_t> behind;  // lists that have yet to reach the position
  };

  void add_group(std::span<const uint64_t> terms);
  bool before(BytesView a, BytesView b) const { return node_.reverse ? b < a : a < b; }
  bool passed(BytesView row) const;
  // Moves the group to the position. Stops at a list that needs its next chunk, and returns it.
  List* advance(Group* group);
  runtime::Task<Status> read(List* list);

  const PlanNode& node_;
  ExecContext& context_;
  HeldMemory held_;
  std::vector<List> lists_;
  std::vector<Group> groups_;
  Bytes position_;      // the primary key's columns; empty: the beginning
  bool given_ = false;  // the row at the position was returned
  size_t reads_ = 0;
};

}  // namespace quorate::sql
