// Health and metrics over HTTP/1.1:  GET /health (200 when clients are served, else 503 and why
// not),  GET /metrics (Prometheus text). Requests are parsed by Boost.Beast; anything larger than
// 16 KiB is refused, a client has ten seconds, and at most 64 are served at once.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runtime/env.h"
#include "runtime/sync.h"

namespace quorate::node {

class HttpServer {
 public:
  HttpServer(runtime::Env& env, std::function<Status()> health);
  ~HttpServer();
  // What /health of a healthy node says beyond "ok": whole lines. May be null.
  std::function<std::string()> notices;
  Status listen(const std::string& address);

 private:
  runtime::Task<void> accept_all();
  runtime::Task<void> serve(std::unique_ptr<runtime::Stream> stream);
  std::string answer(const std::string& target, int* code) const;

  runtime::Env& env_;
  std::function<Status()> health_;
  std::unique_ptr<runtime::Listener> listener_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
