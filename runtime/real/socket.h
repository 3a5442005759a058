// Listening, connecting and resolving, on Asio. An established connection is handed over as a
// non-blocking descriptor. Addresses are "host:port", "[::1]:port" or ":port" (any address).
#pragma once

#include <memory>
#include <string>

#include "runtime/cancel.h"
#include "runtime/real/fd.h"
#include "runtime/real/reactor.h"
#include "runtime/task.h"

namespace quorate::runtime {

class Acceptor {
 public:
  struct Accepted {
    Fd fd;
    std::string peer_address;
  };
  static Result<std::unique_ptr<Acceptor>> open(Reactor& reactor, Metrics& metrics, Logger log,
                                                const std::string& address);
  // Survives what a connection or a moment's shortage does to accept(); counts it.
  Task<Result<Accepted>> accept(CancelToken token);
  std::string local_address() const;  // with the port that was given for ":0"
  void close();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

Task<Result<Fd>> connect_to(Reactor* reactor, std::string address, CancelToken token,
                            Instant deadline);

// What HOST:PORT resolves to now, in the form of socket_peer_address(). Not empty.
Task<Result<std::vector<std::string>>> numeric_addresses(Reactor* reactor, std::string address,
                                                         Instant deadline);
std::string socket_peer_address(int fd);  // HOST:PORT, or "unknown"
void set_no_delay(int fd);
// Breaks the connection when what was sent is not acknowledged for that long. Without it a peer
// that was cut off is silent for minutes after the cut has healed, as TCP's retries are far apart
// by then.
void set_unacknowledged_timeout(int fd, Duration timeout);
Status socket_error(std::string_view what, int error);

}  // namespace quorate::runtime
