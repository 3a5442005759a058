#include "server/object_storage.h"

#include <cstdlib>

#include "objects/url.h"
#include "runtime/real/posix_shared_files.h"
#include "runtime/real/tls_client.h"
#include "server/auth_files.h"

namespace quorate::server {
namespace {

Result<objects::Credentials> keys_of_file(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, read_auth_file(path));
  Result<objects::Credentials> keys = objects::Credentials::parse(text);
  if (!keys.ok()) return keys.status().with_context(path);
  return keys;
}

objects::Credentials keys_of_environment() {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return value != nullptr ? value : "";
  };
  return {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
          variable("AWS_SESSION_TOKEN")};
}

class ObjectStorage final : public objects::Stores {
 public:
  explicit ObjectStorage(runtime::Env& env) : env_(env) {}

  Status configure(const ObjectStorageFlags& flags) {
    objects::StoresOptions options{.endpoint = flags.endpoint, .region = flags.region};
    if (!flags.endpoint.empty()) RETURN_IF_ERROR(configure_s3(flags));
    if (!keys_.key_id.empty()) options.credentials = [this] { return present_keys(); };
    if (!flags.directory.empty()) directory_ = runtime::open_shared_files(env_, flags.directory);
    options.directory = directory_.get();
    options.tls = tls_.get();
    stores_ = objects::make_stores(env_, std::move(options));
    return {};
  }

  Result<std::unique_ptr<objects::Store>> open(std::string_view url) override {
    next_reading_ = {};  // a statement sees the keys that were stored just before it
    return stores_->open(url);
  }

 private:
  static constexpr std::chrono::seconds kReadingPeriod{1};

  Status configure_s3(const ObjectStorageFlags& flags) {
    ASSIGN_OR_RETURN(const objects::Endpoint endpoint, objects::Endpoint::parse(flags.endpoint));
    if (!objects::is_name_part(flags.region))
      return invalid_argument("--s3-region must be a name such as eu-central-1");
    if (endpoint.tls) {
      ASSIGN_OR_RETURN(tls_, runtime::make_tls_dialer({}));
    }
    keys_file_ = flags.credentials_file;
    if (!keys_file_.empty()) {
      ASSIGN_OR_RETURN(keys_, keys_of_file(keys_file_));
      return {};
    }
    keys_ = keys_of_environment();
    const Status usable = keys_.key_id.empty() ? Status() : keys_.check();
    return usable.ok() ? usable : usable.with_context("the AWS_ variables");
  }

  // A file that is being replaced may be absent or empty. Then the last keys stay.
  runtime::Task<Result<objects::Credentials>> present_keys() {
    if (keys_file_.empty() || env_.executor->now() < next_reading_) co_return keys_;
    Result<objects::Credentials> read = keys_;
    runtime::Task<void> reading = env_.disk->run_blocking([&] { read = keys_of_file(keys_file_); });
    co_await reading;
    next_reading_ = env_.executor->now() + kReadingPeriod;
    if (read.ok()) keys_ = *read;
    if (std::exchange(readable_, read.ok()) && !read.ok())
      env_.log.warning("--s3-credentials not reloaded: {}", read.status().message());
    co_return keys_;
  }

  runtime::Env& env_;
  std::string keys_file_;
  objects::Credentials keys_;
  runtime::Instant next_reading_;
  bool readable_ = true;
  std::unique_ptr<runtime::SharedFiles> directory_;
  std::unique_ptr<runtime::TlsDialer> tls_;
  std::unique_ptr<objects::Stores> stores_;
};

}  // namespace

Result<std::unique_ptr<objects::Stores>> open_object_storage(runtime::Env& env,
                                                             const ObjectStorageFlags& flags) {
  auto storage = std::make_unique<ObjectStorage>(env);
  RETURN_IF_ERROR(storage->configure(flags));
  return std::unique_ptr<objects::Stores>(std::move(storage));
}

}  // namespace quorate::server
