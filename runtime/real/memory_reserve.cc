#include "runtime/real/memory_reserve.h"

#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <array>
#include <chrono>
#include <mutex>

#include "base/memory.h"
#include "runtime/memory_pressure.h"

// jemalloc's, in the programs that link it.
extern "C" {
[[gnu::weak]] int mallctl(const char* name, void* old, size_t* old_size, void* given, size_t size);
const char* malloc_conf = nullptr;
}

namespace quorate::runtime {
namespace {

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
// jemalloc keeps freed address space for the arena that had it. Under a limit, one large statement
// would take it from all other threads for good. And it crashes if it can't make a new thread's arena. This runs before jemalloc reads its options.
void configure_allocator(int, char**, char**) {
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    rlimit limit{};
    if (::getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
      malloc_conf = "retain:false,narenas:1";
  }
}
[[gnu::used,
  gnu::section(".preinit_array")]] void (*const kConfigureAllocator)(int, char**,
                                                                     char**) = configure_allocator;
#endif

class MappedReserve final : public MemoryReserve {
 public:
  void purge() override {
    note_memory_shortage();
    purge_allocator();
  }

  bool give_up_piece() override {
    const std::lock_guard lock(mutex_);
    if (held_ == 0) return false;
    ::munmap(pieces_[--held_], kPieceBytes);
    return true;
  }

  bool refill() override {
    const std::lock_guard lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (now < next_attempt_) return false;
    purge_allocator();
    while (held_ < pieces_.size()) {
      // Leaves as much as it takes, for libraries that call malloc themselves.
      void* const both = ::mmap(nullptr, 2 * kPieceBytes, PROT_READ | PROT_WRITE,
                                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
      if (both == MAP_FAILED) {
        note_memory_shortage();
        next_attempt_ = now + kAttemptInterval;
        return false;
      }
      ::munmap(static_cast<char*>(both) + kPieceBytes, kPieceBytes);
      pieces_[held_++] = both;
    }
    return true;
  }

 private:
  static constexpr size_t kPieceBytes = 4u << 20;
  static constexpr auto kAttemptInterval = std::chrono::milliseconds(100);

  std::mutex mutex_;
  std::array<void*, 16> pieces_{};
  size_t held_ = 0;
  std::chrono::steady_clock::time_point next_attempt_;
};

}  // namespace

void purge_allocator() {
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);  // all arenas
}

void keep_memory_reserve() {
  static MappedReserve reserve;
  reserve.refill();
  set_memory_reserve(&reserve);
}

void ensure_thread_stacks() {
  constexpr size_t kThreadStackBytes = 8u << 20;
  pthread_attr_t attributes;
  if (pthread_getattr_default_np(&attributes) != 0) return;
  size_t bytes = 0;
  pthread_attr_getstacksize(&attributes, &bytes);
  pthread_attr_setstacksize(&attributes, std::max(bytes, kThreadStackBytes));
  pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}

}  // namespace quorate::runtime
