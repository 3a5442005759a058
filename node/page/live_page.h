// The server's side of the live page (docs/page.md): who is let in, and what is answered.
//
//   GET  /          the page, which holds no data
//   POST /api/feed  a node's Feed; another node's is fetched by RPC
//   POST /api/demo  a command of `quorate demo`
//   POST /api/sql   SQL, in a demo only
#pragma once

#include <string>

#include "node/http.h"
#include "node/page/feed.h"

namespace quorate::pgwire {
class PgListener;
}

namespace quorate::node {

class ActivityService;
struct NodeOptions;

// Made from page/ at build time.
extern const std::string_view kLivePage;

// Of HOST:PORT.
bool is_loopback(const std::string& address);

class LivePage {
 public:
  static constexpr const char* kTokenFile = "page-token";

  // A node without an HTTP server has one too, to answer other nodes.
  LivePage(KvNode& kv, MessageTap& tap, const NodeOptions& options);

  // Reads the token from the data directory, or writes a new one.
  runtime::Task<void> load_token();
  // Before the listener accepts clients.
  void attach(sql::NodeServices& services, ActivityService& activity, pgwire::PgListener& listener,
              const sql::JobRunner& jobs, const replication::Slots& slots);
  runtime::Task<HttpResponse> answer(HttpRequest request);

 private:
  bool needs_token() const;
  runtime::Task<bool> is_own_origin(const HttpRequest* request);
  runtime::Task<Result<std::string>> call(const HttpRequest* request);
  runtime::Task<Result<std::string>> feed(FeedRequest request);
  runtime::Task<Result<Bytes>> on_feed(Bytes request);

  KvNode& kv_;
  const NodeOptions& options_;
  Feed feed_;
  ActivityService* activity_ = nullptr;
  pgwire::PgListener* listener_ = nullptr;
  std::string token_;  // empty: none is accepted
};

}  // namespace quorate::node
