#include "runtime/real/tcp_connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/crc32c.h"
#include "base/limits.h"
#include "runtime/branches.h"
#include "runtime/memory_pressure.h"

namespace quorate::runtime {
namespace {

constexpr char kMagic[4] = {'Q', 'R', 'T', '1'};
constexpr size_t kHelloHeaderBytes = 12;
constexpr size_t kHelloBytesMax = 1024;
constexpr size_t kReadBytes = 64 * 1024;
// One connection's input before others get their turn.
constexpr size_t kReadBytesPerTurn = 1u << 20;
constexpr Duration kHandshakeTimeout = std::chrono::seconds(5);
constexpr size_t kEncryptedBytesPerSend = 128 * 1024;
constexpr Duration kUnacknowledgedMax = std::chrono::seconds(5);

}  // namespace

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

TcpNetwork::Connection::Connection(TcpNetwork& network, uint64_t number, Fd fd, PeerId dialled)
    : number(number), dialled(dialled), network_(network), fd_(std::move(fd)) {
  set_no_delay(fd_.get());
  set_unacknowledged_timeout(fd_.get(), kUnacknowledgedMax);
  watch_ = network_.reactor_.watch(fd_.get(), this);
  watch_->expect_readable();
}

void TcpNetwork::Connection::close() {
  if (!fd_.valid()) return;
  stop_handshake_timer();
  watch_.reset();
  fd_.reset();
}

void TcpNetwork::Connection::on_io(bool readable, bool writable, bool hung_up) {
  hung_up_ |= hung_up;
  if (readable) read_all();
  if (writable && fd_.valid()) {
    writable_ = true;
    if (tls_ != nullptr) send_encrypted();
    if (Peer* p = sender) network_.flush(*p);
  }
}

void TcpNetwork::Connection::start_tls() {
  tls_ = network_.certificates_->session(dialled != 0 ? TlsRole::kDialNode : TlsRole::kAcceptNode);
  handshake_timer_ = network_.reactor_.schedule_after(kHandshakeTimeout, [this] {
    handshake_timer_ = 0;
    network_.broke(this, deadline_exceeded("TLS: the handshake timed out"));
  });
  take_encrypted({});
}

TcpNetwork::MovedConnection TcpNetwork::Connection::leave() {
  watch_.reset();
  return {network_.address(from), std::move(fd_), std::move(tls_), std::move(in_)};
}

void TcpNetwork::Connection::resume(std::unique_ptr<TlsSession> tls, BytesView unparsed) {
  tls_ = std::move(tls);
  welcome_ = true;
  if (tls_ != nullptr) send_encrypted();
  take(unparsed);
  read_all();
}

size_t TcpNetwork::Connection::send(const iovec* parts, size_t count) {
  if (!judge_again()) return 0;
  return tls_ == nullptr ? send_to_socket(parts, count) : encrypt_and_send(parts, count);
}

size_t TcpNetwork::Connection::send_to_socket(const iovec* parts, size_t count) {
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

size_t TcpNetwork::Connection::encrypt_and_send(const iovec* parts, size_t count) {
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

void TcpNetwork::Connection::send_encrypted() {
  while (writable_ && fd_.valid() && !tls_->output.empty()) {
    const iovec part{tls_->output.data(), tls_->output.size()};
    tls_->output.erase(0, send_to_socket(&part, 1));
  }
}

void TcpNetwork::Connection::take_encrypted(BytesView bytes) {
  decrypted_.clear();
  Status s = tls_->decrypt(bytes, decrypted_);
  if (s.ok() && handshake_timer_ != 0 && tls_->established()) {
    stop_handshake_timer();
    s = tls_->encrypt(network_.hello());
    if (sender != nullptr) network_.flush_soon(*sender);
  }
  send_encrypted();
  if (s.ok()) return take(decrypted_);
  if (dialled != 0) network_.log_.warning("{}: {}", network_.address(dialled), s.message());
  network_.broke(this, s);
}

void TcpNetwork::Connection::stop_handshake_timer() {
  if (handshake_timer_ != 0) network_.reactor_.cancel_timer(std::exchange(handshake_timer_, 0));
}

void TcpNetwork::Connection::read_all() {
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

void TcpNetwork::Connection::take(BytesView bytes) {
  if (in_.empty()) {
    in_.assign(bytes.substr(parse(bytes)));
    return;
  }
  in_.append(bytes);
  in_.erase(0, parse(in_));
  // A large frame's room is given back.
  if (in_.empty() && in_.capacity() > 4 * kReadBytes) Bytes().swap(in_);
}

size_t TcpNetwork::Connection::parse(BytesView bytes) {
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

size_t TcpNetwork::Connection::parse_hello(BytesView in) {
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

bool TcpNetwork::Connection::admit_branch(const Hello& hello) {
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

bool TcpNetwork::Connection::judge_again() {
  Greeter* const greeter = network_.greeter;
  if (!welcome_ || greeter == nullptr || judged_under_ == greeter->greeting()) return true;
  judged_under_ = greeter->greeting();
  if (greeter->welcome(from, their_greeting_)) return true;
  network_.broke(this, failed_precondition("the peer is no longer welcome"));
  return false;
}

size_t TcpNetwork::Connection::parse_frame(BytesView in) {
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

bool TcpNetwork::Connection::admit(size_t bytes) {
  if (bytes <= 2 * kPieceBytes || has_room_for_message(bytes)) return true;
  network_.frames_dropped_.add();
  return false;
}

size_t TcpNetwork::Connection::skip(BytesView in) {
  const size_t bytes = std::min(skipped_, in.size());
  skipped_ -= bytes;
  return bytes;
}

void TcpNetwork::Connection::take_piece(BytesView piece) {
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

}  // namespace quorate::runtime
