#include "storage/lmdb/lmdb_guard.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>

namespace quorate::storage {
namespace {

constexpr size_t kDamageBytes = 512;
constexpr size_t kSlots = 64;  // two a node

// All that the handler reads, made before it is needed.
struct Slot {
  std::atomic<bool> taken{false};
  std::atomic<uintptr_t> begin{0};  // zero: nothing to look at
  uintptr_t end = 0;
  int damage_file = -1;
  char before[kDamageBytes / 2];  // the byte's number comes between the two
  char after[kDamageBytes];
};
Slot slots[kSlots];
struct sigaction earlier;
std::atomic_flag ending;

struct Text {
  char bytes[3 * kDamageBytes];
  size_t size = 0;
  void add(const char* text) {
    for (; *text != 0 && size < sizeof bytes; ++text) bytes[size++] = *text;
  }
  void add(uint64_t number) {
    char digits[24] = {};
    std::to_chars(digits, digits + sizeof digits - 1, number);
    add(digits);
  }
};

// Nothing here but what a signal handler may do.
void on_bus_error(int signal, siginfo_t* info, void*) {
  const uintptr_t at = reinterpret_cast<uintptr_t>(info->si_addr);
  for (Slot& slot : slots) {
    const uintptr_t begin = info->si_code > 0 ? slot.begin.load(std::memory_order_acquire) : 0;
    if (begin == 0 || at < begin || at >= slot.end) continue;
    if (ending.test_and_set()) {
      for (;;) ::pause();  // another thread is at it
    }
    Text what;
    what.add(slot.before);
    what.add(at - begin);
    Text line;
    line.add("quorate: ");
    const size_t head = line.size;
    std::memcpy(line.bytes + head, what.bytes, what.size);
    line.size += what.size;
    line.add(slot.after);
    (void)!::write(STDERR_FILENO, line.bytes, line.size);
    if (slot.damage_file >= 0) {
      while (what.size < kDamageBytes) what.add("\n");
      (void)!::pwrite(slot.damage_file, what.bytes, kDamageBytes, 0);
      (void)::fdatasync(slot.damage_file);
    }
    ::_exit(LmdbGuard::kExitCode);
  }
  ::sigaction(SIGBUS, &earlier, nullptr);
  if (info->si_code <= 0) ::raise(signal);  // sent by somebody: it does not come again by itself
}

struct Place {
  uintptr_t begin, end;
};

// Where a file is mapped: LMDB does not tell.
std::optional<Place> find_map(const std::string& path) {
  std::error_code error;
  const std::string whole = std::filesystem::canonical(path, error).string();
  std::ifstream maps("/proc/self/maps");
  for (std::string line; !error && std::getline(maps, line);) {
    if (!line.ends_with(" " + whole)) continue;
    Place place{};
    auto [dash, ok] = std::from_chars(line.data(), line.data() + line.size(), place.begin, 16);
    if (ok != std::errc()) continue;
    std::from_chars(dash + 1, line.data() + line.size(), place.end, 16);
    return place;
  }
  return std::nullopt;
}

int take_slot(Place place, int damage_file, const std::string& before, const std::string& after) {
  for (size_t i = 0; i < kSlots; ++i) {
    Slot& slot = slots[i];
    if (slot.taken.exchange(true)) continue;
    slot.end = place.end;
    slot.damage_file = damage_file;
    slot.before[before.copy(slot.before, sizeof slot.before - 1)] = 0;
    slot.after[after.copy(slot.after, sizeof slot.after - 1)] = 0;
    slot.begin.store(place.begin, std::memory_order_release);
    return static_cast<int>(i);
  }
  return -1;
}

Status file_error(std::string_view what, const std::string& path) {
  const bool full = errno == ENOSPC || errno == EDQUOT;
  std::string text = fmt::format("could not {} \"{}\": {}", what, path, std::strerror(errno));
  return full ? resource_exhausted(std::move(text), sqlstate::kDiskFull)
              : Status(StatusCode::kInternal, sqlstate::kIoError, std::move(text));
}

}  // namespace

LmdbGuard::~LmdbGuard() {
  for (int i : slots_) {
    if (i < 0) continue;
    slots[i].begin.store(0);
    slots[i].taken.store(false);
  }
  if (file_ >= 0) ::close(file_);
}

Status LmdbGuard::open(const std::string& damage_file) {
  file_ = ::open(damage_file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file_ < 0) return file_error("open", damage_file);
  if (::lseek(file_, 0, SEEK_END) >= static_cast<off_t>(kDamageBytes)) return Status();
  const std::string blank(kDamageBytes, '\n');
  const std::string parent = std::filesystem::path(damage_file).parent_path().string();
  const int names = ::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool made =
      ::pwrite(file_, blank.data(), blank.size(), 0) == static_cast<ssize_t>(blank.size()) &&
      ::fsync(file_) == 0 && ::fsync(names) == 0;
  Status outcome = made ? Status() : file_error("write", damage_file);
  if (names >= 0) ::close(names);
  return outcome;
}

Status LmdbGuard::watch(const std::string& directory) {
  static const int installed = [] {
    struct sigaction action{};
    action.sa_sigaction = on_bus_error;
    action.sa_flags = SA_SIGINFO;
    return ::sigaction(SIGBUS, &action, &earlier);
  }();
  const std::string data = directory + "/data.mdb", readers = directory + "/lock.mdb";
  const std::optional<Place> data_at = find_map(data), readers_at = find_map(readers);
  if (installed != 0 || !data_at || !readers_at)
    return internal_error("the map of \"" + data + "\" is not found");
  const std::string ends = fmt::format("The node is stopping (exit code {}). ", kExitCode);
  slots_[0] = take_slot(*data_at, file_, fmt::format("\"{}\" can't be read at byte ", data),
                        ": bad sector or truncated file. The store is damaged. " + ends +
                            "On restart its replicas are rebuilt from peers; without peers, "
                            "restore the data from a backup.\n");
  slots_[1] = take_slot(*readers_at, -1, fmt::format("\"{}\" can't be used at byte ", readers),
                        ": bad sector, full disk or truncated file. " + ends +
                            "The file is recreated on restart; no data is lost.\n");
  // The table of readers is a file with holes, and a disk that is full when one of them is first
  // written to would end the process at any time: let it be now.
  constexpr uintptr_t kPage = 4096;
  for (uintptr_t at = readers_at->begin; at < readers_at->end; at += kPage) {
    volatile char* byte = reinterpret_cast<volatile char*>(at);
    *byte = *byte;
  }
  return Status();
}

Status lock_pages(const std::string& directory, uint64_t bytes) {
  const std::optional<Place> map = find_map(directory + "/data.mdb");
  if (!map) return internal_error("the map of the store in \"" + directory + "\" is not found");
  if (::mlock2(reinterpret_cast<void*>(map->begin), std::min(bytes, map->end - map->begin),
               MLOCK_ONFAULT) == 0)
    return Status();
  return resource_exhausted(fmt::format("could not lock {} MiB of the store in memory: {}",
                                        bytes >> 20, std::strerror(errno)),
                            sqlstate::kOutOfMemory)
      .with_hint("Raise the limit of locked memory (ulimit -l), or lower --lock-pages.");
}

void LmdbGuard::write_down(std::string_view what) const {
  if (file_ < 0) return;
  std::string text(what);
  text.resize(kDamageBytes, '\n');
  (void)!::pwrite(file_, text.data(), text.size(), 0);
  (void)::fdatasync(file_);
}

}  // namespace quorate::storage
