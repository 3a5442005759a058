// A Store over a map, which tests may read and change. It never waits.
#pragma once

#include <map>

#include "objects/store.h"

namespace quorate::objects {

class MemoryStore : public Store {
 public:
  runtime::Task<Status> create(std::string name, Bytes content, runtime::CancelToken) override {
    bytes_written += content.size();
    if (objects.emplace(name, content).first->second == content) co_return Status();
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kIoError, name + " exists");
  }
  runtime::Task<Result<Bytes>> get(std::string name, uint64_t offset, size_t length,
                                   runtime::CancelToken) override {
    ++gets;
    const auto found = objects.find(name);
    if (found == objects.end()) co_return not_found(name + " does not exist");
    Bytes part = found->second.substr(std::min(offset, found->second.size()), length);
    bytes_read += part.size();
    co_return std::move(part);
  }
  runtime::Task<Result<Listing>> list(std::string folder, size_t limit,
                                      runtime::CancelToken) override {
    if (!folder.empty() && !folder.ends_with('/')) folder += '/';
    Listing out;
    auto at = objects.lower_bound(folder);
    for (; limit > 0 && at != objects.end() && at->first.starts_with(folder); --limit) {
      const size_t slash = at->first.find('/', folder.size());
      if (slash == std::string::npos) {
        out.objects.push_back((at++)->first.substr(folder.size()));
      } else {
        out.folders.push_back(at->first.substr(folder.size(), slash - folder.size()));
        at = objects.lower_bound(prefix_successor(at->first.substr(0, slash + 1)));
      }
    }
    std::ranges::sort(out.folders);
    co_return std::move(out);
  }
  runtime::Task<Status> remove(std::string name, runtime::CancelToken) override {
    objects.erase(name);
    co_return Status();
  }
  std::string url() const override { return "memory://test"; }

  std::map<std::string, Bytes> objects;
  uint64_t gets = 0, bytes_read = 0, bytes_written = 0;
};

}  // namespace quorate::objects
