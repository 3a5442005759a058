#include "range/route/row_lanes.h"

#include <algorithm>

#include "base/lane_ids.h"
#include "base/ordered_encoding.h"

namespace quorate::range {
namespace {

constexpr uint64_t kLanes = 64;

uint64_t first_id_of_lane(NodeId leaseholder) {
  return uint64_t{1} << 63 | (leaseholder.value % kLanes) << kLaneShift;
}

// As values/types/key_encoding.h has it.
Bytes key_of_row_id(BytesView index, uint64_t id) {
  Bytes key(index);
  key += '\x01';
  put_ordered_i64(static_cast<int64_t>(id), key);
  return key;
}

}  // namespace

Bytes RowLanes::start_of_lane(BytesView index, NodeId leaseholder) {
  return key_of_row_id(index, first_id_of_lane(leaseholder));
}

Bytes RowLanes::end_of_lanes(BytesView index) { return key_of_row_id(index, 0); }

void RowLanes::set_indexes(std::vector<Bytes> indexes) {
  const MutexLock lock(&mutex_);
  indexes_ = std::move(indexes);
  has_indexes_ = !indexes_.empty();
}

bool RowLanes::has(BytesView index) const {
  const MutexLock lock(&mutex_);
  return std::binary_search(indexes_.begin(), indexes_.end(), index);
}

int64_t RowLanes::next_id(NodeId leaseholder, NodeId self, Timestamp now) {
  const MutexLock lock(&mutex_);
  last_micros_ = std::max(last_micros_ + 1, now.micros());
  return static_cast<int64_t>(first_id_of_lane(leaseholder) | last_micros_ << kDrawerBits |
                              self.value % (1 << kDrawerBits));
}

}  // namespace quorate::range
