#include "runtime/disk.h"

#include <cstdlib>
#include <utility>

#include "base/memory.h"

namespace quorate::runtime {

AlignedBuffer::AlignedBuffer(size_t capacity)
    : capacity_((capacity + kAlignment - 1) / kAlignment * kAlignment) {
  if (capacity_ == 0) return;
  // allocate_uncharged() makes room from the reserve, or throws.
  for (size_t room = capacity_ + kAlignment;; room += capacity_) {
    data_ = static_cast<char*>(std::aligned_alloc(kAlignment, capacity_));
    if (data_ != nullptr) return;
    void* const volatile block = allocate_uncharged(room);
    std::free(block);
  }
}

AlignedBuffer::~AlignedBuffer() { std::free(data_); }

AlignedBuffer::AlignedBuffer(AlignedBuffer&& o) noexcept
    : data_(std::exchange(o.data_, nullptr)), capacity_(std::exchange(o.capacity_, 0)) {}

AlignedBuffer& AlignedBuffer::operator=(AlignedBuffer&& o) noexcept {
  if (this != &o) {
    std::free(data_);
    data_ = std::exchange(o.data_, nullptr);
    capacity_ = std::exchange(o.capacity_, 0);
  }
  return *this;
}

}  // namespace quorate::runtime
