// The four requests that we make of S3: signed, and repeated for a while if they fail.
// Errors are those of objects/s3_answers.h.
#pragma once

#include <set>

#include "objects/http_client.h"
#include "objects/s3_answers.h"
#include "objects/stores.h"

namespace quorate::objects {

class S3Client {
 public:
  struct Key {
    std::string bucket, path;
  };

  S3Client(runtime::Env& env, Endpoint endpoint, const StoresOptions& options)
      : env_(env), options_(options), http_(env, std::move(endpoint), options.tls) {}

  // kAlreadyExists also if an earlier try of this call made it. Borrows `content` until it returns.
  runtime::Task<Status> put_new(Key key, Bytes* content, runtime::CancelToken cancel);
  runtime::Task<Result<Bytes>> get(Key key, uint64_t offset, size_t length,
                                   runtime::CancelToken cancel);
  // `token` is the last page's, or empty.
  runtime::Task<Result<ListPage>> list(Key prefix, std::string token, size_t limit,
                                       runtime::CancelToken cancel);
  runtime::Task<Status> remove(Key key, runtime::CancelToken cancel);

  // Fails if the server lets put_new() overwrite. Tries that under `prefix`, once for a bucket.
  runtime::Task<Status> check_conditional_writes(Key prefix, runtime::CancelToken cancel);

 private:
  struct Call;
  runtime::Task<Status> perform(Call* call, runtime::CancelToken cancel);
  runtime::Task<void> add_hashes(HttpMessage* request);
  void sign(HttpMessage& request, const Credentials& credentials);

  runtime::Env& env_;
  const StoresOptions& options_;
  HttpClient http_;
  std::set<std::string> checked_buckets_;
};

}  // namespace quorate::objects
