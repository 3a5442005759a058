#include "storage/lmdb/lmdb_holes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "storage/lmdb/lmdb_free_pages.h"

namespace quorate::storage {
namespace {

// Shorter holes would only break the file into many extents. While a longer one is made, page
// faults on the file wait.
constexpr uint64_t kHoleBytesLeast = 32u << 10, kHoleBytesMost = 16u << 20;

bool has_data(int fd, off_t from, off_t until) {
  const off_t data = ::lseek(fd, from, SEEK_DATA);
  return data < 0 ? errno != ENXIO : data < until;
}

}  // namespace

uint64_t hole_bytes(int fd, uint64_t file_bytes) {
  struct stat st{};
  if (::fstat(fd, &st) != 0) return 0;
  return file_bytes - std::min(file_bytes, static_cast<uint64_t>(st.st_blocks) * S_BLKSIZE);
}

void HolePuncher::add(BytesView list) {
  for (size_t i = 1, count = FreePages::count_of(list); i <= count; ++i) {
    if (const size_t page = FreePages::number_at(list, i); page < file_pages_)
      words_[page / 64] |= uint64_t{1} << (page % 64);
  }
}

int HolePuncher::punch(uint64_t wanted) const {
  for (uint64_t end = file_pages_; end > 0;) {
    if (!is_free(end - 1)) {
      end = words_[(end - 1) / 64] == 0 ? (end - 1) / 64 * 64 : end - 1;
      continue;
    }
    uint64_t first = end - 1;
    while (first > 0 && is_free(first - 1) && (end - first) * page_bytes_ < kHoleBytesMost) --first;
    const auto from = static_cast<off_t>(first * page_bytes_);
    const auto bytes = static_cast<off_t>((end - first) * page_bytes_);
    end = first;
    if (bytes < static_cast<off_t>(kHoleBytesLeast) || !has_data(fd_, from, from + bytes)) continue;
    if (::fallocate(fd_, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, from, bytes) != 0)
      return errno;
    if (hole_bytes(fd_, file_pages_ * page_bytes_) >= wanted) break;
  }
  return 0;
}

}  // namespace quorate::storage
