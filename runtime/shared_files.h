// A directory of immutable files that other processes use too, perhaps over a network. Unlike the
// node's Disk it may be read-only, absent or stuck, and that holds up nothing else.
//
// Paths are relative, and no part begins with a dot. A call that is cancelled, destroyed or gives
// kUnavailable may still take effect.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "runtime/cancel.h"
#include "runtime/task.h"

namespace quorate::runtime {

class SharedFiles {
 public:
  virtual ~SharedFiles() = default;
  // With its parents; whole and durable. kAlreadyExists: the file has other bytes.
  virtual Task<Status> create(std::string path, Bytes content, CancelToken token) = 0;
  // Fewer bytes at the file's end. kNotFound: there is no such file.
  virtual Task<Result<Bytes>> read(std::string path, uint64_t offset, size_t length,
                                   CancelToken token) = 0;
  // The first `limit` of the wanted names, ascending. Those of directories get a '/' at their end.
  virtual Task<Result<std::vector<std::string>>> list(std::string directory,
                                                      bool (*wanted)(std::string_view name),
                                                      size_t limit, CancelToken token) = 0;
  // Also parents that it leaves empty, except the topmost. Succeeds if it is absent.
  virtual Task<Status> remove(std::string path, CancelToken token) = 0;
};

}  // namespace quorate::runtime
