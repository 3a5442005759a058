// Messages between nodes over TCP, and client streams.
//
// A connection carries frames both ways. Whoever has something to send and no connection dials one;
// an accepted one serves for the way back, so two nodes usually share one connection. When both
// dial at the same moment two stay, and each side keeps to one of them, which is what keeps the
// order.
//
//   hello   4 magic "QRT1"   4 protocol version   4 length n   n bytes of Hello (rpc.proto)
//   frame   4 length n       4 crc32c             1 channel    n - 1 bytes of payload
//   piece   1 channel        4 message length     4 offset     up to 256 KiB of the message
//
// A piece is the payload of a frame of Channel::kPiece. The next one is queued when all other frames
// have left, so a large message delays those by one piece and the socket's buffer.
//
// Numbers are little-endian; the checksum covers channel and payload. A frame that is too long or
// damaged, or a hello of another protocol, costs the connection.
//
// With certificates all of this runs inside TLS, after both sides have shown a node certificate.
//
// A connection that breaks takes what was queued for it along. The next send dials again, with
// pauses that grow from 50 ms to 1 s; frames wait meanwhile, up to limits::kPeerQueueBytesMax.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/env.h"
#include "runtime/real/socket.h"
#include "runtime/real/tcp_stream.h"
#include "runtime/sync.h"

namespace quorate::runtime {

class TcpNetwork : public Network {
 public:
  static constexpr uint32_t kProtocolVersion = 4;

  TcpNetwork(Reactor& reactor, Metrics& metrics, Logger log, Random random,
             std::shared_ptr<Certificates> certificates = nullptr);
  ~TcpNetwork() override;

  Status listen(const std::string& address, const std::string& advertised) override;
  PeerId peer(const std::string& address) override;
  std::string address(PeerId peer) const override;
  std::string source_address(PeerId peer) const override;
  void send(PeerId to, Channel channel, Bytes payload) override;
  size_t queued_bytes(PeerId to) const override;
  void send_large(PeerId to, Channel channel, Bytes payload) override;
  size_t queued_large_bytes(PeerId to) const override;
  void receive(Channel channel, MessageHandler handler) override;
  void on_loss(LossHandler handler) override { loss_handler_ = std::move(handler); }
  Result<std::unique_ptr<Listener>> listen_stream(const std::string& address) override;
  Task<Result<std::unique_ptr<Stream>>> connect_stream(std::string address,
                                                       CancelToken token) override;
  std::unique_ptr<Network> make_branch(Env& env) override;
  void set_branches(std::vector<Network*> all, size_t serving) override;

  // Where messages arrive: with the port that was given for ":0".
  std::string local_address() const { return local_address_; }
  // Closes all connections to the peer, as a broken cable would: for tests.
  void disconnect(PeerId peer);

 private:
  class Connection;
  struct Peer;
  struct MovedConnection;

  Task<void> accept_all();
  void add_connection(Fd fd, PeerId dialled);
  void on_hello(Connection* connection, const std::string& address);
  void on_frame(PeerId from, Channel channel, BytesView payload);
  void broke(Connection* connection, const Status& why);
  Task<void> dial(PeerId to);
  Task<void> follow_name(uint64_t number);
  void back_off(Peer& peer);
  void flush_soon(Peer& peer);
  void flush_all();
  void flush(Peer& peer);
  void drop_queue(Peer& peer);
  void tell_loss(PeerId peer, bool refused);
  Connection* connection_to(PeerId peer) const;
  Bytes hello() const;
  // Null if this network serves that branch of another node itself.
  TcpNetwork* branch_for(PeerId peer) const;
  void pass_on(Connection* connection, TcpNetwork* branch);
  void take_over(MovedConnection moved);
  void renew_branches();
  void break_branch_connections();

  Reactor& reactor_;
  Metrics& metrics_;
  Logger log_;
  Random random_;
  const std::shared_ptr<Certificates> certificates_;  // null: no TLS
  SocketCounters counters_;
  Counter &frames_sent_, &frames_received_, &frames_dropped_, &dials_;
  Counter& branch_requests_;

  std::string advertised_, local_address_;
  std::unique_ptr<Acceptor> acceptor_;
  MessageHandler handlers_[kChannels];
  LossHandler loss_handler_;
  std::map<std::string, PeerId> peer_ids_;
  std::vector<std::unique_ptr<Peer>> peers_;  // PeerId - 1
  std::vector<Peer*> dirty_;                  // have frames to send at the turn's end
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
  std::vector<std::unique_ptr<Connection>> broken_;  // may be on the stack: freed at the turn's end
  uint64_t next_connection_ = 1;
  std::vector<TcpNetwork*> branches_;
  size_t serving_branches_ = 0;
  // A branch has no greeter and sends this. Its node's network keeps here what it last gave them.
  std::shared_ptr<const Bytes> branch_greeting_;
  TaskScope tasks_;  // accepting and dialling
};

}  // namespace quorate::runtime
