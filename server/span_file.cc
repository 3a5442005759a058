#include "server/span_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <system_error>

#include "runtime/real/fd.h"

namespace quorate::server {

Result<std::function<void(std::string)>> open_span_file(const std::string& path, Logger log) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0640);
  if (fd < 0)
    return invalid_argument(fmt::format("could not open --trace-file \"{}\": {}", path,
                                        std::generic_category().message(errno)));
  const auto file = std::make_shared<runtime::Fd>(fd);
  const auto failing = std::make_shared<std::atomic<bool>>(false);
  return std::function<void(std::string)>([file, failing, log](std::string line) {
    line += '\n';
    const ssize_t written = ::write(file->get(), line.data(), line.size());
    const bool failed = written != static_cast<ssize_t>(line.size());
    if (!failing->exchange(failed) && failed)
      log.warning("dropping spans: could not write to --trace-file: {}",
                  std::generic_category().message(written < 0 ? errno : ENOSPC));
  });
}

}  // namespace quorate::server
