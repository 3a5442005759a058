#include "objects/http_client.h"

#include "runtime/until_cancelled.h"

namespace quorate::objects {
namespace {

using runtime::CancelToken;
using runtime::Task;

// A request fails unless each piece moves in this time, so a trickle ends too.
constexpr size_t kPieceBytes = 64 << 10;
constexpr std::chrono::seconds kPiecePatience(20);
constexpr size_t kIdleConnectionsMax = 8;
constexpr std::chrono::seconds kIdleTime(5);

// Cancels its token when a transfer stalls.
class StallTimer {
 public:
  explicit StallTimer(runtime::Executor& executor) : executor_(executor) { start(); }
  ~StallTimer() { executor_.cancel_timer(timer_); }
  StallTimer(const StallTimer&) = delete;

  CancelToken token() const { return source_.token(); }
  // Also lets others run: a fast peer never makes a stream wait.
  Task<void> moved(size_t bytes) {
    bytes_ += bytes;
    if (bytes_ < kPieceBytes) co_return;
    executor_.cancel_timer(timer_);
    start();
    co_await runtime::yield(executor_);
  }

 private:
  void start() {
    bytes_ = 0;
    timer_ = executor_.schedule_after(kPiecePatience, [this] {
      source_.cancel(unavailable("the request timed out", sqlstate::kConnectionFailure));
    });
  }

  runtime::Executor& executor_;
  runtime::CancelSource source_;
  runtime::TimerId timer_ = 0;
  size_t bytes_ = 0;
};

// If it fails, the reader meets the same error, or an answer that tells why.
Task<void> write_request(runtime::Stream* stream, const HttpMessage* request, StallTimer* timer,
                         bool* written) {
  const CancelToken token = timer->token();
  const Bytes head = request->head();
  BytesView piece = head, rest = request->body;
  while (!piece.empty()) {
    const Status sent = co_await stream->write(piece, token);
    if (!sent.ok()) co_return;
    *written = rest.empty();
    co_await timer->moved(piece.size());
    piece = rest.substr(0, kPieceBytes);
    rest.remove_prefix(piece.size());
  }
}

Task<Status> read_answer(runtime::Stream* stream, HttpParser* parser, StallTimer* timer) {
  const CancelToken token = timer->token();
  for (Bytes piece; !parser->done(); piece.clear()) {
    const Status read = co_await stream->read(piece, kPieceBytes, token);
    if (read.code() == StatusCode::kNotFound) co_return parser->end_of_stream();
    CO_RETURN_IF_ERROR(read);
    CO_RETURN_IF_ERROR(parser->feed(piece));
    co_await timer->moved(piece.size());
  }
  co_return Status();
}

}  // namespace

HttpClient::HttpClient(runtime::Env& env, Endpoint endpoint, runtime::TlsDialer* tls)
    : env_(env), endpoint_(std::move(endpoint)), tls_(tls) {
  CHECK(tls != nullptr || !endpoint_.tls);
}

Task<Result<HttpMessage>> HttpClient::send(const HttpMessage* request, size_t body_bytes_max,
                                           CancelToken cancel) {
  return runtime::until_cancelled(*env_.executor, exchange(request, body_bytes_max), cancel);
}

Task<Result<HttpMessage>> HttpClient::exchange(const HttpMessage* request, size_t body_bytes_max) {
  StallTimer timer(*env_.executor);
  Task<Result<Connection>> connecting = connection(timer.token());
  CO_ASSIGN_OR_RETURN(Connection stream, co_await connecting);
  const std::unique_ptr<HttpParser> parser = HttpParser::of_answer(body_bytes_max);
  // Side by side: a server may refuse an upload at its head, and read no further.
  bool written = false;
  runtime::TaskScope writer(*env_.executor);
  writer.spawn_now(write_request(stream.get(), request, &timer, &written));
  const Status read = co_await read_answer(stream.get(), parser.get(), &timer);
  writer.cancel_all();
  if (!read.ok()) {
    close_idle();  // they are older, and probably dead too
    co_return read;
  }
  const int status = parser->message.status;
  if (written && parser->reusable() && status >= 200 && status < 500) keep(std::move(stream));
  co_return std::move(parser->message);
}

Task<Result<HttpClient::Connection>> HttpClient::connection(CancelToken token) {
  if (!idle_.empty()) {
    Connection kept = std::move(idle_.back());
    idle_.pop_back();
    co_return std::move(kept);
  }
  Result<Connection> plain = co_await env_.network->connect_stream(endpoint_.address, token);
  if (plain.status().code() == StatusCode::kDeadlineExceeded)
    co_return unavailable("could not connect in time", sqlstate::kConnectionFailure);
  if (!plain.ok() || !endpoint_.tls) co_return std::move(plain);
  Task<Result<Connection>> handshake = tls_->encrypt(std::move(*plain), token);
  co_return co_await handshake;
}

void HttpClient::keep(Connection connection) {
  if (idle_.size() < kIdleConnectionsMax) idle_.push_back(std::move(connection));
  if (idle_timer_ != 0) env_.executor->cancel_timer(idle_timer_);
  idle_timer_ = env_.executor->schedule_after(kIdleTime, [this] {
    idle_timer_ = 0;
    idle_.clear();
  });
}

void HttpClient::close_idle() {
  if (idle_timer_ != 0) env_.executor->cancel_timer(std::exchange(idle_timer_, 0));
  idle_.clear();
}

}  // namespace quorate::objects
