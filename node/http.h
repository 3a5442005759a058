// HTTP/1.1:  GET /health (200 when clients are served, else 503 and why not),  GET /live (always
// 200),  GET /metrics (Prometheus text), and the live page. A node with certificates also speaks
// HTTPS, on the same port.
//
// Requests are parsed by Boost.Beast. A header or body above
// 16 KiB is refused, and a client has ten seconds to send and ten to receive. When too many are
// waited for, the one that has been slow for longest is dropped: so /health always answers.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "runtime/env.h"
#include "runtime/sync.h"

namespace quorate::node {

struct HttpRequest {
  std::string method, path, host, origin, authorization, body;
  std::string client;  // HOST:PORT of the connection's other end
  bool encrypted = false;
  bool proxied = false;  // it shows signs of having come through a proxy
};

struct HttpResponse {
  HttpResponse(int code, std::string body) : code(code), body(std::move(body)) {}
  int code;
  std::string body;
  std::map<std::string, std::string> headers;
};

// What /metrics returns.
std::string prometheus_text(const Metrics& metrics);

class HttpServer {
 public:
  HttpServer(runtime::Env& env, std::function<Status()> health);
  ~HttpServer();
  // What /health of a healthy node says beyond "ok": whole lines. May be null.
  std::function<std::string()> notices;
  // Answers all other paths.
  std::function<runtime::Task<HttpResponse>(HttpRequest)> page;
  Status listen(const std::string& address);

 private:
  runtime::Task<void> accept_all();
  runtime::Task<void> serve(std::unique_ptr<runtime::Stream> stream);
  runtime::Task<HttpResponse> answer(HttpRequest request);

  runtime::Env& env_;
  std::function<Status()> health_;
  std::unique_ptr<runtime::Listener> listener_;
  std::list<runtime::CancelSource> slow_;  // of clients that are waited for, the oldest first
  size_t pages_ = 0;                       // being answered
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
