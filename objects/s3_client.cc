#include "objects/s3_client.h"

#include <fmt/format.h>

#include "objects/signature.h"
#include "runtime/sync.h"

namespace quorate::objects {
namespace {

using runtime::CancelToken;
using runtime::Duration;
using runtime::Task;

// No try begins later than this after the first failure.
constexpr Duration kRetryTime = std::chrono::seconds(30);
constexpr Duration kPauseMin = std::chrono::milliseconds(50), kPauseMax = std::chrono::seconds(4);
constexpr size_t kErrorBytesMax = 64 << 10, kPageBytesMax = 4 << 20, kPageEntriesMax = 1000;
constexpr uint64_t kObjectBytesMax = uint64_t{5} << 30;  // of one PUT in S3
constexpr size_t kHashedInPlaceBytesMax = 64 << 10, kHashStepBytes = 2 << 20;

}  // namespace

struct S3Client::Call {
  Call(const char* method, const Key& key)
      : request{method, canonical_target(fmt::format("/{}/{}", key.bucket, key.path))},
        bucket(key.bucket) {}

  Status status_of(const HttpMessage& answer) const {
    return status_of_answer(answer, bucket, credentials);
  }

  HttpMessage request;
  std::string bucket;
  Credentials credentials;  // of the last try
  size_t answer_bytes_max = kErrorBytesMax;
  std::function<Status(HttpMessage answer)> take = std::bind_front(&Call::status_of, this);
};

Task<Status> S3Client::put_new(Key key, Bytes* content, CancelToken cancel) {
  Call call("PUT", key);
  call.request.headers["if-none-match"] = '*';
  call.request.body.swap(*content);
  const Status put = co_await perform(&call, cancel);
  call.request.body.swap(*content);
  co_return put;
}

Task<Result<Bytes>> S3Client::get(Key key, uint64_t offset, size_t length, CancelToken cancel) {
  offset = std::min(offset, kObjectBytesMax);
  const size_t asked = std::clamp<size_t>(length, 1, kObjectBytesMax);  // no range is empty
  Bytes part;
  Call call("GET", key);
  call.request.headers["range"] = fmt::format("bytes={}-{}", offset, offset + asked - 1);
  call.answer_bytes_max = std::max(asked, kErrorBytesMax);
  call.take = [&](HttpMessage answer) -> Status {
    if (answer.status == 416) return {};  // the object ends before `offset`
    RETURN_IF_ERROR(call.status_of(answer));
    ASSIGN_OR_RETURN(part, requested_part(std::move(answer), offset, asked));
    return {};
  };
  CO_RETURN_IF_ERROR(co_await perform(&call, cancel));
  if (length == 0) part.clear();
  co_return std::move(part);
}

Task<Result<ListPage>> S3Client::list(Key prefix, std::string token, size_t limit,
                                      CancelToken cancel) {
  std::map<std::string, std::string> query = {
      {"list-type", "2"},
      {"delimiter", "/"},
      {"encoding-type", "url"},  // others' keys may have characters that XML cannot hold
      {"prefix", prefix.path},
      {"max-keys", std::to_string(std::min(limit, kPageEntriesMax))}};
  if (!token.empty()) query["continuation-token"] = token;
  ListPage page;
  Call call("GET", prefix);
  call.request.target = canonical_target(fmt::format("/{}", prefix.bucket), query);
  call.answer_bytes_max = kPageBytesMax;
  call.take = [&](HttpMessage answer) -> Status {
    RETURN_IF_ERROR(call.status_of(answer));
    ASSIGN_OR_RETURN(page, ListPage::parse(answer.body));
    return {};
  };
  CO_RETURN_IF_ERROR(co_await perform(&call, cancel));
  co_return std::move(page);
}

Task<Status> S3Client::remove(Key key, CancelToken cancel) {
  Call call("DELETE", key);
  const Status removed = co_await perform(&call, cancel);
  if (removed.code() == StatusCode::kNotFound) co_return Status();
  co_return removed;
}

Task<Status> S3Client::check_conditional_writes(Key prefix, CancelToken cancel) {
  if (checked_buckets_.contains(prefix.bucket)) co_return Status();
  Bytes random(8, 0);
  env_.entropy(random.data(), random.size());
  const Key probe{prefix.bucket, prefix.path + ".probe-" + to_hex(random)};
  Status put = co_await put_new(probe, &random, cancel);
  if (put.ok()) put = co_await put_new(probe, &random, cancel);
  if (!put.ok() && put.code() != StatusCode::kAlreadyExists) co_return put;
  (void)co_await remove(probe, cancel);  // if it stays, lists skip it
  if (put.ok())
    co_return failed_precondition(
        "the S3 server ignores If-None-Match, so backups could overwrite each other",
        sqlstate::kFeatureNotSupported);
  checked_buckets_.insert(prefix.bucket);
  co_return Status();
}

Task<Status> S3Client::perform(Call* call, CancelToken cancel) {
  co_await add_hashes(&call->request);
  const std::string server = "the S3 server at " + http_.endpoint().address;
  runtime::Instant give_up = runtime::Instant::never();
  for (Duration pause = kPauseMin;; pause = std::min(2 * pause, kPauseMax)) {
    CO_ASSIGN_OR_RETURN(call->credentials, co_await options_.credentials());
    sign(call->request, call->credentials);
    Result<HttpMessage> answer =
        co_await http_.send(&call->request, call->answer_bytes_max, cancel);
    CO_RETURN_IF_ERROR(cancel.status());
    Status outcome = answer.status();
    if (outcome.code() == StatusCode::kFailedPrecondition)
      co_return failed_precondition("could not connect to " + server + ": " + outcome.message(),
                                    sqlstate::kIoError);
    if (answer.ok()) outcome = call->take(std::move(*answer));
    if (answer.ok() && outcome.code() != StatusCode::kUnavailable) co_return outcome;

    give_up = std::min(give_up, env_.executor->now() + kRetryTime);
    const runtime::Instant next =
        env_.executor->now() + Duration(env_.random->between(pause.count() / 2, pause.count()));
    if (next > give_up)
      co_return unavailable(server + " is unavailable: " + outcome.message(), sqlstate::kIoError);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_until(*env_.executor, next, cancel));
  }
}

// A bucket with Object Lock refuses a PUT without a checksum, although the signature has a hash.
// Content-MD5 is the one that every server knows.
Task<void> S3Client::add_hashes(HttpMessage* request) {
  BodyHash hash, checksum(BodyHash::Kind::kMd5);
  const auto add = [&](BytesView bytes) {
    hash.add(bytes);
    checksum.add(bytes);
  };
  BytesView body = request->body;
  while (body.size() > kHashedInPlaceBytesMax) {
    const BytesView step = body.substr(0, kHashStepBytes);
    body.remove_prefix(step.size());
    Task<void> hashing = env_.disk->run_computing([&add, step] { add(step); });
    co_await hashing;
  }
  add(body);
  request->headers[kHashHeader] = hash.hex();
  if (request->method == "PUT") request->headers[kChecksumHeader] = checksum.base64();
}

void S3Client::sign(HttpMessage& request, const Credentials& credentials) {
  request.headers.erase("authorization");
  request.headers.erase("x-amz-security-token");
  if (!credentials.session_token.empty())
    request.headers["x-amz-security-token"] = credentials.session_token;
  request.headers["host"] = http_.endpoint().host;
  request.headers[kDateHeader] = amz_date(env_.clock->wall_micros());
  request.headers.emplace("authorization", authorization(request, credentials, options_.region));
}

}  // namespace quorate::objects
