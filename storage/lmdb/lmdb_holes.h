// Gives free pages of LMDB's file back to the file system, as holes (safety: punch-unreachable).
// The file keeps its length, and LMDB fills a hole again like any free page.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"

namespace quorate::storage {

// The bytes below `file_bytes` that take no room on the device.
uint64_t hole_bytes(int fd, uint64_t file_bytes);

class HolePuncher {
 public:
  HolePuncher(int fd, uint64_t file_pages, uint64_t page_bytes)
      : fd_(fd), file_pages_(file_pages), page_bytes_(page_bytes), words_(file_pages / 64 + 1) {}

  // A record of the free list whose pages neither a reader nor a meta page reaches.
  void add(BytesView list);
  // From the end of the file, since LMDB prefers its start: until there are `wanted` bytes of
  // holes, or no long run of pages is left. No write may be running. Gives errno, or 0.
  int punch(uint64_t wanted) const;

 private:
  bool is_free(uint64_t page) const { return (words_[page / 64] >> (page % 64) & 1) != 0; }

  const int fd_;
  const uint64_t file_pages_, page_bytes_;
  std::vector<uint64_t> words_;  // a bit for each page
};

}  // namespace quorate::storage
