// Asks the kernel and the processor for parts of LMDB's map that a read is about to need.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace quorate::storage {

// The map has no read-ahead, so a large value would come from the disk page by page.
inline BytesView read_ahead(BytesView value) {
  constexpr uintptr_t kPieceBytes = 128u << 10;  // the kernel may take no more at once
  if (value.size() < kPieceBytes) return value;
  const auto page = static_cast<uintptr_t>(::sysconf(_SC_PAGESIZE));
  const uintptr_t in_page = reinterpret_cast<uintptr_t>(value.data()) % page;
  char* const first = const_cast<char*>(value.data()) - in_page;
  const uintptr_t bytes = in_page + value.size();
  for (uintptr_t at = 0; at < bytes; at += kPieceBytes)
    ::madvise(first + at, std::min(kPieceBytes, bytes - at), MADV_WILLNEED);
  return value;
}

// The same for a walk through pages that follow each other in the file.
class WalkAhead {
 public:
  void at(const char* place, size_t bytes) {
    if (streak_ > 0) prefetch_next_page(place, bytes);
    const uintptr_t block = reinterpret_cast<uintptr_t>(place) / kBlockBytes;
    if (block == block_) return;
    streak_ = block == block_ + 1 ? streak_ + 1 : 0;
    block_ = block;
    if (streak_ % 2 != 0 || streak_ == 0) return;
    // Every second block asks for two; the first time also for the two that come at once.
    char* const here = const_cast<char*>(place) - reinterpret_cast<uintptr_t>(place) % kBlockBytes;
    if (streak_ == 2) ::madvise(here, 2 * kBlockBytes, MADV_WILLNEED);
    ::madvise(here + 2 * kBlockBytes, 2 * kBlockBytes, MADV_WILLNEED);
  }

 private:
  // The processor does not look beyond a page by itself. Each row asks for its own place in the next.
  [[gnu::always_inline]] static void prefetch_next_page(const char* place, size_t bytes) {
    constexpr size_t kPageBytes = 4096, kLineBytes = 64, kRowBytesMax = 512;
    const char* const next = place + kPageBytes;
    __builtin_prefetch(next - reinterpret_cast<uintptr_t>(next) % kPageBytes);
    for (size_t at = 0; at < std::min(bytes, kRowBytesMax); at += kLineBytes)
      __builtin_prefetch(next + at);
  }

  static constexpr uintptr_t kBlockBytes = 64u << 10;
  uintptr_t block_ = 0;
  uint64_t streak_ = 0;
};

// A search in a leaf waits for memory half a dozen times, one after the other. Where the seeks of a
// cursor go from page to page in the file, the processor is asked for the next pages as a whole.
class SeekAhead {
 public:
  void at(const char* key) {
    constexpr uintptr_t kPageBytes = 4096, kLineBytes = 64, kNearPages = 4, kPagesAhead = 2;
    const uintptr_t place = reinterpret_cast<uintptr_t>(key), page = place / kPageBytes;
    const bool is_near = page - std::exchange(page_, page) <= kNearPages;
    asked_ = is_near ? std::max(asked_, page) : page;
    for (; is_near && asked_ < page + kPagesAhead; ++asked_) {
      const char* const next = key + ((asked_ + 1) * kPageBytes - place);
      for (uintptr_t at = 0; at < kPageBytes; at += kLineBytes) __builtin_prefetch(next + at, 0, 2);
    }
  }

 private:
  uintptr_t page_ = 0;   // of the last seek
  uintptr_t asked_ = 0;  // the last page that need not be asked for
};

}  // namespace quorate::storage
