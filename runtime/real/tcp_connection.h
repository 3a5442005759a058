// One socket of a TcpNetwork: its TLS handshake, its hello, and the frames that arrive on it.
// Only tcp_network.cc uses this header.
#pragma once

#include "runtime/real/frame_queue.h"
#include "runtime/real/tcp_network.h"
#include "runtime/real/tls.h"
#include "runtime/rpc_frames.h"

namespace quorate::runtime {

struct TcpNetwork::Peer {
  PeerId id = 0;
  std::string address;
  bool is_branch = false;  // of another node: it dials, and is never dialled
  FrameQueue queue;
  Connection* connection = nullptr;
  bool dirty = false;
  bool dialling = false;
  Duration backoff{};
  Instant not_before;  // for the next dial
};

// An accepted connection after its hello, on its way to another reactor.
struct TcpNetwork::MovedConnection {
  std::string address;
  Fd fd;
  std::unique_ptr<TlsSession> tls;
  Bytes unparsed;
};

class TcpNetwork::Connection final : public IoHandler {
 public:
  Connection(TcpNetwork& network, uint64_t number, Fd fd, PeerId dialled);
  ~Connection() { close(); }
  void close();
  void on_io(bool readable, bool writable, bool hung_up) override;
  // Nothing else is sent or parsed until the handshake is done.
  void start_tls();
  MovedConnection leave();
  // Goes on where leave() has stopped.
  void resume(std::unique_ptr<TlsSession> tls, BytesView unparsed);
  bool is_open() const { return fd_.valid(); }
  std::string remote_address() const { return socket_peer_address(fd_.get()); }

  // Bytes sent, 0 when the socket is full; an error breaks the connection.
  size_t send(const iovec* parts, size_t count);

  const uint64_t number;
  const PeerId dialled;  // 0: accepted
  PeerId from = 0;       // by its hello; 0 before
  Peer* sender = nullptr;

 private:
  size_t send_to_socket(const iovec* parts, size_t count);
  size_t encrypt_and_send(const iovec* parts, size_t count);
  void send_encrypted();
  void take_encrypted(BytesView bytes);
  void stop_handshake_timer();
  void read_all();
  // Frames that came as a whole are handled where they lie; only an unfinished one is kept.
  void take(BytesView bytes);
  // Bytes that are done with.
  size_t parse(BytesView bytes);
  // Bytes taken, 0 when more are needed or the connection broke.
  size_t parse_hello(BytesView in);
  // A branch is judged as its node. It would not hear a refusal, so it loses its connection.
  bool admit_branch(const Hello& hello);

  // A node that had no cluster may have founded another since. False: the connection is closed, so
  // that the peer gets the new greeting too.
  bool judge_again();
  size_t parse_frame(BytesView in);

  // A message for which there is no room is lost, as on a full queue. Pieces are smaller: their
  // message is judged as a whole.
  bool admit(size_t bytes);
  size_t skip(BytesView in);
  void take_piece(BytesView piece);

  TcpNetwork& network_;
  Fd fd_;
  std::unique_ptr<IoWatch> watch_;
  bool writable_ = true;
  bool hung_up_ = false;
  bool welcome_ = false;
  TcpNetwork* goes_to_ = nullptr;  // the branch that takes it when this read ends
  Bytes their_greeting_;
  std::shared_ptr<const Bytes> judged_under_;       // our own greeting at that time
  Bytes in_;                                        // bounded by one frame and one read
  Bytes large_;                                     // the pieces so far of a large message
  size_t large_at_ = 0;                             // where its next piece begins
  bool admitted_ = false, large_admitted_ = false;  // the frame and the large message under way
  size_t skipped_ = 0;  // bytes still to come of a frame that was not admitted
  std::unique_ptr<TlsSession> tls_;
  TimerId handshake_timer_ = 0;
  Bytes decrypted_;
};

}  // namespace quorate::runtime
