// Row ids for tables without a primary key that the transactions of tenants insert into
// (docs/decisions/0129-tenants.md).
//
// Ordinary row ids are positive and rise with time, so all nodes insert into one range. The negative
// ids are divided into lanes, one for each node, and the allocator gives each node the lease of its
// lane. A transaction that uses the lane of its other rows' leaseholder then commits on one node.
// Any lane is correct at any time, because a commit checks that its new rows are absent.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/shared.h"
#include "base/timestamp.h"

namespace quorate::range {

class RowLanes {
 public:
  // `index` is the prefix of a table's rows.
  static Bytes start_of_lane(BytesView index, NodeId leaseholder);
  static Bytes end_of_lanes(BytesView index);

  // As the allocator has named them, sorted.
  void set_indexes(std::vector<Bytes> indexes);
  bool is_empty() const { return !has_indexes_.load(std::memory_order_relaxed); }
  bool has(BytesView index) const;
  // Never the same twice, nor one of the 31 nodes whose numbers follow `self`.
  int64_t next_id(NodeId leaseholder, NodeId self, Timestamp now);

 private:
  mutable Mutex mutex_;
  std::atomic<bool> has_indexes_{false};
  std::vector<Bytes> indexes_;
  uint64_t last_micros_ = 0;
};

}  // namespace quorate::range
