#include "runtime/stepped_sort.h"

#include <bit>
#include <cstring>

namespace quorate::runtime {

uint64_t rank_of_bytes(BytesView bytes, size_t offset) {
  uint64_t rank = 0;
  if (offset + sizeof rank <= bytes.size())
    std::memcpy(&rank, bytes.data() + offset, sizeof rank);
  else if (offset < bytes.size())
    std::memcpy(&rank, bytes.data() + offset, bytes.size() - offset);
  return __builtin_bswap64(rank);
}

bool RadixSort::step() {
  constexpr size_t kFewItems = 48, kStepItems = 16 * kSortStepItems;
  if (items_.size() <= kFewItems) {
    std::ranges::sort(items_, {}, [](const Ranked& r) { return std::pair(r.rank, r.item); });
    return false;
  }
  for (size_t done = 0; differing_ != 0;) {
    if (done >= kStepItems) return true;
    const int shift = std::countr_zero(differing_);
    const auto part = from_.subspan(at_, std::min(kStepItems, from_.size() - at_));
    if (counting_) {
      for (const Ranked& r : part) ++places_[r.rank >> shift & 0xff];
    } else {
      for (const Ranked& r : part) to_[places_[r.rank >> shift & 0xff]++] = r;
    }
    done += part.size();
    if ((at_ += part.size()) < from_.size()) continue;
    at_ = 0;
    if (std::exchange(counting_, !counting_)) {
      uint32_t place = 0;
      for (uint32_t& count : places_) place += std::exchange(count, place);
    } else {
      places_.fill(0);
      differing_ &= ~(uint64_t{0xff} << shift);
      std::swap(from_, to_);
    }
  }
  if (from_.data() != items_.data()) std::ranges::copy(from_, items_.begin());
  return false;
}

}  // namespace quorate::runtime
