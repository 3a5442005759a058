#include "storage/lmdb/lmdb_usage.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <string_view>

namespace quorate::storage {

uint64_t major_faults_of_thread() {
  rusage used{};
  ::getrusage(RUSAGE_THREAD, &used);
  return static_cast<uint64_t>(used.ru_majflt);
}

uint64_t cpu_micros_of_thread() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<uint64_t>(used.tv_sec * 1'000'000 + used.tv_nsec / 1'000);
}

// Not write_bytes, which counts whole folios.
uint64_t bytes_written_by_thread() {
  constexpr std::string_view kField = "wchar: ";
  const int file = ::open("/proc/thread-self/io", O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  char buffer[128];
  const ssize_t size = ::read(file, buffer, sizeof buffer);
  ::close(file);
  const std::string_view text(buffer, static_cast<size_t>(std::max<ssize_t>(size, 0)));
  uint64_t bytes = 0;
  if (const size_t at = text.find(kField); at != std::string_view::npos)
    std::from_chars(buffer + at + kField.size(), buffer + text.size(), bytes);
  return bytes;
}

}  // namespace quorate::storage
