// Remembers to which account a block of memory was charged, so that freeing it ends the charge.
//
// Every block of kLargeBlockBytes or more is recorded with its size. Of the smaller ones, a thread
// records one in about 48 kB, which stands for all of those bytes, as in a sampling heap profiler.
// An account is therefore exact for large blocks, and within a few percent once it has megabytes of
// small ones. Its error does not grow with time.
//
// Recorded blocks are aligned to kChargedAlignment, so freeing most other blocks costs one test of
// the address. This works with any malloc. Thread-safe.
#pragma once

#include <cstddef>

#include "base/memory_account.h"

namespace quorate {

class ChargedBlocks {
 public:
  // Allocates a block that counts as `weight` bytes. `account` may be null, which charges only the
  // budget. Returns null if the system has no memory.
  static void* allocate(size_t bytes, size_t weight, MemoryBudget& budget, MemoryAccount* account);
  // Ends the block's charge, if it has one. Call it before the block is freed.
  static void forget(const void* block);
  // Moves the block's charge, if it has one, to `account`. The caller must own the block. It is for
  // an answer that another thread or task has allocated for a session.
  static void adopt(const void* block, MemoryAccount* account);
};

}  // namespace quorate
