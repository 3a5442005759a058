#include "objects/directory_store.h"

namespace quorate::objects {
namespace {

using runtime::CancelToken;
using runtime::Task;

class DirectoryStore final : public Store {
 public:
  DirectoryStore(runtime::SharedFiles& files, Url url) : files_(files), url_(std::move(url)) {}

  Task<Status> create(std::string name, Bytes content, CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const std::string path, url_.object_path(name));
    Task<Status> creating = files_.create(path, std::move(content), cancel);
    const Status made = co_await creating;
    if (made.code() == StatusCode::kAlreadyExists) co_return url_.taken(name);
    co_return made;
  }
  Task<Result<Bytes>> get(std::string name, uint64_t offset, size_t length,
                          CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const std::string path, url_.object_path(name));
    Result<Bytes> part = co_await files_.read(path, offset, length, cancel);
    if (part.status().code() == StatusCode::kNotFound) co_return url_.absent(name);
    co_return std::move(part);
  }
  Task<Result<Listing>> list(std::string folder, size_t limit, CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(std::string path, url_.folder_path(folder));
    path.pop_back();
    CO_ASSIGN_OR_RETURN(auto entries, co_await files_.list(path, is_name_part, limit, cancel));
    co_return listing_of(std::move(entries));
  }
  Task<Status> remove(std::string name, CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const std::string path, url_.object_path(name));
    co_return co_await files_.remove(path, cancel);
  }
  std::string url() const override { return url_.text(); }

 private:
  runtime::SharedFiles& files_;
  const Url url_;
};

}  // namespace

std::unique_ptr<Store> make_directory_store(runtime::SharedFiles& files, Url url) {
  return std::make_unique<DirectoryStore>(files, std::move(url));
}

}  // namespace quorate::objects
