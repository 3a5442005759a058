#include "runtime/real/posix_shared_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <set>

#include "runtime/real/entropy.h"
#include "runtime/real/fd.h"
#include "runtime/real/helper_pool.h"
#include "runtime/real/posix_calls.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace shared_internal {

using Names = std::vector<std::string>;

constexpr size_t kThreads = 4;
constexpr std::chrono::seconds kPatience(120);
// A file is written under such a name first. What a crash leaves goes when its directory is listed.
constexpr std::string_view kAside = ".quorate-partial-";
constexpr time_t kAsideSecondsMax = 3600;
// A remove() may take the empty directory that a create() has just made.
constexpr int kCreateTries = 10;

// kUnavailable for what may pass.
Status shared_status(std::string_view what, const std::string& path, int error) {
  Status failure = errno_status(what, path, error);
  for (const int passing : {EMFILE, ENFILE, ENOMEM, ESTALE, ETIMEDOUT, ENOTCONN, EHOSTDOWN})
    if (error == passing) return unavailable(failure.message(), sqlstate::kIoError);
  return failure;
}

// The blocking calls, for any thread.
class Tree {
 public:
  explicit Tree(std::string root) : root_(std::move(root)) {}
  const std::string& root() const { return root_; }

  Status create(const std::string& path, BytesView content) const {
    RETURN_IF_ERROR(check_root());
    Status made = create_once(path, content);
    for (int i = 1; i < kCreateTries && made.code() == StatusCode::kNotFound; ++i)
      made = create_once(path, content);
    if (!made.ok()) prune(parent_of(path));
    if (made.code() == StatusCode::kNotFound)
      return failed_precondition(made.message(), sqlstate::kIoError);
    return made;
  }

  Result<Bytes> read(const std::string& path, uint64_t offset, size_t length) const {
    const std::string file = full(path);
    const Fd fd(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));  // a FIFO would block
    struct stat st{};
    if (!fd.valid() || ::fstat(fd.get(), &st) != 0) return failure("open file", file, errno);
    if (!S_ISREG(st.st_mode)) return shared_status("open file", file, ENOENT);
    const auto size = static_cast<uint64_t>(st.st_size);
    if (offset >= size || length == 0) return Bytes();
    return read_some(fd.get(), offset, std::min(length, size - offset), false, file, shared_status);
  }

  Result<Names> list(const std::string& path, bool (*wanted)(std::string_view),
                     size_t limit) const {
    const std::string place = full(path);
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(place.c_str()), ::closedir);
    if (directory == nullptr) {
      const Status failed = failure("open directory", place, errno);
      if (failed.code() == StatusCode::kNotFound) return Names();
      return failed;
    }
    std::set<std::string> first;
    bool swept = false;
    for (errno = 0; const dirent* entry = ::readdir(directory.get()); errno = 0) {
      const std::string name = entry->d_name;
      if (name.starts_with(kAside)) swept |= remove_if_old(place + "/" + name);
      if (name.starts_with('.') || !wanted(name)) continue;
      const bool unsure = entry->d_type == DT_UNKNOWN || entry->d_type == DT_LNK;
      const bool folder = unsure ? is_directory(place + "/" + name) : entry->d_type == DT_DIR;
      first.insert(folder ? name + "/" : name);
      if (first.size() > limit) first.erase(std::prev(first.end()));
    }
    if (errno != 0) return shared_status("read directory", place, errno);
    if (swept) prune(path);
    return Names(first.begin(), first.end());
  }

  Status remove(const std::string& path) const {
    const std::string file = full(path);
    const Status removed = ::unlink(file.c_str()) == 0 || errno == EISDIR
                               ? sync_directory(parent_of(file), shared_status)
                               : failure("remove", file, errno);
    prune(parent_of(path));
    return removed.code() == StatusCode::kNotFound ? Status() : removed;
  }

 private:
  std::string full(const std::string& path) const { return root_ + "/" + path; }

  static bool is_directory(const std::string& path) {
    struct stat st{};
    return ::stat(path.c_str(), &st) == 0 && S_ISDIR(st.st_mode);
  }

  static bool remove_if_old(const std::string& file) {
    struct stat st{};
    return ::lstat(file.c_str(), &st) == 0 && st.st_mtime < ::time(nullptr) - kAsideSecondsMax &&
           ::unlink(file.c_str()) == 0;
  }

  Status check_root() const {
    const std::string inside = full(".");
    if (::access(inside.c_str(), F_OK) == 0) return {};
    Status failed = shared_status("open directory", root_, errno);
    if (failed.code() == StatusCode::kUnavailable) return failed;
    return failed_precondition(failed.message(), sqlstate::kIoError);
  }

  // A file counts as absent only while the root is there.
  Status failure(std::string_view what, const std::string& file, int error) const {
    RETURN_IF_ERROR(check_root());
    return shared_status(what, file, error);
  }

  void prune(std::string directory) const {
    while (directory.find('/') != std::string::npos && ::rmdir(full(directory).c_str()) == 0)
      directory = parent_of(directory);
  }

  Status create_once(const std::string& path, BytesView content) const {
    RETURN_IF_ERROR(make_directories(root_, parent_of(path), shared_status));
    const std::string aside =
        fmt::format("{}/{}{:016x}", full(parent_of(path)), kAside, random_seed());
    Status made = write_new(aside, content);
    if (made.ok()) made = publish(aside, path, content);
    ::unlink(aside.c_str());
    RETURN_IF_ERROR(made);
    // All parents: another process may have made one, and not synced it yet.
    for (std::string above = path; above != ".";) {
      above = parent_of(above);
      RETURN_IF_ERROR(sync_directory(full(above), shared_status));
    }
    return {};
  }

  static Status write_new(const std::string& file, BytesView content) {
    const Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!fd.valid()) return shared_status("create file", file, errno);
    RETURN_IF_ERROR(write_all(fd.get(), 0, content, file, shared_status));
    return ::fsync(fd.get()) == 0 ? Status() : shared_status("fsync file", file, errno);
  }

  // link() never replaces a file. That holds on NFS too, which lacks RENAME_NOREPLACE.
  Status publish(const std::string& aside, const std::string& path, BytesView content) const {
    const std::string file = full(path);
    if (::link(aside.c_str(), file.c_str()) == 0) return {};
    if (errno != EEXIST) return shared_status("make the hard link", file, errno);
    ASSIGN_OR_RETURN(const Bytes present, read(path, 0, content.size() + 1));
    if (present == content) return {};
    return Status(StatusCode::kAlreadyExists, sqlstate::kIoError, file + " has other bytes");
  }

  const std::string root_;
};

class PosixSharedFiles final : public SharedFiles {
 public:
  PosixSharedFiles(Env& env, std::string root)
      : reactor_(static_cast<Reactor&>(*env.executor)),
        tree_(std::move(root)),
        helpers_(kThreads, *env.metrics) {}

  Task<Status> create(std::string path, Bytes content, CancelToken token) override {
    return call<Status>(
        [this, path, content = std::move(content)] { return tree_.create(path, content); }, token);
  }
  Task<Result<Bytes>> read(std::string path, uint64_t offset, size_t length,
                           CancelToken token) override {
    return call<Result<Bytes>>([=, this] { return tree_.read(path, offset, length); }, token);
  }
  Task<Result<Names>> list(std::string directory, bool (*wanted)(std::string_view), size_t limit,
                           CancelToken token) override {
    return call<Result<Names>>([=, this] { return tree_.list(directory, wanted, limit); }, token);
  }
  Task<Status> remove(std::string path, CancelToken token) override {
    return call<Status>([this, path] { return tree_.remove(path); }, token);
  }

 private:
  // The work belongs to scope_, so a caller who gives up does not wait for it. It keeps its thread's
  // unit, so such work cannot pile up.
  template <class T>
  Task<T> call(absl::AnyInvocable<T()> work, CancelToken token) {
    CO_RETURN_IF_ERROR(token.status());
    const Instant deadline = reactor_.now() + kPatience;
    const auto answer = std::make_shared<OneShot<T>>(reactor_);
    Status waited = co_await free_threads_.acquire(1, token, deadline);
    if (waited.ok()) {
      scope_.spawn_now(on_helper<T>(std::move(work), answer));
      waited = co_await answer->wait(token, deadline);
    }
    if (waited.ok()) co_return answer->take();
    CO_RETURN_IF_ERROR(token.status());
    co_return unavailable(
        fmt::format("directory \"{}\" did not answer within {} s", tree_.root(), kPatience.count()),
        sqlstate::kIoError);
  }

  template <class T>
  Task<void> on_helper(absl::AnyInvocable<T()> work, std::shared_ptr<OneShot<T>> answer) {
    std::optional<T> result;
    Callback job = [&] { result.emplace(work()); };
    Task<void> done = helpers_.run(&reactor_, std::move(job));
    co_await done;
    free_threads_.release(1);
    answer->set(std::move(*result));
  }

  Reactor& reactor_;
  const Tree tree_;
  HelperPool helpers_;
  Semaphore free_threads_{reactor_, kThreads};
  TaskScope scope_{reactor_};
};

}  // namespace shared_internal

std::unique_ptr<SharedFiles> open_shared_files(Env& env, std::string root) {
  return std::make_unique<shared_internal::PosixSharedFiles>(env, std::move(root));
}

}  // namespace quorate::runtime
