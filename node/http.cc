#include "node/http.h"

#include <fmt/format.h>

// Boost 1.81 wrongly asserts that an empty chunked body does not pause before its last byte.
#define BOOST_DISABLE_ASSERTS
#include <boost/beast/http.hpp>
#include <sstream>
#include <utility>

#include "base/metrics.h"
#include "runtime/start_tls.h"

namespace quorate::node {
namespace {

namespace http = boost::beast::http;
constexpr size_t kRequestBytesMax = 16 << 10;
constexpr size_t kSlowClientsMax = 256, kPagesMax = 64;
constexpr auto kClientPatience = std::chrono::seconds(10);

// A histogram of times is kept as the counters NAME/BOUND, NAME/inf and NAME/sum, which sort in this
// order. Bounds and sum are microseconds. An event is in one bucket only, so that a scrape is
// consistent without a lock. `count` adds up the buckets.
std::string histogram_part(const std::string& name, const std::string& part, uint64_t value,
                           uint64_t* count) {
  if (part == "sum")
    return fmt::format("{0}_sum {1}.{2:06}\n{0}_count {3}\n", name, value / 1'000'000,
                       value % 1'000'000, std::exchange(*count, 0));
  *count += value;
  const std::string bound = part == "inf" ? "+Inf" : fmt::format("{:g}", std::stod(part) / 1e6);
  return fmt::format("{}_bucket{{le=\"{}\"}} {}\n", name, bound, *count);
}

std::string serialize_response(HttpResponse from) {
  http::response<http::string_body> response(static_cast<http::status>(from.code), 11,
                                             std::move(from.body));
  response.set(http::field::content_type, "text/plain; charset=utf-8");
  response.set(http::field::cache_control, "no-store");
  response.set("X-Content-Type-Options", "nosniff");
  if (from.code == 401) response.set(http::field::www_authenticate, "Bearer");
  for (const auto& [name, value] : from.headers) response.set(name, value);
  response.keep_alive(false);
  response.prepare_payload();
  std::ostringstream out;
  out << response;
  return std::move(out).str();
}

// A wait for a client. It ends after kClientPatience, or when newer ones need its place.
class ClientWait {
 public:
  ClientWait(runtime::Executor& executor, std::list<runtime::CancelSource>& all)
      : executor_(executor),
        all_(all),
        own_(all.emplace(all.end())),
        timer_(executor.schedule_after(kClientPatience, [this] {
          own_->cancel(deadline_exceeded("HTTP request timed out"));
        })) {
    if (all.size() > kSlowClientsMax)
      std::prev(own_, kSlowClientsMax)->cancel(resource_exhausted("too many slow HTTP clients"));
  }
  ~ClientWait() {
    executor_.cancel_timer(timer_);
    all_.erase(own_);
  }
  ClientWait(const ClientWait&) = delete;
  runtime::CancelToken token() const { return own_->token(); }

 private:
  runtime::Executor& executor_;
  std::list<runtime::CancelSource>& all_;
  const std::list<runtime::CancelSource>::iterator own_;
  const runtime::TimerId timer_;
};

// kInvalidArgument: it is malformed or too large.
runtime::Task<Result<HttpRequest>> read_request(runtime::Executor* executor,
                                                std::list<runtime::CancelSource>* slow,
                                                runtime::Stream* stream) {
  const ClientWait deadline(*executor, *slow);
  http::request_parser<http::string_body> parser;
  parser.header_limit(kRequestBytesMax);
  parser.body_limit(kRequestBytesMax);
  HttpRequest request;
  Bytes input;
  CO_RETURN_IF_ERROR(co_await stream->read(input, kRequestBytesMax, deadline.token()));
  if (input.starts_with(runtime::kTlsHandshakeByte)) {
    auto* tls = dynamic_cast<runtime::StartsTls*>(stream);
    if (tls == nullptr) co_return invalid_argument("bad request");
    auto handshake =
        tls->start_tls(runtime::TlsService::kHttp, std::exchange(input, {}), deadline.token());
    const Result<runtime::TlsClient> secured = co_await handshake;
    if (!secured.ok()) co_return secured.status();
    request.encrypted = true;
  }
  for (size_t used = input.size(); !parser.is_done(); input.erase(0, used)) {
    if (used == 0 || input.empty())
      CO_RETURN_IF_ERROR(co_await stream->read(input, kRequestBytesMax, deadline.token()));
    boost::system::error_code error;
    used = parser.put(boost::asio::buffer(input.data(), input.size()), error);
    if ((error && error != http::error::need_more) || input.size() > 2 * kRequestBytesMax)
      co_return invalid_argument("bad request");
  }
  auto& parsed = parser.get();
  request.client = stream->peer_address();
  // Browsers speak HTTP/1.1. nginx adds no header by default, but forwards with HTTP/1.0.
  request.proxied = parsed.version() < 11;
  for (const char* name : {"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host",
                           "X-Forwarded-Proto", "X-Real-IP"})
    request.proxied |= parsed.count(name) > 0;
  request.method = std::string(parsed.method_string());
  request.path = std::string(parsed.target().substr(0, parsed.target().find('?')));
  request.host = std::string(parsed[http::field::host]);
  request.origin = std::string(parsed[http::field::origin]);
  request.authorization = std::string(parsed[http::field::authorization]);
  request.body = std::move(parsed.body());
  co_return std::move(request);
}

}  // namespace

std::string prometheus_text(const Metrics& metrics) {
  std::string out, previous;
  uint64_t count = 0;
  for (const auto& s : metrics.samples()) {
    const std::string name = s.name.substr(0, s.name.find_first_of("/{"));
    const bool histogram = s.name[name.size()] == '/';
    if (std::exchange(previous, name) != name) {
      if (!s.help.empty()) out += "# HELP " + name + " " + s.help + "\n";
      const char* type = histogram ? "histogram" : name.ends_with("_total") ? "counter" : "gauge";
      out += "# TYPE " + name + " " + type + "\n";
    }
    if (s.name.ends_with("{}")) continue;
    out += histogram ? histogram_part(name, s.name.substr(name.size() + 1), s.value, &count)
                     : s.name + " " + std::to_string(s.value) + "\n";
  }
  return out;
}

HttpServer::HttpServer(runtime::Env& env, std::function<Status()> health)
    : env_(env), health_(std::move(health)), scope_(*env.executor) {}

HttpServer::~HttpServer() { scope_.cancel_all(); }

Status HttpServer::listen(const std::string& address) {
  ASSIGN_OR_RETURN(listener_, env_.network->listen_stream(address));
  scope_.spawn(accept_all());
  return Status();
}

runtime::Task<void> HttpServer::accept_all() {
  // Those that were dropped must get to close their sockets.
  constexpr uint64_t kAcceptsPerStep = 16;
  for (uint64_t n = 1;; ++n) {
    if (n % kAcceptsPerStep == 0) co_await runtime::yield(*env_.executor);
    auto stream = co_await listener_->accept({});
    if (!stream.ok()) co_return;
    scope_.spawn(serve(std::move(*stream)));
  }
}

runtime::Task<HttpResponse> HttpServer::answer(HttpRequest request) {
  if (request.path != "/metrics" && request.path != "/health" && request.path != "/live") {
    if (pages_ == kPagesMax) co_return HttpResponse(503, "too many requests\n");
    ++pages_;
    runtime::Task<HttpResponse> answering = page(std::move(request));
    HttpResponse response = co_await answering;
    --pages_;
    co_return std::move(response);
  }
  if (request.method != "GET") co_return HttpResponse(405, "only GET is served\n");
  if (request.path == "/live") co_return HttpResponse(200, "ok\n");
  const Status health = health_();
  if (request.path == "/metrics") {
    env_.metrics->counter("quorate_healthy", "1 if /health returns 200, else 0").set(health.ok());
    co_return HttpResponse(200, prometheus_text(*env_.metrics));
  }
  if (!health.ok()) co_return HttpResponse(503, health.message() + "\n");
  co_return HttpResponse(200, "ok\n" + (notices ? notices() : std::string()));
}

runtime::Task<void> HttpServer::serve(std::unique_ptr<runtime::Stream> stream) {
  Result<HttpRequest> request = co_await read_request(env_.executor, &slow_, stream.get());
  if (!request.ok() && request.status().code() != StatusCode::kInvalidArgument) co_return;
  HttpResponse response(400, "bad request\n");
  if (request.ok()) response = co_await answer(std::move(*request));
  const std::string bytes = serialize_response(std::move(response));
  const ClientWait deadline(*env_.executor, slow_);
  (void)co_await stream->write(bytes, deadline.token());
  stream->close();
}

}  // namespace quorate::node
