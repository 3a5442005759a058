#include "runtime/real/tcp_stream.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "runtime/real/tls_stream.h"

namespace quorate::runtime {
namespace {

// One read takes at most this much: enough for a pipeline of statements.
constexpr size_t kReadBytesMax = 64 * 1024;

Status stream_closed() { return unavailable("stream is closed", sqlstate::kConnectionFailure); }

// A thread's place to receive into: what is read is appended to the caller's bytes, which then need
// not be sized (and zeroed) for the most that could come.
char* scratch() {
  static thread_local std::unique_ptr<char[]> buffer(new char[kReadBytesMax]);
  return buffer.get();
}

}  // namespace

TcpStream::TcpStream(Reactor& reactor, SocketCounters& counters, Fd fd, std::string peer_address)
    : reactor_(&reactor),
      counters_(counters),
      fd_(std::move(fd)),
      peer_address_(std::move(peer_address)),
      readers_(std::in_place, reactor),
      writers_(std::in_place, reactor) {
  set_no_delay(fd_.get());
  watch_ = reactor_->watch(fd_.get(), this);
}

TcpStream::~TcpStream() { TcpStream::close(); }

void TcpStream::close() {
  if (!fd_.valid()) return;
  watch_.reset();
  fd_.reset();
  readers_->wake_all();
  writers_->wake_all();
}

void TcpStream::try_send(BytesView bytes) {
  if (fd_.valid()) (void)::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

void TcpStream::detach() { watch_.reset(); }

void TcpStream::attach(Env& env) {
  reactor_ = static_cast<Reactor*>(env.executor);
  counters_.emplace(*env.metrics);
  readers_.emplace(*reactor_);
  writers_.emplace(*reactor_);
  // What has arrived meanwhile is the new watch's first edge.
  if (fd_.valid()) watch_ = reactor_->watch(fd_.get(), this);
}

int TcpStream::incoming_cpu() {
  int cpu = -1;
  socklen_t size = sizeof cpu;
  (void)::getsockopt(fd_.get(), SOL_SOCKET, SO_INCOMING_CPU, &cpu, &size);
  return cpu;
}

void TcpStream::on_io(bool readable, bool writable, bool hung_up) {
  hung_up_ |= hung_up;
  if (readable) {
    readable_ = true;
    readers_->wake_all();
  }
  if (writable) {
    writable_ = true;
    writers_->wake_all();
  }
}

Task<Status> TcpStream::read(Bytes& into, size_t limit, CancelToken token) {
  CHECK(limit > 0);
  Bytes* out = &into;
  while (fd_.valid()) {
    if (readable_) {
      size_t want = std::min(limit, kReadBytesMax);
      ssize_t n = ::recv(fd_.get(), scratch(), want, 0);
      counters_->recvs.add();
      if (n > 0) {
        // A short count means drained: the next bytes are a new edge. Not so behind a hang-up,
        // whose edge may have been the last.
        if (static_cast<size_t>(n) < want && !hung_up_) readable_ = false;
        counters_->received_bytes.add(n);
        out->append(scratch(), n);
        co_return Status();
      }
      if (n == 0) co_return not_found("end of stream");
      if (errno == EINTR) continue;
      if (errno != EAGAIN) co_return socket_error("receive", errno);
      readable_ = false;
    }
    watch_->expect_readable();
    Status s = co_await readers_->wait(token);
    if (!s.ok()) co_return s;
  }
  co_return stream_closed();
}

Task<Status> TcpStream::write(BytesView bytes, CancelToken token) {
  while (!bytes.empty()) {
    if (!fd_.valid()) co_return stream_closed();
    if (writable_) {
      ssize_t n = ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      counters_->sends.add();
      if (n >= 0) {
        counters_->sent_bytes.add(n);
        bytes.remove_prefix(n);
        continue;
      }
      if (errno == EINTR) continue;
      if (errno != EAGAIN) co_return socket_error("send", errno);
      writable_ = false;
    }
    watch_->expect_writable();
    Status s = co_await writers_->wait(token);
    if (!s.ok()) co_return s;
  }
  co_return Status();
}

Task<Result<std::unique_ptr<Stream>>> TcpListener::accept(CancelToken token) {
  Task<Result<Acceptor::Accepted>> accepting = acceptor_->accept(std::move(token));
  CO_ASSIGN_OR_RETURN(Acceptor::Accepted accepted, co_await accepting);
  std::unique_ptr<Stream> stream;
  if (certificates_ != nullptr)
    stream = std::make_unique<TlsStream>(reactor_, counters_, std::move(accepted), *certificates_);
  else
    stream = std::make_unique<TcpStream>(reactor_, counters_, std::move(accepted.fd),
                                         std::move(accepted.peer_address));
  co_return std::move(stream);
}

}  // namespace quorate::runtime
