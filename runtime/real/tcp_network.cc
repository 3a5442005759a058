#include "runtime/real/tcp_network.h"

#include <algorithm>

#include "base/limits.h"
#include "runtime/branches.h"
#include "runtime/real/tcp_connection.h"

namespace quorate::runtime {
namespace {

constexpr size_t kSegmentsPerSend = 16, kPiecesPerTurn = 4;
constexpr Duration kDialTimeout = std::chrono::seconds(3);
constexpr Duration kNameCheckInterval = std::chrono::seconds(2);
constexpr Duration kBackoffMin = std::chrono::milliseconds(50);
constexpr Duration kBackoffMax = std::chrono::seconds(1);

}  // namespace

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
    peer->backoff = kBackoffMin;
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
  if (peer.queue.bytes() + bytes > limits::kPeerQueueBytesMax) {
    frames_dropped_.add();
    return;
  }
  peer.queue.add(channel, std::move(payload));
  frames_sent_.add();
  flush_soon(peer);
}

void TcpNetwork::send_large(PeerId to, Channel channel, Bytes payload) {
  Peer& peer = *peers_.at(to - 1);
  if (peer.address == advertised_) return send(to, channel, std::move(payload));
  if (payload.size() > limits::kLargeMessageBytesMax ||
      peer.queue.large_bytes() + payload.size() > limits::kPeerLargeBytesMax) {
    frames_dropped_.add();
    return;
  }
  peer.queue.add_large(channel, std::move(payload));
  if (peer.queue.add_piece()) frames_sent_.add();
  flush_soon(peer);
}

size_t TcpNetwork::queued_large_bytes(PeerId to) const {
  return peers_.at(to - 1)->queue.large_bytes();
}

size_t TcpNetwork::queued_bytes(PeerId to) const { return peers_.at(to - 1)->queue.bytes(); }

void TcpNetwork::flush_soon(Peer& peer) {
  if (!std::exchange(peer.dirty, true)) dirty_.push_back(&peer);
}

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
    if (!peer.queue.empty() && !std::exchange(peer.dialling, true)) {
      tasks_.spawn_now(dial(peer.id));
    }
    return;
  }
  for (size_t pieces = 0; !peer.queue.empty();) {
    if (pieces == kPiecesPerTurn) {
      // The socket may take all of a large message at once: go on after the others.
      reactor_.post([this, &peer] { flush_soon(peer); });
      return;
    }
    iovec room[kSegmentsPerSend];
    const std::span<iovec> parts = peer.queue.front(room);
    const size_t sent = peer.connection->send(parts.data(), parts.size());
    if (sent == 0) return;  // full, or broken: then the queue is gone
    // After a short count the next try would say EAGAIN; so would EPOLLOUT's edge be lost: try.
    peer.queue.pop(sent);
    if (!peer.queue.add_piece()) continue;
    frames_sent_.add();
    ++pieces;
  }
}

void TcpNetwork::drop_queue(Peer& peer) { frames_dropped_.add(peer.queue.clear()); }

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
  if (!p.queue.empty()) flush_soon(p);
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
  while (peer->connection == nullptr && !peer->queue.empty()) {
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
  if (!peer->queue.empty()) flush_soon(*peer);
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
