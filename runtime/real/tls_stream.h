// A client's connection to a node with certificates: a plain TcpStream until start_tls().
#pragma once

#include "runtime/real/tcp_stream.h"
#include "runtime/real/tls.h"

namespace quorate::runtime {

class TlsStream final : public TcpStream, public StartsTls {
 public:
  TlsStream(Reactor& reactor, SocketCounters& counters, Acceptor::Accepted accepted,
            Certificates& certificates)
      : TcpStream(reactor, counters, std::move(accepted.fd), std::move(accepted.peer_address)),
        certificates_(certificates) {}
  Task<Result<TlsClient>> start_tls(TlsService service, Bytes received, CancelToken token) override;
  Task<Status> read(Bytes& into, size_t limit, CancelToken token) override;
  Task<Status> write(BytesView bytes, CancelToken token) override;
  void close() override;

 private:
  Task<Status> handshake(CancelToken token);
  Task<Status> read_tls(Bytes* into, size_t limit, CancelToken token);
  Task<Status> write_tls(BytesView bytes, CancelToken token);

  Certificates& certificates_;
  std::unique_ptr<TlsSession> tls_;
  Bytes received_, sending_;  // encrypted
  Bytes plain_;               // not yet read
  Status ended_;              // what follows plain_
};

}  // namespace quorate::runtime
