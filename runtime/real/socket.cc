#include "runtime/real/socket.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/tcp.h>

#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <cstring>

#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;
using Endpoints = tcp::resolver::results_type;

constexpr int kBacklog = 1024;
// How long accept() waits after it ran out of descriptors or memory.
constexpr Duration kAcceptPause = std::chrono::milliseconds(50);

struct HostAndPort {
  std::string host, port;
};

Result<HostAndPort> split_address(const std::string& address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) {
    return invalid_argument(fmt::format("address \"{}\" has no port", address));
  }
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return HostAndPort{host, address.substr(colon + 1)};
}

std::string endpoint_text(const tcp::endpoint& endpoint) {
  const std::string host = endpoint.address().to_string();
  return fmt::format("{}:{}", endpoint.address().is_v6() ? "[" + host + "]" : host,
                     endpoint.port());
}

Status unresolved(const std::string& address, error_code error) {
  return unavailable(fmt::format("could not resolve \"{}\": {}", address, error.message()),
                     sqlstate::kConnectionFailure);
}

void close_on_exec(int fd) { ::fcntl(fd, F_SETFD, FD_CLOEXEC); }

Fd release_socket(tcp::socket& socket, error_code& error) {
  close_on_exec(socket.native_handle());
  socket.non_blocking(true, error);
  return error ? Fd() : Fd(socket.release(error));
}

// Names go to the resolver's thread; numbers don't wait behind them.
Task<Result<Endpoints>> resolve(Reactor* reactor, std::string address, CancelToken token,
                                Instant deadline) {
  CO_ASSIGN_OR_RETURN(HostAndPort name, split_address(address));
  const auto flags = tcp::resolver::numeric_service | tcp::resolver::passive;
  tcp::resolver resolver(reactor->context());
  error_code error;
  Endpoints numeric =
      resolver.resolve(name.host, name.port, flags | tcp::resolver::numeric_host, error);
  if (!error) co_return std::move(numeric);
  // Shared with the handler, which may outlive this frame.
  auto answer = std::make_shared<OneShot<Result<Endpoints>>>(*reactor);
  resolver.async_resolve(name.host, name.port, flags,
                         [answer, address](error_code e, Endpoints found) {
                           if (e) return answer->set(unresolved(address, e));
                           answer->set(std::move(found));
                         });
  Task<Status> waiting = answer->wait(token, deadline);
  CO_RETURN_IF_ERROR(co_await waiting);
  co_return answer->take();
}

}  // namespace

Status socket_error(std::string_view what, int error) {
  return unavailable(fmt::format("could not {}: {}", what, std::strerror(error)),
                     sqlstate::kConnectionFailure);
}

Task<Result<std::vector<std::string>>> numeric_addresses(Reactor* reactor, std::string address,
                                                         Instant deadline) {
  Task<Result<Endpoints>> resolving = resolve(reactor, address, {}, deadline);
  CO_ASSIGN_OR_RETURN(const Endpoints found, co_await resolving);
  std::vector<std::string> out;
  for (const auto& entry : found) out.push_back(endpoint_text(entry.endpoint()));
  if (out.empty()) co_return unavailable("no address for " + address);
  co_return std::move(out);
}

std::string socket_peer_address(int fd) {
  tcp::endpoint peer;
  auto size = static_cast<socklen_t>(peer.capacity());
  return ::getpeername(fd, peer.data(), &size) == 0 ? endpoint_text(peer) : "unknown";
}

void set_no_delay(int fd) {
  int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

void set_unacknowledged_timeout(int fd, Duration timeout) {
  unsigned ms = static_cast<unsigned>(timeout.count() / 1'000'000);
  ::setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

struct Acceptor::State {
  State(Reactor& reactor, Metrics& metrics, Logger logger)
      : acceptor(reactor.context()),
        waiters(reactor),
        errors(metrics.counter("quorate_accept_errors_total", "Failed accept calls")),
        log(std::move(logger)) {}
  tcp::acceptor acceptor;
  WaitList waiters;
  Counter& errors;
  Logger log;
  std::string address;
  bool waiting = false;  // an async_wait is under way
};

Result<std::unique_ptr<Acceptor>> Acceptor::open(Reactor& reactor, Metrics& metrics, Logger log,
                                                 const std::string& address) {
  ASSIGN_OR_RETURN(HostAndPort name, split_address(address));
  error_code error;
  tcp::resolver resolver(reactor.context());
  const Endpoints candidates = resolver.resolve(
      name.host, name.port, tcp::resolver::numeric_service | tcp::resolver::passive, error);
  if (error) return unresolved(address, error);
  for (const auto& candidate : candidates) {
    auto made = std::make_unique<Acceptor>();
    made->state_ = std::make_shared<State>(reactor, metrics, log);
    tcp::acceptor& acceptor = made->state_->acceptor;
    acceptor.open(candidate.endpoint().protocol(), error);
    if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
    // Else accept() would block for the next connection after one that was aborted.
    if (!error) acceptor.set_option(tcp::acceptor::enable_connection_aborted(true), error);
    if (!error) acceptor.non_blocking(true, error);
    if (!error) acceptor.bind(candidate.endpoint(), error);
    if (!error) acceptor.listen(kBacklog, error);
    if (error) continue;
    close_on_exec(acceptor.native_handle());
    made->state_->address = endpoint_text(acceptor.local_endpoint(error));
    return made;
  }
  return failed_precondition(
      fmt::format("could not listen on \"{}\": {}", address, error.message()));
}

std::string Acceptor::local_address() const { return state_->address; }

void Acceptor::close() {
  error_code ignored;
  state_->acceptor.close(ignored);
  state_->waiters.wake_all();
}

Task<Result<Acceptor::Accepted>> Acceptor::accept(CancelToken token) {
  const std::shared_ptr<State> state = state_;
  for (bool logged = false; state->acceptor.is_open();) {
    error_code error;
    tcp::endpoint from;
    tcp::socket socket(state->acceptor.get_executor());
    state->acceptor.accept(socket, from, error);
    if (!error) {
      Accepted accepted{release_socket(socket, error), endpoint_text(from)};
      if (!error) co_return std::move(accepted);
    }
    if (error == boost::asio::error::would_block) {
      if (!std::exchange(state->waiting, true)) {
        const std::weak_ptr<State> weak = state;
        state->acceptor.async_wait(tcp::acceptor::wait_read, [weak](error_code) {
          if (auto alive = weak.lock()) {
            alive->waiting = false;
            alive->waiters.wake_all();
          }
        });
      }
      Status s = co_await state->waiters.wait(token);
      if (!s.ok()) co_return s;
      continue;
    }
    state->errors.add();
    const int e = error.value();
    // Any other error means that this one connection is gone.
    if (e != EMFILE && e != ENFILE && e != ENOBUFS && e != ENOMEM) continue;
    if (!std::exchange(logged, true))
      state->log.error("could not accept a connection on {}: {}", state->address, error.message());
    Status s = co_await sleep_for(state->waiters.executor(), kAcceptPause, token);
    if (!s.ok()) co_return s;
  }
  co_return unavailable("stream is closed", sqlstate::kConnectionFailure);
}

Task<Result<Fd>> connect_to(Reactor* reactor, std::string address, CancelToken token,
                            Instant deadline) {
  Task<Result<Endpoints>> resolving = resolve(reactor, address, token, deadline);
  CO_ASSIGN_OR_RETURN(Endpoints targets, co_await resolving);
  Status last = unavailable("no address for " + address, sqlstate::kConnectionFailure);
  for (const auto& target : targets) {
    tcp::socket socket(reactor->context());
    auto answer = std::make_shared<OneShot<error_code>>(*reactor);
    socket.async_connect(target.endpoint(), [answer](error_code e) { answer->set(e); });
    Task<Status> waiting = answer->wait(token, deadline);
    CO_RETURN_IF_ERROR(co_await waiting);
    error_code error = answer->get();
    Fd fd;
    if (!error) fd = release_socket(socket, error);
    if (!error) co_return std::move(fd);
    last = socket_error("connect to " + address, error.value());
  }
  co_return last;
}

}  // namespace quorate::runtime
