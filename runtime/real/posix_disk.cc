#include "runtime/real/posix_disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "runtime/real/fd.h"
#include "runtime/real/machine_cores.h"
#include "runtime/real/posix_calls.h"

namespace quorate::runtime {
namespace {

// They stand behind commits, as a checkpoint does.
constexpr uint32_t kComputingThreadsMax = 4;
constexpr int kComputingNice = 5;

// Writes and syncs in one system call where that exists; what is left after a short count, or where
// it does not, in two.
Status write_all_and_sync(int fd, uint64_t offset, BytesView bytes, const std::string& path) {
  iovec part{const_cast<char*>(bytes.data()), bytes.size()};
  ssize_t n;
  do {
    n = ::pwritev2(fd, &part, 1, static_cast<off_t>(offset), RWF_DSYNC);
  } while (n < 0 && call_again(fd));
  if (n == static_cast<ssize_t>(bytes.size())) return Status();
  if (n < 0 && errno != EOPNOTSUPP && errno != ENOSYS) {
    return errno_status("write file", path, errno);
  }
  if (n > 0) {
    bytes.remove_prefix(n);
    offset += n;
  }
  RETURN_IF_ERROR(write_all(fd, offset, bytes, path));
  if (::fdatasync(fd) != 0) return errno_status("fsync file", path, errno);
  return Status();
}

Result<Bytes> read_whole(const std::string& path) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.valid()) return errno_status("open file", path, errno);
  struct stat st{};
  if (::fstat(fd.get(), &st) != 0) return errno_status("stat file", path, errno);
  return read_some(fd.get(), 0, st.st_size, false, path);
}

Status replace_whole(const std::string& path, BytesView content) {
  std::string aside = path + ".new";
  {
    Fd fd(::open(aside.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!fd.valid()) return errno_status("create file", aside, errno);
    RETURN_IF_ERROR(write_all(fd.get(), 0, content, aside));
    if (::fsync(fd.get()) != 0) return errno_status("fsync file", aside, errno);
  }
  if (::rename(aside.c_str(), path.c_str()) != 0) return errno_status("rename file", aside, errno);
  return sync_directory(parent_of(path));
}

Result<std::vector<std::string>> list_names(const std::string& path) {
  DIR* directory = ::opendir(path.c_str());
  if (directory == nullptr) return errno_status("open directory", path, errno);
  std::vector<std::string> names;
  errno = 0;
  while (dirent* entry = ::readdir(directory)) {
    std::string name = entry->d_name;
    if (name != "." && name != "..") names.push_back(std::move(name));
  }
  int error = errno;
  ::closedir(directory);
  if (error != 0) return errno_status("read directory", path, error);
  std::sort(names.begin(), names.end());
  return names;
}

Status remove_name(const std::string& path) {
  if (::remove(path.c_str()) != 0) return errno_status("remove", path, errno);
  return sync_directory(parent_of(path));
}

struct Opened {
  Fd fd;
  bool direct = false;
};

Result<Opened> open_file(const std::string& path, OpenOptions options) {
  int flags = O_RDWR | O_CLOEXEC;
  bool existed = ::access(path.c_str(), F_OK) == 0;
  if (options.create) flags |= O_CREAT;
  Opened opened;
  if (options.direct) opened.fd = Fd(::open(path.c_str(), flags | O_DIRECT, 0600));
  opened.direct = opened.fd.valid();
  // tmpfs and others refuse O_DIRECT: buffered then.
  if (!opened.direct && (!options.direct || errno == EINVAL)) {
    opened.fd = Fd(::open(path.c_str(), flags, 0600));
  }
  if (!opened.fd.valid()) return errno_status("open file", path, errno);
  if (!existed && options.create) RETURN_IF_ERROR(sync_directory(parent_of(path)));
  return opened;
}

// O_TMPFILE where the file system has it. Elsewhere a crash in the middle leaves an empty file, which
// the next one takes away.
Result<Fd> open_nameless(const std::string& root, std::mutex& naming) {
  Fd fd(::open(root.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (fd.valid()) return fd;
  if (errno != EOPNOTSUPP && errno != EISDIR && errno != EINVAL)
    return errno_status("create temporary file in", root, errno);
  const std::string path = root + "/temporary";
  std::lock_guard lock(naming);
  ::unlink(path.c_str());
  fd = Fd(::open(path.c_str(), O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600));
  if (!fd.valid()) return errno_status("create file", path, errno);
  if (::unlink(path.c_str()) != 0) return errno_status("remove", path, errno);
  return fd;
}

Status write_zeros(int fd, uint64_t from, uint64_t to, const std::string& path) {
  constexpr size_t kChunk = 1 << 20;
  AlignedBuffer zeros(kChunk);
  std::memset(zeros.data(), 0, kChunk);
  for (uint64_t at = from; at < to;) {
    const size_t n = static_cast<size_t>(std::min<uint64_t>(kChunk, to - at));
    const ssize_t written = ::pwrite(fd, zeros.data(), n, static_cast<off_t>(at));
    if (written < 0 && call_again(fd)) continue;
    if (written < 0) return errno_status("write file", path, errno);
    at += static_cast<uint64_t>(written);
  }
  return Status();
}

// In one piece where the file system knows how. posix_fallocate() would make up for one that does
// not (ext2, ext3) with single bytes, which O_DIRECT refuses. What is new is then written once:
// blocks that were only allocated are marked unwritten, and the first write to each waits for the
// journal (3 ms instead of 0.2 here).
Status extend_file(int fd, uint64_t from, uint64_t to, const std::string& path) {
  int error;
  do {
    error = ::fallocate(fd, 0, 0, static_cast<off_t>(to)) == 0 ? 0 : errno;
  } while (error == EINTR);
  if (error != 0 && error != EOPNOTSUPP && error != ENOSYS)
    return errno_status("extend file", path, error);
  RETURN_IF_ERROR(write_zeros(fd, from, to, path));
  return ::fsync(fd) == 0 ? Status() : errno_status("fsync file", path, errno);
}

Status allocate_file(int fd, uint64_t size, const std::string& path) {
  struct stat st{};
  if (::fstat(fd, &st) != 0) return errno_status("stat file", path, errno);
  const uint64_t before = static_cast<uint64_t>(st.st_size);
  Status extended = extend_file(fd, before, size, path);
  // What was had of a full disk goes back: others need it.
  if (!extended.ok() && before < size) (void)!::ftruncate(fd, st.st_size);
  return extended;
}

}  // namespace

class PosixFile : public File {
 public:
  PosixFile(PosixDisk& disk, std::string path, Opened opened)
      : disk_(disk), path_(std::move(path)), opened_(std::move(opened)) {}

  Result<uint64_t> size() override {
    struct stat st{};
    if (::fstat(opened_.fd.get(), &st) != 0) return errno_status("stat file", path_, errno);
    return static_cast<uint64_t>(st.st_size);
  }
  Task<Result<Bytes>> read_at(uint64_t offset, size_t length) override {
    absl::AnyInvocable<Result<Bytes>()> operation = [this, offset, length] {
      return read_some(opened_.fd.get(), offset, length, opened_.direct, path_);
    };
    return disk_.on_helper<Result<Bytes>>(std::move(operation));
  }
  Task<Status> write_and_sync(uint64_t offset, BytesView bytes, SyncPlace place) override {
    disk_.syncs_.add();
    disk_.bytes_synced_.add(bytes.size());
    if (place == SyncPlace::kInPlace) {
      disk_.syncs_in_place_.add();
      co_return write_all_and_sync(opened_.fd.get(), offset, bytes, path_);
    }
    Status written;
    Callback work = [&] { written = write_all_and_sync(opened_.fd.get(), offset, bytes, path_); };
    HelperPool& pool = disk_.syncing_.grow_to(1) ? disk_.syncing_ : disk_.helpers_;
    Task<void> done = pool.run(&disk_.reactor_, std::move(work));
    co_await done;
    co_return written;
  }
  Task<Status> write_unsynced(uint64_t offset, BytesView bytes) override {
    absl::AnyInvocable<Status()> operation = [this, offset, bytes] {
      return write_all(opened_.fd.get(), offset, bytes, path_);
    };
    return disk_.on_helper<Status>(std::move(operation));
  }
  Task<Status> allocate(uint64_t size) override {
    absl::AnyInvocable<Status()> operation = [this, size] {
      return allocate_file(opened_.fd.get(), size, path_);
    };
    return disk_.on_helper<Status>(std::move(operation));
  }

 private:
  PosixDisk& disk_;
  const std::string path_;
  const Opened opened_;
};

class PosixTemporaryFile : public TemporaryFile {
 public:
  PosixTemporaryFile(PosixDisk& disk, Fd fd) : disk_(disk), fd_(std::move(fd)) {}
  ~PosixTemporaryFile() override {
    if (end_ >= kLargeBytes) disk_.closing_.spawn(disk_.close_on_helper(std::move(fd_)));
  }
  Task<Result<Bytes>> read_at(uint64_t offset, size_t length) override {
    absl::AnyInvocable<Result<Bytes>()> operation = [this, offset, length] {
      return read_some(fd_.get(), offset, length, false, kName);
    };
    return disk_.on_helper<Result<Bytes>>(std::move(operation));
  }
  Task<Status> write_at(uint64_t offset, BytesView bytes) override {
    end_ = std::max(end_, offset + bytes.size());
    absl::AnyInvocable<Status()> operation = [this, offset, bytes] {
      return write_all(fd_.get(), offset, bytes, kName);
    };
    return disk_.on_helper<Status>(std::move(operation));
  }

 private:
  static constexpr uint64_t kLargeBytes = 16u << 20;
  static inline const std::string kName = "(temporary)";
  PosixDisk& disk_;
  Fd fd_;
  uint64_t end_ = 0;
};

PosixDisk::PosixDisk(Reactor& reactor, HelperPool& helpers, HelperPool& background,
                     Metrics& metrics, std::string data_directory)
    : reactor_(reactor),
      helpers_(helpers),
      background_(background),
      computing_(0, metrics, kComputingNice, "compute"),
      reading_(0, metrics, 0, "reader"),
      syncing_(0, metrics, 0, "sync"),
      root_(std::move(data_directory)),
      syncs_(metrics.counter("quorate_disk_syncs_total", "Writes made durable")),
      syncs_in_place_(metrics.counter("quorate_disk_syncs_in_place_total",
                                      "Durable writes performed on the reactor thread")),
      bytes_synced_(metrics.counter("quorate_disk_synced_bytes_total", "Bytes made durable")),
      closing_(reactor) {}

template <class T>
Task<T> PosixDisk::on_helper(absl::AnyInvocable<T()> operation) {
  std::optional<T> result;
  Callback work = [&result, &operation] { result.emplace(operation()); };
  Task<void> done = helpers_.run(&reactor_, std::move(work));
  co_await done;
  co_return std::move(*result);
}

std::string PosixDisk::host_path(const std::string& path) const {
  return path.empty() ? root_ : root_ + "/" + path;
}

Task<Result<std::unique_ptr<File>>> PosixDisk::open(std::string path, OpenOptions options) {
  std::string full = host_path(path);
  absl::AnyInvocable<Result<Opened>()> operation = [full, options] {
    return open_file(full, options);
  };
  Task<Result<Opened>> opening = on_helper<Result<Opened>>(std::move(operation));
  CO_ASSIGN_OR_RETURN(Opened opened, co_await opening);
  std::unique_ptr<File> file = std::make_unique<PosixFile>(*this, full, std::move(opened));
  co_return std::move(file);
}

Task<Result<std::unique_ptr<TemporaryFile>>> PosixDisk::open_temporary() {
  absl::AnyInvocable<Result<Fd>()> operation = [this] { return open_nameless(root_, naming_); };
  Task<Result<Fd>> opening = on_helper<Result<Fd>>(std::move(operation));
  CO_ASSIGN_OR_RETURN(Fd fd, co_await opening);
  std::unique_ptr<TemporaryFile> file = std::make_unique<PosixTemporaryFile>(*this, std::move(fd));
  co_return std::move(file);
}

Task<void> PosixDisk::close_on_helper(Fd fd) {
  Callback close = [fd = std::move(fd)]() mutable { fd.reset(); };
  Task<void> done = background_.run(&reactor_, std::move(close));
  co_await done;
}

Task<Status> PosixDisk::rename(std::string from, std::string to) {
  absl::AnyInvocable<Status()> operation = [from = host_path(from), to = host_path(to)] {
    if (::rename(from.c_str(), to.c_str()) != 0) return errno_status("rename file", from, errno);
    RETURN_IF_ERROR(sync_directory(parent_of(to)));
    return parent_of(from) == parent_of(to) ? Status() : sync_directory(parent_of(from));
  };
  return on_helper<Status>(std::move(operation));
}

Task<Status> PosixDisk::remove(std::string path) {
  absl::AnyInvocable<Status()> operation = [full = host_path(path)] { return remove_name(full); };
  return on_helper<Status>(std::move(operation));
}

Task<Result<std::vector<std::string>>> PosixDisk::list(std::string directory) {
  absl::AnyInvocable<Result<std::vector<std::string>>()> operation = [full = host_path(directory)] {
    return list_names(full);
  };
  return on_helper<Result<std::vector<std::string>>>(std::move(operation));
}

Task<Status> PosixDisk::make_directory(std::string path) {
  absl::AnyInvocable<Status()> operation = [root = root_, path] {
    return make_directories(root, path);
  };
  return on_helper<Status>(std::move(operation));
}

Task<Result<Bytes>> PosixDisk::read_file(std::string path) {
  absl::AnyInvocable<Result<Bytes>()> operation = [full = host_path(path)] {
    return read_whole(full);
  };
  return on_helper<Result<Bytes>>(std::move(operation));
}

Task<Status> PosixDisk::write_file(std::string path, Bytes content) {
  absl::AnyInvocable<Status()> operation = [full = host_path(path), content = std::move(content)] {
    return replace_whole(full, content);
  };
  return on_helper<Status>(std::move(operation));
}

uint64_t PosixDisk::free_bytes() {
  struct statvfs st{};
  if (::statvfs(root_.c_str(), &st) != 0) return 0;
  return static_cast<uint64_t>(st.f_bavail) * st.f_frsize;
}

Task<void> PosixDisk::run_blocking(Callback work) {
  return background_.run(&reactor_, std::move(work));
}

Task<void> PosixDisk::run_reading(Callback work) {
  return (reading_.grow_to(kReadersMax) ? reading_ : background_).run(&reactor_, std::move(work));
}

Task<void> PosixDisk::run_computing(Callback work) {
  static const size_t threads = std::min(machine_cores(), kComputingThreadsMax);
  return (computing_.grow_to(threads) ? computing_ : background_).run(&reactor_, std::move(work));
}

}  // namespace quorate::runtime
