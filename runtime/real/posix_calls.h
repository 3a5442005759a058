// Blocking calls of the host's file system. Beside a descriptor, `path` is for the error.
#pragma once

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::runtime {

// For the node's own disk, where nothing is tried again.
Status errno_status(std::string_view what, const std::string& path, int error);
using ErrnoStatus = decltype(&errno_status);

std::string parent_of(const std::string& path);
Status sync_directory(const std::string& path, ErrnoStatus failure = errno_status);
// Whether the call that has just failed is to be made again.
bool call_again(int fd);
Status write_all(int fd, uint64_t offset, BytesView bytes, const std::string& path,
                 ErrnoStatus failure = errno_status);
Result<Bytes> read_some(int fd, uint64_t offset, size_t length, bool direct,
                        const std::string& path, ErrnoStatus failure = errno_status);
// Makes `path` below `root` with its parents; each new name is synced before the next.
Status make_directories(const std::string& root, const std::string& path,
                        ErrnoStatus failure = errno_status);

}  // namespace quorate::runtime
