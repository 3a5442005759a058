#include "objects/s3_store.h"

namespace quorate::objects {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kComparedBytes = 4 << 20;  // at a time
// A page may be empty, or hold only names that are not ours.
constexpr size_t kPageEntriesMin = 16, kFruitlessPagesMax = 1000;

class S3Store final : public Store {
 public:
  S3Store(S3Client& client, Url url) : client_(client), url_(std::move(url)) {}

  Task<Status> create(std::string name, Bytes content, CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const Key key, key_of(url_.object_path(name)));
    const Key top{url_.bucket, url_.prefix};
    CO_RETURN_IF_ERROR(co_await client_.check_conditional_writes(top, cancel));
    const Status put = co_await client_.put_new(key, &content, cancel);
    if (put.code() != StatusCode::kAlreadyExists) co_return put;
    // It may be ours, from a try whose answer was lost.
    for (size_t at = 0; at <= content.size(); at += kComparedBytes) {
      const Result<Bytes> part = co_await client_.get(key, at, kComparedBytes, cancel);
      if (part.status().code() == StatusCode::kNotFound)
        co_return unavailable("object \"" + url() + "/" + name + "\" was removed as it was written",
                              sqlstate::kIoError);
      if (!part.ok()) co_return part.status();
      if (content.compare(at, kComparedBytes, *part) != 0) co_return url_.taken(name);
    }
    co_return Status();
  }

  Task<Result<Bytes>> get(std::string name, uint64_t offset, size_t length,
                          CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const Key key, key_of(url_.object_path(name)));
    Result<Bytes> part = co_await client_.get(key, offset, length, cancel);
    if (part.status().code() == StatusCode::kNotFound) co_return url_.absent(name);
    co_return std::move(part);
  }

  Task<Result<Listing>> list(std::string folder, size_t limit, CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const Key prefix, key_of(url_.folder_path(folder)));
    std::vector<std::string> entries;
    std::string token;
    for (size_t fruitless = 0; entries.size() < limit;) {
      const size_t before = entries.size(), asked = std::max(limit - before, kPageEntriesMin);
      CO_ASSIGN_OR_RETURN(const ListPage page, co_await client_.list(prefix, token, asked, cancel));
      CO_RETURN_IF_ERROR(append(page, prefix.path, entries));
      token = page.next;
      if (token.empty()) break;
      if (entries.size() == before && ++fruitless > kFruitlessPagesMax)
        co_return bad_list("does not end");
    }
    entries.resize(std::min(entries.size(), limit));
    co_return listing_of(std::move(entries));
  }

  Task<Status> remove(std::string name, CancelToken cancel) override {
    CO_ASSIGN_OR_RETURN(const Key key, key_of(url_.object_path(name)));
    co_return co_await client_.remove(key, cancel);
  }

  std::string url() const override { return url_.text(); }

 private:
  using Key = S3Client::Key;

  Result<Key> key_of(const Result<std::string>& path) const {
    if (!path.ok()) return path.status();
    return Key{url_.bucket, *path};
  }

  Status append(const ListPage& page, const std::string& prefix,
                std::vector<std::string>& entries) const {
    for (std::string_view entry : page.entries) {
      if (!entry.starts_with(prefix)) return bad_list("has a key from elsewhere");
      entry.remove_prefix(prefix.size());
      if (!is_name_part(entry.substr(0, entry.size() - entry.ends_with('/')))) continue;
      if (!entries.empty() && entry < entries.back()) return bad_list("is out of order");
      if (entries.empty() || entry != entries.back()) entries.emplace_back(entry);
    }
    return {};
  }

  Status bad_list(const char* why) const {
    return failed_precondition("the S3 server's list of \"" + url() + "\" " + why,
                               sqlstate::kIoError);
  }

  S3Client& client_;
  const Url url_;
};

}  // namespace

std::unique_ptr<Store> make_s3_store(S3Client& client, Url url) {
  return std::make_unique<S3Store>(client, std::move(url));
}

}  // namespace quorate::objects
