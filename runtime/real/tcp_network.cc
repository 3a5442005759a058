#include "runtime/real/tcp_network.h"

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/crc32c.h"
#include "base/limits.h"
#include "runtime/branches.h"
#include "runtime/memory_pressure.h"
#include "runtime/real/tls.h"
#include "runtime/rpc_frames.h"

namespace quorate::runtime {
namespace {

constexpr char kMagic[4] = {'Q', 'R', 'T', '1'};
constexpr size_t kHelloHeaderBytes = 12;
constexpr size_t kHelloBytesMax = 1024;
constexpr size_t kFrameHeaderBytes = 9;
// Frames are gathered into segments of about this size; a payload above it is one by itself.
constexpr size_t kSegmentBytes = 16 * 1024;
constexpr size_t kSegmentsPerSend = 16;
constexpr size_t kReadBytes = 64 * 1024;
// One connection's input before others get their turn.
constexpr size_t kReadBytesPerTurn = 1u << 20;
constexpr size_t kPieceHeaderBytes = 9, kPieceBytes = 256 * 1024, kPiecesPerTurn = 4;
constexpr Duration kDialTimeout = std::chrono::seconds(3);
constexpr Duration kNameCheckInterval = std::chrono::seconds(2);
constexpr Duration kHandshakeTimeout = std::chrono::seconds(5);
constexpr size_t kEncryptedBytesPerSend = 128 * 1024;
constexpr Duration kUnacknowledgedMax = std::chrono::seconds(5);
constexpr Duration kBackoffMin = std::chrono::milliseconds(50);
constexpr Duration kBackoffMax = std::chrono::seconds(1);

void put_u32(char* out, uint32_t v) {
  for (int i = 0; i < 4; ++i) out[i] = static_cast<char>(v >> (8 * i));
}
uint32_t get_u32(const char* in) {
  uint32_t v = 0;
  for (int i = 0; i < 4; ++i)
    v |= static_cast<uint32_t>(static_cast<unsigned char>(in[i])) << 8 * i;
  return v;
}

}  // namespace

struct TcpNetwork::Peer {
  PeerId id = 0;
  std::string address;
  bool is_branch = false;  // of another node: it dials, and is never dialled
  std::deque<Bytes> segments;
  size_t head_sent = 0;  // bytes of the first segment that have left
  size_t queued_bytes = 0;
  uint64_t queued_frames = 0;
  // Large messages. While there are any, `segments` is not empty.
  std::deque<std::pair<Channel, Bytes>> large;
  size_t large_cut = 0;  // bytes of the first that are in pieces already
  size_t large_bytes = 0;
  Connection* connection = nullptr;
  bool dirty = false;
  bool dialling = false;
  Duration backoff = kBackoffMin;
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
  Connection(TcpNetwork& network, uint64_t number, Fd fd, PeerId dialled)
      : number(number), dialled(dialled), network_(network), fd_(std::move(fd)) {
    set_no_delay(fd_.get());
    set_unacknowledged_timeout(fd_.get(), kUnacknowledgedMax);
    watch_ = network_.reactor_.watch(fd_.get(), this);
    watch_->expect_readable();
  }
  ~Connection() { close(); }
  void close() {
    if (!fd_.valid()) return;
    stop_handshake_timer();
    watch_.reset();
    fd_.reset();
  }

  void on_io(bool readable, bool writable, bool hung_up) override {
    hung_up_ |= hung_up;
    if (readable) read_all();
    if (writable && fd_.valid()) {
      writable_ = true;
      if (tls_ != nullptr) send_encrypted();
      if (Peer* p = sender) network_.flush(*p);
    }
  }

  // Nothing else is sent or parsed until the handshake is done.
  void start_tls() {
    tls_ =
        network_.certificates_->session(dialled != 0 ? TlsRole::kDialNode : TlsRole::kAcceptNode);
    handshake_timer_ = network_.reactor_.schedule_after(kHandshakeTimeout, [this] {
      handshake_timer_ = 0;
      network_.broke(this, deadline_exceeded("TLS: the handshake timed out"));
    });
    take_encrypted({});
  }
  MovedConnection leave() {
    watch_.reset();
    return {network_.address(from), std::move(fd_), std::move(tls_), std::move(in_)};
  }
  // Goes on where leave() has stopped.
  void resume(std::unique_ptr<TlsSession> tls, BytesView unparsed) {
    tls_ = std::move(tls);
    welcome_ = true;
    if (tls_ != nullptr) send_encrypted();
    take(unparsed);
    read_all();
  }
  bool is_open() const { return fd_.valid(); }
  std::string remote_address() const { return socket_peer_address(fd_.get()); }

  // Bytes sent, 0 when the socket is full; an error breaks the connection.
  size_t send(const iovec* parts, size_t count) {
    if (!judge_again()) return 0;
    return tls_ == nullptr ? send_to_socket(parts, count) : encrypt_and_send(parts, count);
  }

  const uint64_t number;
  const PeerId dialled;  // 0: accepted
  PeerId from = 0;       // by its hello; 0 before
  Peer* sender = nullptr;

 private:
  size_t send_to_socket(const iovec* parts, size_t count) {
    if (!writable_) return 0;
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(parts);
    message.msg_iovlen = count;
    while (true) {
      ssize_t n = ::sendmsg(fd_.get(), &message, MSG_NOSIGNAL);
      network_.counters_.sends.add();
      if (n >= 0) {
        network_.counters_.sent_bytes.add(n);
        return n;
      }
      if (errno == EINTR) continue;
      writable_ = false;
      if (errno == EAGAIN) {
        watch_->expect_writable();
      } else {
        network_.broke(this, socket_error("send to a peer", errno));
      }
      return 0;
    }
  }

  size_t encrypt_and_send(const iovec* parts, size_t count) {
    if (!tls_->established() || !tls_->output.empty()) return 0;
    size_t taken = 0;
    for (size_t i = 0; i < count && taken < kEncryptedBytesPerSend; ++i) {
      const size_t size = std::min(parts[i].iov_len, kEncryptedBytesPerSend - taken);
      if (Status s = tls_->encrypt({static_cast<const char*>(parts[i].iov_base), size}); !s.ok()) {
        network_.broke(this, s);
        return 0;
      }
      taken += size;
    }
    send_encrypted();
    return fd_.valid() ? taken : 0;
  }

  void send_encrypted() {
    while (writable_ && fd_.valid() && !tls_->output.empty()) {
      const iovec part{tls_->output.data(), tls_->output.size()};
      tls_->output.erase(0, send_to_socket(&part, 1));
    }
  }

  void take_encrypted(BytesView bytes) {
    decrypted_.clear();
    Status s = tls_->decrypt(bytes, decrypted_);
    if (s.ok() && handshake_timer_ != 0 && tls_->established()) {
      stop_handshake_timer();
      s = tls_->encrypt(network_.hello());
      if (sender != nullptr && !std::exchange(sender->dirty, true))
        network_.dirty_.push_back(sender);
    }
    send_encrypted();
    if (s.ok()) return take(decrypted_);
    if (dialled != 0) network_.log_.warning("{}: {}", network_.address(dialled), s.message());
    network_.broke(this, s);
  }

  void stop_handshake_timer() {
    if (handshake_timer_ != 0) network_.reactor_.cancel_timer(std::exchange(handshake_timer_, 0));
  }

  void read_all() {
    static thread_local std::unique_ptr<char[]> buffer(new char[kReadBytes]);
    for (size_t total = 0; fd_.valid();) {
      ssize_t n = ::recv(fd_.get(), buffer.get(), kReadBytes, 0);
      network_.counters_.recvs.add();
      if (n < 0 && errno == EINTR) continue;
      if (n < 0 && errno == EAGAIN) return watch_->expect_readable();
      if (n < 0) return network_.broke(this, socket_error("receive from a peer", errno));
      if (n == 0) return network_.broke(this, unavailable("the peer closed the connection"));
      network_.counters_.received_bytes.add(n);
      const BytesView received(buffer.get(), n);
      if (tls_ == nullptr)
        take(received);
      else
        take_encrypted(received);
      if (!fd_.valid()) return;
      if (goes_to_ != nullptr) return network_.pass_on(this, goes_to_);
      // A short count means drained, but behind a hang-up the end is still to be read.
      if (static_cast<size_t>(n) < kReadBytes && !hung_up_) return watch_->expect_readable();
      total += n;
      if (total < kReadBytesPerTurn) continue;
      // More may be there and its edge is used up: look again after the others.
      network_.reactor_.post([network = &network_, number = number] {
        auto found = network->connections_.find(number);
        if (found != network->connections_.end()) found->second->read_all();
      });
      return;
    }
  }

  // Frames that came as a whole are handled where they lie; only an unfinished one is kept.
  void take(BytesView bytes) {
    if (in_.empty()) {
      in_.assign(bytes.substr(parse(bytes)));
      return;
    }
    in_.append(bytes);
    in_.erase(0, parse(in_));
    // A large frame's room is given back.
    if (in_.empty() && in_.capacity() > 4 * kReadBytes) Bytes().swap(in_);
  }

  // Bytes that are done with.
  size_t parse(BytesView bytes) {
    size_t at = 0;
    if (!judge_again()) return at;
    while (fd_.valid() && goes_to_ == nullptr) {
      BytesView rest = bytes.substr(at);
      size_t taken = from == 0 ? parse_hello(rest) : parse_frame(rest);
      if (taken == 0) break;
      at += taken;
    }
    return at;
  }

  // Bytes taken, 0 when more are needed or the connection broke.
  size_t parse_hello(BytesView in) {
    if (in.size() < kHelloHeaderBytes) return 0;
    uint32_t length = get_u32(in.data() + 8);
    if (std::memcmp(in.data(), kMagic, 4) != 0 || length > kHelloBytesMax) {
      network_.broke(this, failed_precondition("the peer is not a Quorate node"));
      return 0;
    }
    if (const uint32_t protocol = get_u32(in.data() + 4); protocol != kProtocolVersion) {
      network_.broke(
          this, failed_precondition(fmt::format("the peer speaks protocol {}, this node {}: stop "
                                                "all nodes and start them with one release",
                                                protocol, kProtocolVersion)));
      return 0;
    }
    if (in.size() < kHelloHeaderBytes + length) return 0;
    Hello hello;
    Status decoded = proto::decode(in.substr(kHelloHeaderBytes, length), hello);
    if (!decoded.ok() || hello.address.empty()) {
      network_.broke(this, failed_precondition("malformed handshake"));
      return 0;
    }
    if (dialled == 0 && is_branch_address(hello.address))
      return admit_branch(hello) ? kHelloHeaderBytes + length : 0;
    network_.on_hello(this, hello.address);
    welcome_ = network_.greeter == nullptr || network_.greeter->welcome(from, hello.greeting);
    if (network_.greeter != nullptr) judged_under_ = network_.greeter->greeting();
    their_greeting_ = std::move(hello.greeting);
    return kHelloHeaderBytes + length;
  }

  // A branch is judged as its node. It would not hear a refusal, so it loses its connection.
  bool admit_branch(const Hello& hello) {
    const PeerId node = network_.peer(node_address_of(hello.address));
    if (network_.greeter != nullptr && !network_.greeter->welcome(node, hello.greeting)) {
      network_.broke(this, failed_precondition("the peer is not welcome"));
      return false;
    }
    const size_t peers = network_.peers_.size();
    from = network_.peer(hello.address);
    branch_peers_counter(network_.metrics_).add(network_.peers_.size() - peers);
    welcome_ = true;
    their_greeting_ = hello.greeting;
    if (network_.greeter != nullptr) judged_under_ = network_.greeter->greeting();
    goes_to_ = network_.branch_for(from);
    if (goes_to_ == nullptr) network_.on_hello(this, hello.address);
    return true;
  }

  // A node that had no cluster may have founded another since. False: the connection is closed, so
  // that the peer gets the new greeting too.
  bool judge_again() {
    Greeter* const greeter = network_.greeter;
    if (!welcome_ || greeter == nullptr || judged_under_ == greeter->greeting()) return true;
    judged_under_ = greeter->greeting();
    if (greeter->welcome(from, their_greeting_)) return true;
    network_.broke(this, failed_precondition("the peer is no longer welcome"));
    return false;
  }

  size_t parse_frame(BytesView in) {
    if (skipped_ > 0) return skip(in);
    if (in.size() < kFrameHeaderBytes) return 0;
    uint32_t length = get_u32(in.data());
    if (length < 1 || length > limits::kFrameBytesMax + 1) {
      network_.broke(this, corruption("invalid frame length"));
      return 0;
    }
    if (!std::exchange(admitted_, true) && !admit(length)) {
      admitted_ = false;
      skipped_ = kFrameHeaderBytes - 1 + length;
      return skip(in);
    }
    if (in.size() < kFrameHeaderBytes - 1 + length) return 0;
    admitted_ = false;
    BytesView body = in.substr(kFrameHeaderBytes - 1, length);
    auto channel = static_cast<unsigned char>(body[0]);
    if (crc32c(body) != get_u32(in.data() + 4) || channel >= kChannels) {
      network_.broke(this, corruption("frame checksum mismatch"));
      return 0;
    }
    if (static_cast<Channel>(channel) == Channel::kPiece) {
      if (welcome_) take_piece(body.substr(1));
    } else if (welcome_ || static_cast<Channel>(channel) == Channel::kRefusal) {
      network_.on_frame(from, static_cast<Channel>(channel), body.substr(1));
    }
    return kFrameHeaderBytes - 1 + length;
  }

  // A message for which there is no room is lost, as on a full queue. Pieces are smaller: their
  // message is judged as a whole.
  bool admit(size_t bytes) {
    if (bytes <= 2 * kPieceBytes || has_room_for_message(bytes)) return true;
    network_.frames_dropped_.add();
    return false;
  }

  size_t skip(BytesView in) {
    const size_t bytes = std::min(skipped_, in.size());
    skipped_ -= bytes;
    return bytes;
  }

  void take_piece(BytesView piece) {
    if (piece.size() < kPieceHeaderBytes) return network_.broke(this, corruption("short piece"));
    const auto channel = static_cast<unsigned char>(piece[0]);
    const size_t length = get_u32(piece.data() + 1), offset = get_u32(piece.data() + 5);
    piece.remove_prefix(kPieceHeaderBytes);
    if (channel >= kChannels || length > limits::kLargeMessageBytesMax || offset != large_at_ ||
        offset + piece.size() > length)
      return network_.broke(this, corruption("invalid piece of a message"));
    large_at_ = offset + piece.size() < length ? offset + piece.size() : 0;
    if (offset == 0) {
      large_admitted_ = admit(length);
      if (large_admitted_) large_.reserve(length);
    }
    if (!large_admitted_) return;
    large_.append(piece);
    if (large_.size() < length) return;
    Bytes whole;
    whole.swap(large_);
    network_.on_frame(from, static_cast<Channel>(channel), whole);
  }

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

TcpNetwork::TcpNetwork(Reactor& reactor, Metrics& metrics, Logger log, Random random,
                       std::shared_ptr<Certificates> certificates)
    : reactor_(reactor),
      metrics_(metrics),
      log_(std::move(log)),
      random_(random),
      certificates_(std::move(certificates)),
      counters_(metrics),
      frames_sent_(metrics.counter("quorate_network_frames_sent_total", "Frames sent")),
      frames_received_(metrics.counter("quorate_network_frames_received_total", "Frames received")),
      frames_dropped_(
          metrics.counter("quorate_network_frames_dropped_total",
                          "Frames dropped: queue full, no memory or connection broken")),
      dials_(metrics.counter("quorate_network_dials_total", "Connection attempts")),
      branch_requests_(branch_requests_counter(metrics)),
      tasks_(reactor) {
  branch_peers_counter(metrics);
  reactor_.at_turn_end([this] { flush_all(); });
}

TcpNetwork::~TcpNetwork() {
  reactor_.at_turn_end(nullptr);
  tasks_.cancel_all();
}

Status TcpNetwork::listen(const std::string& address, const std::string& advertised) {
  CHECK(acceptor_ == nullptr);
  ASSIGN_OR_RETURN(acceptor_, Acceptor::open(reactor_, metrics_, log_, address));
  tasks_.spawn(accept_all());
  local_address_ = acceptor_->local_address();
  advertised_ = advertised.empty() ? local_address_ : advertised;
  return Status();
}

Task<void> TcpNetwork::accept_all() {
  while (true) {
    Task<Result<Acceptor::Accepted>> accepting = acceptor_->accept({});
    Result<Acceptor::Accepted> accepted = co_await accepting;
    if (!accepted.ok()) co_return;
    add_connection(std::move(accepted->fd), 0);
  }
}

PeerId TcpNetwork::peer(const std::string& address) {
  auto [at, fresh] = peer_ids_.emplace(address, 0);
  if (fresh) {
    auto peer = std::make_unique<Peer>();
    peer->id = at->second = static_cast<PeerId>(peers_.size() + 1);
    peer->address = address;
    peer->is_branch = is_branch_address(address);
    peers_.push_back(std::move(peer));
  }
  return at->second;
}

std::string TcpNetwork::address(PeerId peer) const {
  CHECK(peer >= 1 && peer <= peers_.size());
  return peers_[peer - 1]->address;
}

std::string TcpNetwork::source_address(PeerId peer) const {
  const Connection* connection = connection_to(peer);
  return connection != nullptr ? connection->remote_address() : "unknown";
}

void TcpNetwork::receive(Channel channel, MessageHandler handler) {
  CHECK(static_cast<size_t>(channel) < kChannels);
  handlers_[static_cast<size_t>(channel)] = std::move(handler);
}

void TcpNetwork::send(PeerId to, Channel channel, Bytes payload) {
  CHECK_MSG(!advertised_.empty(), "send() before listen()");
  CHECK(to >= 1 && to <= peers_.size());
  Peer& peer = *peers_[to - 1];
  if (peer.address == advertised_) {
    reactor_.post(
        [this, to, channel, payload = std::move(payload)] { on_frame(to, channel, payload); });
    return;
  }
  size_t bytes = kFrameHeaderBytes + payload.size();
  static_assert(limits::kPeerQueueBytesMax <= limits::kFrameBytesMax);
  if (peer.queued_bytes + bytes > limits::kPeerQueueBytesMax) {
    frames_dropped_.add();
    return;
  }
  queue_frame(peer, channel, std::move(payload));
  if (!std::exchange(peer.dirty, true)) dirty_.push_back(&peer);
}

void TcpNetwork::send_large(PeerId to, Channel channel, Bytes payload) {
  Peer& peer = *peers_.at(to - 1);
  if (peer.address == advertised_) return send(to, channel, std::move(payload));
  if (payload.size() > limits::kLargeMessageBytesMax ||
      peer.large_bytes + payload.size() > limits::kPeerLargeBytesMax) {
    frames_dropped_.add();
    return;
  }
  peer.large_bytes += payload.size();
  peer.large.emplace_back(channel, std::move(payload));
  if (peer.segments.empty()) queue_piece(peer);
  if (!std::exchange(peer.dirty, true)) dirty_.push_back(&peer);
}

void TcpNetwork::queue_piece(Peer& peer) {
  const auto& [channel, message] = peer.large.front();
  Bytes piece(kPieceHeaderBytes, static_cast<char>(channel));
  put_u32(piece.data() + 1, static_cast<uint32_t>(message.size()));
  put_u32(piece.data() + 5, static_cast<uint32_t>(peer.large_cut));
  piece.append(message, peer.large_cut, kPieceBytes);
  peer.large_cut += piece.size() - kPieceHeaderBytes;
  queue_frame(peer, Channel::kPiece, std::move(piece));
  if (peer.large_cut < message.size()) return;
  peer.large_bytes -= std::exchange(peer.large_cut, 0);
  peer.large.pop_front();
}

void TcpNetwork::queue_frame(Peer& peer, Channel channel, Bytes payload) {
  const size_t bytes = kFrameHeaderBytes + payload.size();
  char header[kFrameHeaderBytes];
  header[8] = static_cast<char>(channel);
  put_u32(header, static_cast<uint32_t>(payload.size() + 1));
  put_u32(header + 4, crc32c(payload, crc32c({header + 8, 1})));
  if (peer.segments.empty() || peer.segments.back().size() > kSegmentBytes) {
    peer.segments.emplace_back();
  }
  peer.segments.back().append(header, sizeof header);
  if (payload.size() > kSegmentBytes) {
    peer.segments.push_back(std::move(payload));
  } else {
    peer.segments.back().append(payload);
  }
  peer.queued_bytes += bytes;
  ++peer.queued_frames;
  frames_sent_.add();
}

size_t TcpNetwork::queued_large_bytes(PeerId to) const { return peers_.at(to - 1)->large_bytes; }

size_t TcpNetwork::queued_bytes(PeerId to) const { return peers_.at(to - 1)->queued_bytes; }

void TcpNetwork::flush_all() {
  if (!branches_.empty() && greeter != nullptr && greeter->greeting() != branch_greeting_)
    renew_branches();
  for (size_t i = 0; i < dirty_.size(); ++i) {
    dirty_[i]->dirty = false;
    flush(*dirty_[i]);
  }
  dirty_.clear();
  broken_.clear();
}

void TcpNetwork::flush(Peer& peer) {
  if (peer.connection == nullptr) {
    if (peer.is_branch) return drop_queue(peer);
    if (!peer.segments.empty() && !std::exchange(peer.dialling, true)) {
      tasks_.spawn_now(dial(peer.id));
    }
    return;
  }
  for (size_t pieces = 0; !peer.segments.empty();) {
    if (pieces == kPiecesPerTurn) {
      // The socket may take all of a large message at once: go on after the others.
      reactor_.post([this, &peer] {
        if (!std::exchange(peer.dirty, true)) dirty_.push_back(&peer);
      });
      return;
    }
    iovec parts[kSegmentsPerSend];
    size_t count = std::min(peer.segments.size(), kSegmentsPerSend);
    size_t wanted = 0;
    for (size_t i = 0; i < count; ++i) {
      size_t skip = i == 0 ? peer.head_sent : 0;
      parts[i] = {peer.segments[i].data() + skip, peer.segments[i].size() - skip};
      wanted += parts[i].iov_len;
    }
    size_t sent = peer.connection->send(parts, count);
    if (sent == 0) return;  // full, or broken: then the queue is gone
    peer.queued_bytes -= sent;
    bool all = sent == wanted;
    for (sent += peer.head_sent, peer.head_sent = 0; !peer.segments.empty();) {
      size_t size = peer.segments.front().size();
      if (sent < size) {
        peer.head_sent = sent;
        break;
      }
      sent -= size;
      peer.segments.pop_front();
    }
    if (peer.segments.empty() && !peer.large.empty()) {
      queue_piece(peer);
      ++pieces;
    }
    // After a short count the next try would say EAGAIN; so would EPOLLOUT's edge be lost: try.
    if (!all) continue;
  }
  peer.queued_frames = 0;
}

void TcpNetwork::drop_queue(Peer& peer) {
  frames_dropped_.add(peer.queued_frames + peer.large.size());
  peer.large.clear();
  peer.large_cut = peer.large_bytes = 0;
  peer.segments.clear();
  peer.head_sent = peer.queued_bytes = peer.queued_frames = 0;
}

Bytes TcpNetwork::hello() const {
  const std::shared_ptr<const Bytes> greeting =
      greeter != nullptr ? greeter->greeting() : branch_greeting_;
  Bytes body = proto::encode(Hello{advertised_, greeting == nullptr ? Bytes() : *greeting});
  Bytes out(kHelloHeaderBytes, '\0');
  std::memcpy(out.data(), kMagic, 4);
  put_u32(out.data() + 4, kProtocolVersion);
  put_u32(out.data() + 8, static_cast<uint32_t>(body.size()));
  return out + body;
}

void TcpNetwork::add_connection(Fd fd, PeerId dialled) {
  uint64_t number = next_connection_++;
  auto owned = std::make_unique<Connection>(*this, number, std::move(fd), dialled);
  Connection* connection = owned.get();
  connections_.emplace(number, std::move(owned));
  if (certificates_ != nullptr) {
    connection->start_tls();
  } else {
    Bytes greeting = hello();
    iovec part{greeting.data(), greeting.size()};
    // Into the empty buffer of a new socket, so it goes as a whole.
    if (connection->send(&part, 1) != greeting.size()) {
      return broke(connection, unavailable("could not send the handshake"));
    }
  }
  if (dialled == 0 || !connection->is_open()) return;
  Peer& peer = *peers_[dialled - 1];
  if (peer.connection != nullptr) return;  // it dialled us meanwhile: keep to that one
  peer.connection = connection;
  connection->sender = &peer;
}

void TcpNetwork::on_hello(Connection* connection, const std::string& address) {
  connection->from = peer(address);
  Peer& p = *peers_[connection->from - 1];
  p.backoff = kBackoffMin;
  if (connection->dialled != 0) {
    peers_[connection->dialled - 1]->backoff = kBackoffMin;
    if (connection->dialled != connection->from) tasks_.spawn(follow_name(connection->number));
    return;
  }
  // A branch dials again only after it has given up its connection.
  if (p.is_branch && p.connection != nullptr) broke(p.connection, unavailable("it was replaced"));
  if (p.connection != nullptr && p.connection != connection) return;
  p.connection = connection;
  connection->sender = &p;
  if (!p.segments.empty() && !std::exchange(p.dirty, true)) dirty_.push_back(&p);
}

// The peer calls itself by another name than was dialled. That may be an alias. But the dialled name
// may also have had an old address, which another node has now, and that connection would never break.
Task<void> TcpNetwork::follow_name(uint64_t number) {
  for (;;) {
    const Status slept = co_await sleep_for(reactor_, kNameCheckInterval);
    auto found = connections_.find(number);
    if (!slept.ok() || found == connections_.end()) co_return;
    const std::string reached = found->second->remote_address();
    Task<Result<std::vector<std::string>>> resolving = numeric_addresses(
        &reactor_, address(found->second->dialled), reactor_.now() + kDialTimeout);
    const Result<std::vector<std::string>> now = co_await resolving;
    found = connections_.find(number);
    if (found == connections_.end()) co_return;
    if (!now.ok() || std::ranges::count(*now, reached) > 0) continue;
    if (now->front() == address(found->second->dialled)) co_return;  // it is a number, not a name
    broke(found->second.get(), unavailable("its name has another address now"));
  }
}

void TcpNetwork::on_frame(PeerId from, Channel channel, BytesView payload) {
  frames_received_.add();
  if (peers_[from - 1]->is_branch) branch_requests_.add();
  if (const auto& handler = handlers_[static_cast<size_t>(channel)]) handler(from, payload);
}

TcpNetwork::Connection* TcpNetwork::connection_to(PeerId peer) const {
  for (const auto& [number, c] : connections_) {
    if (c->from == peer || c->dialled == peer) return c.get();
  }
  return nullptr;
}

void TcpNetwork::broke(Connection* connection, const Status& why) {
  auto found = connections_.find(connection->number);
  if (found == connections_.end()) return;
  connection->close();
  broken_.push_back(std::move(found->second));
  connections_.erase(found);
  // Accepted and then turned away: another protocol.
  if (connection->dialled != 0 && connection->from == 0) back_off(*peers_[connection->dialled - 1]);
  if (Peer* peer = std::exchange(connection->sender, nullptr)) {
    if (!peer->is_branch && !is_branch_address(advertised_))
      log_.info("connection to {} broke: {}", peer->address, why.message());
    drop_queue(*peer);
    if (!peer->is_branch) tell_loss(peer->id, false);
    // A connection has two peers if it was dialled by another name, but it sends for only one.
    Connection* const other = connection_to(peer->id);
    peer->connection = other != nullptr && other->sender == nullptr ? other : nullptr;
    if (peer->connection != nullptr) peer->connection->sender = peer;
  } else if (connection->from == 0) {
    log_.info("a peer's connection was refused: {}", why.message());
  }
}

void TcpNetwork::tell_loss(PeerId peer, bool refused) {
  reactor_.post([this, peer, refused] {
    if (loss_handler_) loss_handler_(peer, refused);
  });
}

void TcpNetwork::disconnect(PeerId peer) {
  while (Connection* c = connection_to(peer)) broke(c, cancelled("disconnected"));
}

void TcpNetwork::back_off(Peer& peer) {
  Duration pause = peer.backoff / 2 + Duration(random_.below(peer.backoff.count() / 2));
  peer.not_before = reactor_.now() + pause;
  peer.backoff = std::min(peer.backoff * 2, kBackoffMax);
}

Task<void> TcpNetwork::dial(PeerId to) {
  // peers_ only grows and its elements don't move.
  Peer* peer = peers_[to - 1].get();
  while (peer->connection == nullptr && !peer->segments.empty()) {
    // Frames wait out the pause after a failure, so that a dead peer costs little.
    if (reactor_.now() < peer->not_before) {
      (void)co_await sleep_until(reactor_, peer->not_before);
      continue;
    }
    dials_.add();
    Instant deadline = reactor_.now() + kDialTimeout;
    Task<Result<Fd>> connecting = connect_to(&reactor_, peer->address, {}, deadline);
    Result<Fd> fd = co_await connecting;
    if (fd.ok()) {
      add_connection(std::move(fd).value(), to);
      break;
    }
    log_.debug("{}: {}", peer->address, fd.status().message());
    if (peer->connection == nullptr) {
      drop_queue(*peer);
      tell_loss(peer->id, true);
    }
    back_off(*peer);
  }
  peer->dialling = false;
  if (!peer->segments.empty() && !std::exchange(peer->dirty, true)) dirty_.push_back(peer);
}

std::unique_ptr<Network> TcpNetwork::make_branch(Env& env) {
  auto branch = std::make_unique<TcpNetwork>(static_cast<Reactor&>(*env.executor), *env.metrics,
                                             env.log, env.random->fork("network"), certificates_);
  branch->advertised_ = branch_address(advertised_);
  return branch;
}

void TcpNetwork::set_branches(std::vector<Network*> all, size_t serving) {
  if (all.size() == branches_.size() && serving == serving_branches_) return;
  branches_.clear();
  for (Network* branch : all) branches_.push_back(static_cast<TcpNetwork*>(branch));
  serving_branches_ = serving;
  renew_branches();
}

// The other nodes' branches then dial again, and are judged and assigned anew.
void TcpNetwork::renew_branches() {
  if (greeter != nullptr) branch_greeting_ = greeter->greeting();
  break_branch_connections();
  for (TcpNetwork* branch : branches_) {
    branch->reactor_.post([branch, greeting = branch_greeting_] {
      branch->branch_greeting_ = greeting;
      branch->break_branch_connections();
    });
  }
}

void TcpNetwork::break_branch_connections() {
  for (const auto& peer : peers_) {
    if (peer->is_branch) disconnect(peer->id);
  }
}

TcpNetwork* TcpNetwork::branch_for(PeerId peer) const {
  return serving_branches_ == 0 ? nullptr : branches_[peer % serving_branches_];
}

void TcpNetwork::pass_on(Connection* connection, TcpNetwork* branch) {
  branch->reactor_.post(
      [branch, moved = connection->leave()]() mutable { branch->take_over(std::move(moved)); });
  broken_.push_back(std::move(connections_.extract(connection->number).mapped()));
}

void TcpNetwork::take_over(MovedConnection moved) {
  const uint64_t number = next_connection_++;
  Connection* connection =
      (connections_[number] = std::make_unique<Connection>(*this, number, std::move(moved.fd), 0))
          .get();
  on_hello(connection, moved.address);
  connection->resume(std::move(moved.tls), moved.unparsed);
}

Result<std::unique_ptr<Listener>> TcpNetwork::listen_stream(const std::string& address) {
  ASSIGN_OR_RETURN(auto acceptor, Acceptor::open(reactor_, metrics_, log_, address));
  return std::unique_ptr<Listener>(
      std::make_unique<TcpListener>(reactor_, counters_, std::move(acceptor), certificates_.get()));
}

Task<Result<std::unique_ptr<Stream>>> TcpNetwork::connect_stream(std::string address,
                                                                 CancelToken token) {
  Task<Result<Fd>> connecting =
      connect_to(&reactor_, address, token, reactor_.now() + kDialTimeout);
  CO_ASSIGN_OR_RETURN(Fd fd, co_await connecting);
  std::unique_ptr<Stream> stream =
      std::make_unique<TcpStream>(reactor_, counters_, std::move(fd), address);
  co_return std::move(stream);
}

}  // namespace quorate::runtime
