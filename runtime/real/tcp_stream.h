// Client connections over TCP. A read first takes what is there and a write first tries to send, so
// an answer costs one recv and one send and, when the bytes are there, no suspension.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "runtime/cores.h"
#include "runtime/keep_alive.h"
#include "runtime/network.h"
#include "runtime/real/socket.h"
#include "runtime/sync.h"

namespace quorate::runtime {

class Certificates;

struct SocketCounters {
  explicit SocketCounters(Metrics& m)
      : recvs(m.counter("quorate_socket_recv_total", "recv system calls")),
        sends(m.counter("quorate_socket_send_total", "send system calls")),
        received_bytes(m.counter("quorate_socket_received_bytes_total", "Bytes received")),
        sent_bytes(m.counter("quorate_socket_sent_bytes_total", "Bytes sent")) {}
  Counter &recvs, &sends, &received_bytes, &sent_bytes;
};

class TcpStream : public Stream, public KeepsAlive, public MovableStream, private IoHandler {
 public:
  TcpStream(Reactor& reactor, SocketCounters& counters, Fd fd, std::string peer_address);
  ~TcpStream() override;
  Task<Status> read(Bytes& into, size_t limit, CancelToken token) override;
  Task<Status> write(BytesView bytes, CancelToken token) override;
  void close() override;
  std::string peer_address() const override { return peer_address_; }
  Status set_keep_alive(const KeepAlive& wanted) override;
  KeepAlive keep_alive() const override;
  Duration silent_for() override;
  void detach() override;
  void attach(Env& env) override;
  int incoming_cpu() override;

 protected:
  void try_send(BytesView bytes);  // as much as fits without waiting

 private:
  void on_io(bool readable, bool writable, bool hung_up) override;

  Reactor* reactor_;
  std::optional<SocketCounters> counters_;
  Fd fd_;
  std::unique_ptr<IoWatch> watch_;
  const std::string peer_address_;
  std::optional<KeepAlive> system_keep_alive_;  // before ours was set
  std::optional<Instant> owes_since_;           // an acknowledgement, as far as was asked
  bool readable_ = true;                        // as far as we know: a call may be tried
  bool writable_ = true;
  bool hung_up_ = false;
  std::optional<WaitList> readers_, writers_;
};

class TcpListener : public Listener {
 public:
  TcpListener(Reactor& reactor, SocketCounters& counters, std::unique_ptr<Acceptor> acceptor,
              Certificates* certificates)
      : reactor_(reactor),
        counters_(counters),
        acceptor_(std::move(acceptor)),
        certificates_(certificates) {}
  ~TcpListener() override { acceptor_->close(); }
  Task<Result<std::unique_ptr<Stream>>> accept(CancelToken token) override;
  std::string local_address() const override { return acceptor_->local_address(); }
  void close() override { acceptor_->close(); }

 private:
  Reactor& reactor_;
  SocketCounters& counters_;
  const std::unique_ptr<Acceptor> acceptor_;
  Certificates* const certificates_;  // null: no TLS
};

}  // namespace quorate::runtime
