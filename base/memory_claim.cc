#include "base/memory_claim.h"

#include <mutex>

#include "base/memory.h"

namespace quorate {
namespace {

// Claims are held as blocks of which only the first page is touched.
class ClaimedBlocks {
 public:
  bool add(size_t bytes) {
    const std::lock_guard lock(mutex_);
    claimed_ += bytes;
    if (settle()) return true;
    claimed_ -= bytes;
    settle();
    return false;
  }

  void remove(size_t bytes) {
    const std::lock_guard lock(mutex_);
    claimed_ -= bytes;
    released_ = std::max(released_, bytes);
    trim();
  }

  void age() {
    const std::lock_guard lock(mutex_);
    released_before_ = std::exchange(released_, 0);
    trim();
  }

  bool draw(size_t bytes) {
    const std::lock_guard lock(mutex_);
    if (held_ == 0) return false;
    for (size_t freed = 0; held_ > 0 && freed <= bytes; freed += kBlockBytes) free_block();
    whole_ = false;
    return true;
  }

  bool refill() {
    if (whole_.load(std::memory_order_relaxed)) return true;
    const std::lock_guard lock(mutex_);
    return settle();
  }

 private:
  static constexpr size_t kBlockBytes = 4u << 20;
  struct Block {
    Block* next;
  };

  // What is less than a block comes from the reserve.
  size_t wanted() const { return std::max({claimed_, released_, released_before_}) / kBlockBytes; }

  // Only work that is under way must have its blocks.
  bool settle() {
    trim();
    while (held_ < wanted()) {
      void* const block = memory_internal::try_to_allocate(kBlockBytes);
      if (block == nullptr) break;
      first_ = new (block) Block{first_};
      ++held_;
    }
    whole_ = held_ == wanted();
    return held_ >= claimed_ / kBlockBytes;
  }

  void trim() {
    while (held_ > wanted()) free_block();
  }

  void free_block() {
    std::free(std::exchange(first_, first_->next));
    --held_;
  }

  std::mutex mutex_;
  size_t claimed_ = 0;
  size_t released_ = 0, released_before_ = 0;  // the largest claim since age(), and before it
  Block* first_ = nullptr;
  size_t held_ = 0;
  std::atomic<bool> whole_{true};
};

constinit ClaimedBlocks claimed_blocks;

}  // namespace

Status MemoryClaim::raise_to(size_t bytes) {
  if (bytes <= bytes_) return {};
  if (!memory_is_to_spare() || !claimed_blocks.add(bytes - bytes_)) return out_of_memory();
  bytes_ = bytes;
  return {};
}

void MemoryClaim::give_back() { claimed_blocks.remove(std::exchange(bytes_, 0)); }
void MemoryClaim::age_released() { claimed_blocks.age(); }

bool memory_internal::draw_on_claims(size_t bytes) { return claimed_blocks.draw(bytes); }
bool memory_internal::refill_claims() { return claimed_blocks.refill(); }

}  // namespace quorate
