// Requests to one server, over connections that are kept for a moment. Never retries, and follows
// no redirect.
#pragma once

#include <vector>

#include "objects/http.h"
#include "objects/url.h"
#include "runtime/env.h"
#include "runtime/tls_dialer.h"

namespace quorate::objects {

class HttpClient {
 public:
  HttpClient(runtime::Env& env, Endpoint endpoint, runtime::TlsDialer* tls);
  ~HttpClient() { close_idle(); }
  HttpClient(const HttpClient&) = delete;

  const Endpoint& endpoint() const { return endpoint_; }
  // Calls may overlap; each has a connection. kUnavailable: no whole answer came in time.
  runtime::Task<Result<HttpMessage>> send(const HttpMessage* request, size_t body_bytes_max,
                                          runtime::CancelToken cancel);

 private:
  using Connection = std::unique_ptr<runtime::Stream>;
  runtime::Task<Result<HttpMessage>> exchange(const HttpMessage* request, size_t body_bytes_max);
  runtime::Task<Result<Connection>> connection(runtime::CancelToken token);
  void keep(Connection connection);
  void close_idle();

  runtime::Env& env_;
  const Endpoint endpoint_;
  runtime::TlsDialer* const tls_;
  std::vector<Connection> idle_;
  runtime::TimerId idle_timer_ = 0;
};

}  // namespace quorate::objects
