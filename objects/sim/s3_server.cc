#include "objects/sim/s3_server.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "objects/s3_answers.h"
#include "objects/signature.h"
#include "runtime/sync.h"

namespace quorate::objects {
namespace {

using runtime::Task;

constexpr char kServerAddress[] = "s3:9000";
constexpr size_t kUploadBytesMax = 256 << 20;
constexpr uint64_t kSkewMicrosMax = 15 * 60 * 1'000'000;

Credentials known_key() { return {"simulated", "simulated-secret"}; }
Task<Result<Credentials>> give_known_key() { co_return known_key(); }

HttpMessage error_answer(int status, std::string_view code) {
  return {.status = status, .body = fmt::format("<Error><Code>{}</Code></Error>", code)};
}

// As AWS answers to encoding-type=url.
std::string listed_key(const std::string& key, bool encoded) {
  if (!encoded) return key;
  return absl::StrReplaceAll(canonical_target(key), {{"%20", "+"}});
}

std::string parameter(std::string_view target, std::string_view name) {
  const size_t at = target.find(fmt::format("{}=", name));
  if (at == target.npos) return "";
  target.remove_prefix(at + name.size() + 1);
  return percent_decoded(target.substr(0, target.find('&')));
}

}  // namespace

class S3Server::Host {
 public:
  Host(runtime::SimWorld& world, S3Server& server)
      : server_(server),
        node_(world, kHost),
        listener_(node_.env().network->listen_stream(kServerAddress).value()) {
    scope_.spawn(accept());
  }

 private:
  bool chance(double p) { return p > 0 && random_.chance(p); }

  Task<void> accept() {
    for (;; ++server_.connections) {
      auto stream = co_await listener_->accept(never_);
      scope_.spawn(serve(std::move(*stream)));
    }
  }

  Task<void> serve(std::unique_ptr<runtime::Stream> stream) {
    while (true) {
      const auto parser = HttpParser::of_request(kUploadBytesMax);
      for (Bytes piece; !parser->done(); piece.clear()) {
        const Status read = co_await stream->read(piece, kUploadBytesMax, never_);
        if (!read.ok() || faults_.outage) co_return;
        CHECK(parser->feed(piece).ok());
      }
      ++server_.requests;
      if (chance(faults_.silence)) continue;
      if (parser->message.method != "GET" && chance(faults_.late_write)) {
        scope_.spawn(perform_late(std::move(parser->message)));
        co_return;
      }
      const HttpMessage answer = answer_to(std::move(parser->message));
      if (chance(faults_.lost_answer)) co_return;
      const Bytes whole = answer.head() + answer.body;
      BytesView sent = whole;
      if (chance(faults_.cut_body)) sent = sent.substr(0, random_.below(sent.size()));
      const Status written = co_await stream->write(sent, never_);
      if (!written.ok() || sent.size() < whole.size()) co_return;
    }
  }

  Task<void> perform_late(HttpMessage request) {
    const runtime::Duration delay(random_.between(0, faults_.late_max.count()));
    (void)co_await runtime::sleep_for(node_.executor(), delay, never_);
    answer_to(std::move(request));
  }

  HttpMessage answer_to(HttpMessage request) {
    if (chance(faults_.busy)) {
      static constexpr std::pair<int, const char*> kBusy[] = {{503, "SlowDown"},
                                                              {500, "InternalError"},
                                                              {429, "TooManyRequests"},
                                                              {409, "ConditionalRequestConflict"}};
      return std::apply(error_answer, kBusy[random_.below(std::size(kBusy))]);
    }
    if (const char* code = why_forbidden(request)) return error_answer(403, code);
    if (request.header(kHashHeader) != BodyHash().add(request.body).hex())
      return error_answer(400, "XAmzContentSHA256Mismatch");
    const std::string bucket = fmt::format("/{}", kBucket);
    if (request.target.starts_with(bucket + "?")) return list(request.target);
    if (!request.target.starts_with(bucket + "/")) return error_answer(404, "NoSuchBucket");
    const std::string key = percent_decoded(request.target.substr(bucket.size() + 1));
    if (request.method == "GET") return get(key, request.header("range"));
    if (request.method == "PUT") return put(key, std::move(request));
    CHECK(request.method == "DELETE");
    objects_.erase(key);
    return {.status = 204};
  }

  const char* why_forbidden(const HttpMessage& request) {
    HttpMessage head{request.method, request.target, 0, request.headers};
    head.headers.erase("authorization");
    head.headers.erase("content-length");
    if (request.header("authorization") != authorization(head, known_key(), StoresOptions().region))
      return "SignatureDoesNotMatch";
    const uint64_t now = node_.clock().wall_micros();
    const std::string date = request.header(kDateHeader);
    if (date < amz_date(now - kSkewMicrosMax) || date > amz_date(now + kSkewMicrosMax))
      return "RequestTimeTooSkewed";
    return nullptr;
  }

  HttpMessage put(const std::string& key, HttpMessage request) {
    // As in a bucket with Object Lock.
    if (request.header(kChecksumHeader).empty()) return error_answer(400, "InvalidRequest");
    if (request.header(kChecksumHeader) !=
        BodyHash(BodyHash::Kind::kMd5).add(request.body).base64())
      return error_answer(400, "BadDigest");
    if (request.header("if-none-match") == "*" && !faults_.ignores_conditions &&
        objects_.contains(key))
      return error_answer(412, "PreconditionFailed");
    if (faults_.full) return error_answer(507, "InsufficientStorage");
    objects_[key] = std::move(request.body);
    return {.status = 200};
  }

  HttpMessage get(const std::string& key, const std::string& range) {
    const auto found = objects_.find(key);
    if (found == objects_.end()) return error_answer(404, "NoSuchKey");
    const size_t size = found->second.size();
    const size_t first = std::stoul(range.substr(range.find('=') + 1));
    if (first >= size) return error_answer(416, "InvalidRange");
    const size_t last = std::min(std::stoul(range.substr(range.find('-') + 1)), size - 1);
    HttpMessage answer{.status = 206, .body = found->second.substr(first, last - first + 1)};
    answer.headers["content-range"] = fmt::format("bytes {}-{}/{}", first, last, size);
    if (chance(faults_.flipped_byte)) answer.body[random_.below(answer.body.size())] ^= 1;
    return answer;
  }

  // The token is the first key of the next page.
  HttpMessage list(const std::string& target) {
    const std::string prefix = parameter(target, "prefix");
    size_t room = std::stoul(parameter(target, "max-keys"));
    if (chance(faults_.short_page)) room = std::min(room, random_.below(3));
    const std::string first = percent_decoded(parameter(target, "continuation-token"));
    auto at = objects_.lower_bound(std::max(prefix, first));
    const auto more = [&] { return at != objects_.end() && at->first.starts_with(prefix); };
    const bool encoded = parameter(target, "encoding-type") == "url";
    std::string keys, folders, next;
    for (; room > 0 && more(); --room) {
      const size_t slash = at->first.find('/', prefix.size());
      if (slash == std::string::npos) {
        keys +=
            fmt::format("<Contents><Key>{}</Key></Contents>", listed_key((at++)->first, encoded));
        continue;
      }
      const std::string folder = at->first.substr(0, slash + 1);
      folders += fmt::format("<CommonPrefixes><Prefix>{}</Prefix></CommonPrefixes>",
                             listed_key(folder, encoded));
      at = objects_.lower_bound(prefix_successor(folder));
    }
    if (more())
      next = fmt::format("<NextContinuationToken>{}</NextContinuationToken>",
                         canonical_target(at->first));
    if (encoded) next += "<EncodingType>url</EncodingType>";
    return {.status = 200,
            .body = fmt::format(
                "<ListBucketResult><IsTruncated>{}</IsTruncated>{}{}{}</ListBucketResult>", more(),
                next, keys, folders)};
  }

  S3Server& server_;
  const S3Faults& faults_ = server_.faults;
  std::map<std::string, Bytes>& objects_ = server_.objects;
  runtime::SimNodeEnv node_;
  runtime::Random& random_ = *node_.env().random;
  const runtime::CancelToken never_;
  const std::unique_ptr<runtime::Listener> listener_;
  runtime::TaskScope scope_{node_.executor()};
};

StoresOptions S3Server::client_options() {
  return {.endpoint = fmt::format("http://{}", kServerAddress), .credentials = give_known_key};
}

S3Server::S3Server(runtime::SimWorld& world) : host_(std::make_unique<Host>(world, *this)) {}
S3Server::~S3Server() = default;

}  // namespace quorate::objects
