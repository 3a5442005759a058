// Sizes in PostgreSQL's pages. Tables have none, but clients divide sizes by block_size and walk
// that many pages by ctid (sql/analyze/ctid_ranges.h), so a table with rows has at least one.
#pragma once

#include <cstdint>

namespace quorate::sql {

inline constexpr uint64_t kPageBytes = 8192;

constexpr uint64_t in_whole_pages(uint64_t bytes) {
  return (bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
}

}  // namespace quorate::sql
