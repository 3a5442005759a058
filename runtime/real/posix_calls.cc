#include "runtime/real/posix_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "runtime/disk.h"
#include "runtime/real/fd.h"

namespace quorate::runtime {

Status errno_status(std::string_view what, const std::string& path, int error) {
  std::string message = fmt::format("could not {} \"{}\": {}", what, path, std::strerror(error));
  switch (error) {
    case ENOENT:
    case ENOTDIR:
      return not_found(std::move(message), sqlstate::kIoError);
    case ENOSPC:
    case EDQUOT:
      return resource_exhausted(std::move(message), sqlstate::kDiskFull);
    case EMFILE:
    case ENFILE:
      return resource_exhausted(std::move(message), sqlstate::kInsufficientResources);
    case EEXIST:
    case ENOTEMPTY:
      return failed_precondition(std::move(message));
    default:
      return Status(StatusCode::kInternal, sqlstate::kIoError, std::move(message));
  }
}

std::string parent_of(const std::string& path) {
  size_t slash = path.rfind('/');
  return slash == std::string::npos ? std::string(".") : path.substr(0, std::max<size_t>(slash, 1));
}

Status sync_directory(const std::string& path, ErrnoStatus failure) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd.valid()) return failure("open directory", path, errno);
  if (::fsync(fd.get()) != 0) return failure("fsync directory", path, errno);
  return Status();
}

// A file system may take O_DIRECT at open() and refuse the first read or write, since its blocks are larger than ours or those of another one lie
// beneath: from then on this file goes through the page cache.
bool call_again(int fd) {
  if (errno != EINVAL) return errno == EINTR;
  const int flags = ::fcntl(fd, F_GETFL);
  const bool dropped =
      flags >= 0 && (flags & O_DIRECT) != 0 && ::fcntl(fd, F_SETFL, flags & ~O_DIRECT) == 0;
  errno = EINVAL;
  return dropped;
}

Status write_all(int fd, uint64_t offset, BytesView bytes, const std::string& path,
                 ErrnoStatus failure) {
  while (!bytes.empty()) {
    ssize_t n = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (n < 0 && call_again(fd)) continue;
    if (n < 0) return failure("write file", path, errno);
    bytes.remove_prefix(n);
    offset += n;
  }
  return Status();
}

Result<Bytes> read_some(int fd, uint64_t offset, size_t length, bool direct,
                        const std::string& path, ErrnoStatus failure) {
  // Direct reads need aligned offsets, lengths and memory: read around what is asked for.
  constexpr uint64_t kAlign = AlignedBuffer::kAlignment;
  uint64_t begin = direct ? offset / kAlign * kAlign : offset;
  uint64_t end = offset + length;
  if (direct) end = (end + kAlign - 1) / kAlign * kAlign;
  AlignedBuffer buffer(end - begin);
  size_t have = 0;
  while (have < end - begin) {
    ssize_t n =
        ::pread(fd, buffer.data() + have, end - begin - have, static_cast<off_t>(begin + have));
    if (n < 0 && call_again(fd)) continue;
    if (n < 0) return failure("read file", path, errno);
    if (n == 0) break;
    have += n;
    if (direct && have % kAlign != 0) break;  // the file's end
  }
  size_t skip = offset - begin;
  if (have <= skip) return Bytes();
  return Bytes(buffer.data() + skip, std::min<size_t>(length, have - skip));
}

Status make_directories(const std::string& root, const std::string& path, ErrnoStatus failure) {
  for (size_t at = 0; at < path.size();) {
    size_t slash = std::min(path.find('/', at), path.size());
    std::string part = root + "/" + path.substr(0, slash);
    if (::mkdir(part.c_str(), 0700) == 0) {
      RETURN_IF_ERROR(sync_directory(parent_of(part), failure));
    } else if (errno != EEXIST) {
      return failure("create directory", part, errno);
    }
    at = slash + 1;
  }
  struct stat st{};
  std::string whole = root + "/" + path;
  if (::stat(whole.c_str(), &st) != 0) return failure("stat", whole, errno);
  if (!S_ISDIR(st.st_mode)) return failure("create directory", whole, EEXIST);
  return Status();
}

}  // namespace quorate::runtime
