#include "objects/stores.h"

#include "objects/directory_store.h"
#include "objects/s3_store.h"

namespace quorate::objects {
namespace {

class NodeStores final : public Stores {
 public:
  NodeStores(runtime::Env& env, StoresOptions options) : env_(env), options_(std::move(options)) {}

  Result<std::unique_ptr<Store>> open(std::string_view text) override {
    ASSIGN_OR_RETURN(Url url, Url::parse(text));
    if (url.bucket.empty()) {
      if (options_.directory == nullptr)
        return failed_precondition("file:// needs --backup-dir on every node");
      return make_directory_store(*options_.directory, std::move(url));
    }
    if (options_.endpoint.empty())
      return failed_precondition("s3:// needs --s3-endpoint on every node");
    if (!options_.credentials)
      return failed_precondition(
          "s3:// needs --s3-credentials, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, on every "
          "node");
    if (!s3_) {
      ASSIGN_OR_RETURN(Endpoint endpoint, Endpoint::parse(options_.endpoint));
      s3_.emplace(env_, std::move(endpoint), options_);
    }
    return make_s3_store(*s3_, std::move(url));
  }

 private:
  runtime::Env& env_;
  const StoresOptions options_;
  std::optional<S3Client> s3_;
};

}  // namespace

std::unique_ptr<Stores> make_stores(runtime::Env& env, StoresOptions options) {
  return std::make_unique<NodeStores>(env, std::move(options));
}

}  // namespace quorate::objects
