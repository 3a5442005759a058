#include "node/page/live_page.h"

#include <sstream>

#include "base/proto.h"
#include "node/node.h"
#include "node/page/try_sql.h"
#include "range/wire/rpc_methods.h"
#include "runtime/contain.h"
#include "values/types/password.h"

namespace quorate::node {
namespace {

constexpr size_t kTokenBytes = 16;
constexpr auto kRelayPatience = std::chrono::milliseconds(1500);

std::string host_of(const std::string& address) {
  return address.ends_with(']') ? address : address.substr(0, address.rfind(':'));
}

// The page's policy allows one script, by its hash.
HttpResponse page_response() {
  constexpr std::string_view kOpen = "<script>", kPlace = "@HASH@";
  const size_t begin = kLivePage.find(kOpen) + kOpen.size();
  const std::string_view script = kLivePage.substr(begin, kLivePage.rfind("</script>") - begin);
  HttpResponse out(200, std::string(kLivePage));
  out.body.replace(out.body.find(kPlace), kPlace.size(),
                   sql::scram::to_base64(sql::scram::sha256(script)));
  out.headers["Content-Type"] = "text/html; charset=utf-8";
  out.headers["Content-Security-Policy"] = "frame-ancestors 'none'";
  return out;
}

// Whether the request has crossed a network in the clear. A loopback name in Host is the near end of
// a tunnel, and what lies in front of a proxy is the proxy's concern.
bool came_in_the_clear(const HttpRequest& request) {
  return !request.encrypted && !request.proxied && !is_loopback(request.host) &&
         !is_loopback(request.client);
}

HttpResponse refer_to_https(const HttpRequest& request) {
  if (request.path != "/" || request.host.empty())
    return HttpResponse(403, "this node serves the live page only over HTTPS\n");
  HttpResponse out(307, "");
  out.headers["Location"] = "https://" + request.host + "/";
  return out;
}

// Lets the page of another node read it.
HttpResponse shared_with(const std::string& origin, HttpResponse response) {
  if (origin.empty()) return response;
  response.headers["Access-Control-Allow-Origin"] = origin;
  response.headers["Access-Control-Allow-Headers"] = "Authorization";
  response.headers["Access-Control-Max-Age"] = "600";
  return response;
}

}  // namespace

bool is_loopback(const std::string& address) {
  const std::string host = host_of(address);
  return host == "localhost" || host == "[::1]" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

LivePage::LivePage(KvNode& kv, MessageTap& tap, const NodeOptions& options)
    : kv_(kv), options_(options), feed_(kv, tap) {
  kv_.rpc().handle(range::Method::kFeed,
                   [this](runtime::PeerId, Bytes r) { return on_feed(std::move(r)); });
}

runtime::Task<void> LivePage::load_token() {
  runtime::Env& env = kv_.env();
  const std::string file = kTokenFile;
  const Result<Bytes> stored = co_await env.disk->read_file(file);
  if (stored.ok()) token_ = stored->substr(0, stored->find_first_of("\r\n"));
  if (token_.size() >= 2 * kTokenBytes) co_return;
  Bytes random(kTokenBytes, 0);
  env.entropy(random.data(), random.size());
  token_ = to_hex(random);
  const Bytes line = token_ + "\n";
  const Status saved = co_await env.disk->write_file(file, line);
  if (!saved.ok()) env.log.warning("could not write {}: {}", file, saved.message());
}

void LivePage::attach(sql::NodeServices& services, ActivityService& activity,
                      pgwire::PgListener& listener, const sql::JobRunner& jobs,
                      const replication::Slots& slots) {
  feed_.jobs = &jobs;
  feed_.slots = &slots;
  feed_.services = &services;
  activity_ = &activity;
  listener_ = &listener;
  listener.host().options.sampler = &feed_.sampler;
  listener.host().options.finished = finished_counter(kv_.env());
}

// An address beyond loopback may have been opened for Prometheus only.
bool LivePage::needs_token() const {
  return options_.auth.rules || !is_loopback(options_.http_listen);
}

runtime::Task<bool> LivePage::is_own_origin(const HttpRequest* request) {
  constexpr std::string_view kLocalhost = "localhost";
  const std::string_view scheme = request->encrypted ? "https://" : "http://";
  if (request->origin.empty()) co_return true;
  if (!request->origin.starts_with(scheme)) co_return false;
  const std::string named = request->origin.substr(scheme.size());
  if (named == request->host) co_return true;
  const std::string numeric =
      host_of(named) == kLocalhost ? "127.0.0.1" + named.substr(kLocalhost.size()) : named;
  if (!is_loopback(named) || named == host_of(named)) co_return false;
  if (kv_.started()) {
    for (const auto& [id, node] : kv_.cluster().nodes())
      if (node.http_address == named || node.http_address == numeric) co_return true;
  }
  if (options_.demo == nullptr) co_return false;
  // A node that restarted in a partition has not heard of the others.
  const std::vector<std::string> words(1, "state");
  const Result<std::string> state = co_await options_.demo->run(kv_.env().executor, words);
  co_return state.ok() && state->find(json_text(numeric)) != std::string::npos;
}

runtime::Task<HttpResponse> LivePage::answer(HttpRequest request) {
  if (options_.auth.has_tls && came_in_the_clear(request)) co_return refer_to_https(request);
  if (request.path == "/" && request.method == "GET") co_return page_response();
  if (!request.path.starts_with("/api/"))
    co_return HttpResponse(404, "try /, /health or /metrics\n");
  if (request.method == "OPTIONS") co_return shared_with(request.origin, HttpResponse(200, ""));
  if (request.method != "POST") co_return HttpResponse(405, "only POST is served\n");
  // A browser never adds the token by itself, so with it any host and origin will do.
  if (token_.empty() || !sql::scram::same(request.authorization, "Bearer " + token_)) {
    // Any other name could be a web site's own, pointed at this machine (DNS rebinding).
    if (needs_token() || request.proxied || !is_loopback(request.host))
      co_return HttpResponse(401, "the token in the node's file page-token is required\n");
    const bool own = co_await is_own_origin(&request);
    if (!own) co_return HttpResponse(403, "requests from other web sites are refused\n");
  }
  auto calling = runtime::contained(&kv_.env(), "a request of the live page", call(&request));
  Result<std::string> result = co_await calling;
  if (result.ok()) co_return shared_with(request.origin, HttpResponse(200, std::move(*result)));
  const int code = result.status().code() == StatusCode::kUnavailable ? 503 : 400;
  co_return shared_with(request.origin, HttpResponse(code, result.status().message() + "\n"));
}

runtime::Task<Result<std::string>> LivePage::call(const HttpRequest* request) {
  std::istringstream in(request->body);
  if (request->path == "/api/feed") {
    FeedRequest r;
    in >> r.node >> r.incarnation >> r.events >> r.messages >> r.transactions >> r.details;
    co_return co_await feed(r);
  }
  if (request->path != "/api/demo" && request->path != "/api/sql")
    co_return invalid_argument("unknown request");
  if (options_.demo == nullptr) co_return invalid_argument("only `quorate demo` has controls");
  if (request->body.find('\0') != std::string::npos) co_return invalid_argument("zero byte");
  if (request->path == "/api/sql") {
    if (listener_ == nullptr) co_return unavailable("the node is not serving yet");
    CO_RETURN_IF_ERROR(kv_.clock().standing());
    co_return co_await try_sql(feed_.services, &listener_->cancels(), &feed_.sampler,
                               request->body);
  }
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  if (words.empty()) co_return invalid_argument("no command");
  co_return co_await options_.demo->run(kv_.env().executor, std::move(words));
}

runtime::Task<Result<std::string>> LivePage::feed(FeedRequest request) {
  if (!kv_.started()) co_return unavailable("the node has not joined a cluster yet");
  if (request.node == 0 || request.node == kv_.id().value) {
    Json out = feed_.read(request);
    out.set("demo", options_.demo != nullptr).set("insecure", options_.insecure);
    if (request.details && activity_ != nullptr) {
      sql::ActivityRequest wanted;
      wanted.sessions = wanted.statements = wanted.slow = true;
      sql::Activity activity = co_await activity_->of_this_node(wanted);
      out.set("session_locks", feed_.session_locks(activity));
      add_statements(std::move(activity), &out);
    }
    // With it the page can reach this node when the one that it logged in to is gone.
    if (needs_token()) out.set("token", token_);
    co_return out.text();
  }
  const runtime::PeerId peer = kv_.cluster().peer(NodeId(std::exchange(request.node, 0)));
  const runtime::Instant deadline = kv_.env().executor->now() + kRelayPatience;
  co_return co_await kv_.rpc().call(peer, range::Method::kFeed, proto::encode(request), deadline);
}

runtime::Task<Result<Bytes>> LivePage::on_feed(Bytes request) {
  FeedRequest r;
  CO_RETURN_IF_ERROR(proto::decode(request, r));
  r.node = 0;
  auto reading = runtime::contained(&kv_.env(), "a request of the live page", feed(r));
  co_return co_await reading;
}

}  // namespace quorate::node
