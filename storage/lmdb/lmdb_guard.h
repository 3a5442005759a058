// What happens when a page of LMDB's map can't be read: a bad sector, or a file that was cut short.
// The kernel tells that by SIGBUS in the middle of whatever looked at the page, so nothing can go
// on: the damage is written down (storage/damage.h), the log says so, and the process ends with
// kExitCode. The next start does the rest.
//
// One handler a process, for the maps of all its nodes; a SIGBUS elsewhere goes to whoever had the
// signal before.
#pragma once

#include <string>

#include "base/status.h"

namespace quorate::storage {

class LmdbGuard {
 public:
  static constexpr int kExitCode = 74;  // EX_IOERR of sysexits.h

  LmdbGuard() = default;
  ~LmdbGuard();
  LmdbGuard(const LmdbGuard&) = delete;

  // Where damage is written down. The file is made if need be, with room for that: then the disk
  // may be full. Before watch(), or not at all.
  Status open(const std::string& damage_file);
  // From now on, the environment that is open in `directory`.
  Status watch(const std::string& directory);
  // What LMDB itself found damaged, told the same way; the process goes on. From any thread.
  void write_down(std::string_view what) const;

 private:
  int file_ = -1;
  int slots_[2] = {-1, -1};  // of the data and of the table of readers
};

// Keeps the first `bytes` of the data that is open in `directory` in memory, each page from its first
// use on. Some kernels take back cached pages that are seldom used, even while memory is free.
Status lock_pages(const std::string& directory, uint64_t bytes);

}  // namespace quorate::storage
