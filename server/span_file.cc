#include "server/span_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <mutex>
#include <system_error>

#include "runtime/real/fd.h"

namespace quorate::server {
namespace {

constexpr off_t kSpanFileBytesMax = 64 << 20;

class SpanFile {
 public:
  SpanFile(std::string path, Logger log) : path_(std::move(path)), log_(std::move(log)) {}

  bool open() {
    const int fd =
        ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0640);
    if (fd >= 0) file_ = runtime::Fd(fd);
    return fd >= 0;
  }

  void append(std::string line) {
    line += '\n';
    const std::lock_guard lock(mutex_);
    const ssize_t written = make_room() ? ::write(file_.get(), line.data(), line.size()) : -1;
    const bool failed = written != std::ssize(line);
    if (failed && !failing_)
      log_.warning("dropping spans: could not write to --trace-file: {}",
                   std::generic_category().message(written < 0 ? errno : ENOSPC));
    failing_ = failed;
  }

 private:
  bool make_room() {
    struct stat found;
    if (::fstat(file_.get(), &found) != 0 || found.st_size < kSpanFileBytesMax) return true;
    if (::lstat(path_.c_str(), &found) != 0) return open();
    if (!S_ISREG(found.st_mode)) return true;  // a link, such as /dev/stdout
    return std::rename(path_.c_str(), (path_ + ".1").c_str()) == 0 && open();
  }

  const std::string path_;
  const Logger log_;
  std::mutex mutex_;
  runtime::Fd file_;
  bool failing_ = false;
};

}  // namespace

Result<std::function<void(std::string)>> open_span_file(const std::string& path, Logger log) {
  const auto file = std::make_shared<SpanFile>(path, std::move(log));
  if (!file->open())
    return invalid_argument(fmt::format("could not open --trace-file \"{}\": {}", path,
                                        std::generic_category().message(errno)));
  return std::function<void(std::string)>(
      [file](std::string line) { file->append(std::move(line)); });
}

}  // namespace quorate::server
