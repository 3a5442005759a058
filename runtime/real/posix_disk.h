// A node's data directory in the host's file system.
//
// Everything that may block runs on a helper, except a write_and_sync() with SyncPlace::kInPlace. A
// write and its sync are one system call (pwritev2 with RWF_DSYNC), or two where the file system
// does not know it. Such writes have a thread of their own, so that a commit never waits behind
// reads and temporary files. Names are made durable by syncing their directory.
#pragma once

#include <mutex>
#include <string>

#include "runtime/disk.h"
#include "runtime/real/fd.h"
#include "runtime/real/helper_pool.h"
#include "runtime/temporary_file.h"

namespace quorate::runtime {

class PosixDisk : public Disk, public TemporarySpace {
 public:
  // `background` does what run_blocking() is given: checkpoints, which yield to commits.
  PosixDisk(Reactor& reactor, HelperPool& helpers, HelperPool& background, Metrics& metrics,
            std::string data_directory);

  Task<Result<std::unique_ptr<File>>> open(std::string path, OpenOptions options) override;
  Task<Result<std::unique_ptr<TemporaryFile>>> open_temporary() override;
  Task<Status> rename(std::string from, std::string to) override;
  Task<Status> remove(std::string path) override;
  Task<Result<std::vector<std::string>>> list(std::string directory) override;
  Task<Status> make_directory(std::string path) override;
  Task<Result<Bytes>> read_file(std::string path) override;
  Task<Status> write_file(std::string path, Bytes content) override;
  uint64_t free_bytes() override;
  Task<void> run_blocking(Callback work) override;
  Task<void> run_computing(Callback work) override;
  Task<void> run_reading(Callback work) override;
  std::string host_path(const std::string& path) const override;

 private:
  friend class PosixFile;
  friend class PosixTemporaryFile;
  // Runs `operation` on a helper and gives its result.
  template <class T>
  Task<T> on_helper(absl::AnyInvocable<T()> operation);
  // A large file that has no name is freed by its last close, which may take long.
  Task<void> close_on_helper(Fd fd);

  Reactor& reactor_;
  HelperPool &helpers_, &background_;
  HelperPool computing_, reading_, syncing_;  // have no thread until they are used
  const std::string root_;
  Counter &syncs_, &syncs_in_place_, &bytes_synced_;
  // Of temporary files where the file system must have a name first. Each reactor has a PosixDisk.
  static inline std::mutex naming_;
  TaskScope closing_;
};

}  // namespace quorate::runtime
