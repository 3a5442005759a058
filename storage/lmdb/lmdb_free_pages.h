// Counts LMDB's free pages, and those of them that values of several consecutive pages could fill.
#pragma once

#include <algorithm>
#include <cstring>
#include <vector>

#include "base/bytes.h"

namespace quorate::storage {

class FreePages {
 public:
  // With `run_pages` above 1 it keeps a bit for each page of the file.
  FreePages(size_t file_pages, uint64_t run_pages)
      : run_pages_(run_pages), is_free_(run_pages > 1 ? file_pages : 0) {}

  // One record of the free list: a count, and so many page numbers.
  void add(BytesView list) {
    const size_t count = count_of(list);
    all_ += count;
    for (size_t i = 1; i <= count && !is_free_.empty(); ++i)
      if (const size_t page = number_at(list, i); page < is_free_.size()) is_free_[page] = true;
  }

  uint64_t all() const { return all_; }

  uint64_t in_runs() const {
    if (is_free_.empty()) return all_;
    uint64_t runs = 0, length = 0;
    for (const bool free : is_free_) {
      length = free ? length + 1 : 0;
      if (length > 0 && length % run_pages_ == 0) ++runs;
    }
    return runs * run_pages_;
  }

  static size_t count_of(BytesView list) {
    return list.size() < sizeof(size_t)
               ? 0
               : std::min(number_at(list, 0), list.size() / sizeof(size_t) - 1);
  }
  static size_t number_at(BytesView list, size_t i) {
    size_t number = 0;
    if ((i + 1) * sizeof number <= list.size())
      std::memcpy(&number, list.data() + i * sizeof number, sizeof number);
    return number;
  }

 private:
  const uint64_t run_pages_;
  std::vector<bool> is_free_;
  uint64_t all_ = 0;
};

}  // namespace quorate::storage
