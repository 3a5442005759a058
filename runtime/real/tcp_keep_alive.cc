// Keepalive, and how long a peer has been silent.
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "runtime/real/tcp_stream.h"

namespace quorate::runtime {
namespace {

int option(int fd, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(fd, IPPROTO_TCP, name, &value, &size) == 0 ? value : 0;
}

}  // namespace

KeepAlive TcpStream::keep_alive() const {
  return {.idle_s = option(fd_.get(), TCP_KEEPIDLE),
          .interval_s = option(fd_.get(), TCP_KEEPINTVL),
          .count = option(fd_.get(), TCP_KEEPCNT),
          .unacknowledged_ms = option(fd_.get(), TCP_USER_TIMEOUT)};
}

Status TcpStream::set_keep_alive(const KeepAlive& wanted) {
  if (!system_keep_alive_) system_keep_alive_ = keep_alive();
  const KeepAlive& system = *system_keep_alive_;
  const auto set = [&](int level, int name, int value) {
    return ::setsockopt(fd_.get(), level, name, &value, sizeof value) == 0;
  };
  const auto or_system = [](int value, int otherwise) { return value != 0 ? value : otherwise; };
  if (set(SOL_SOCKET, SO_KEEPALIVE, 1) &&
      set(IPPROTO_TCP, TCP_KEEPIDLE, or_system(wanted.idle_s, system.idle_s)) &&
      set(IPPROTO_TCP, TCP_KEEPINTVL, or_system(wanted.interval_s, system.interval_s)) &&
      set(IPPROTO_TCP, TCP_KEEPCNT, or_system(wanted.count, system.count)) &&
      set(IPPROTO_TCP, TCP_USER_TIMEOUT, wanted.unacknowledged_ms))
    return Status();
  return socket_error("set a connection's keepalive", errno);
}

Duration TcpStream::silent_for() {
  tcp_info info{};
  socklen_t size = sizeof info;
  const Instant now = reactor_->now();
  int queued = 0;  // bytes not sent or not acknowledged
  const bool known = fd_.valid() &&
                     ::getsockopt(fd_.get(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
                     ::ioctl(fd_.get(), SIOCOUTQ, &queued) == 0;
  if (!known || (info.tcpi_unacked == 0 && queued == 0)) {
    owes_since_.reset();
    return Duration::zero();
  }
  const Duration quiet = std::chrono::milliseconds(info.tcpi_last_ack_recv);
  // It may have been quiet for long before it was sent anything.
  if (!owes_since_ || now - *owes_since_ > quiet) owes_since_ = now;
  const Duration silent = now - *owes_since_;
  // A peer without room for more is asked ever more seldom.
  constexpr Duration kAskedEvery = std::chrono::minutes(2);
  if (info.tcpi_unacked > 0) return silent;
  return silent > kAskedEvery ? silent - kAskedEvery : Duration::zero();
}

}  // namespace quorate::runtime
