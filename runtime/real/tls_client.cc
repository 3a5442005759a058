#include "runtime/real/tls_client.h"

namespace quorate::runtime {
namespace tls_internal {

class ClientStream final : public Stream {
 public:
  ClientStream(std::unique_ptr<Stream> below, std::unique_ptr<TlsSession> tls)
      : below_(std::move(below)), tls_(std::move(tls)) {}

  Task<Status> handshake(CancelToken token) {
    ended_ = tls_->decrypt(BytesView(), plain_);
    while (!tls_->established()) {
      if (!ended_.ok()) {
        (void)co_await flush(token);  // the alert
        co_return failed_precondition(ended_.message(), sqlstate::kConnectionFailure);
      }
      CO_RETURN_IF_ERROR(co_await flush(token));
      CO_RETURN_IF_ERROR(co_await receive(token));
    }
    co_return co_await flush(token);
  }
  Task<Status> read(Bytes& into, size_t limit, CancelToken token) override {
    return read_plain(&into, limit, std::move(token));
  }
  Task<Status> write(BytesView bytes, CancelToken token) override {
    CO_RETURN_IF_ERROR(tls_->encrypt(bytes));
    co_return co_await flush(token);
  }
  void close() override { below_->close(); }
  std::string peer_address() const override { return below_->peer_address(); }

 private:
  static constexpr size_t kChunkBytes = 64u << 10;

  // Never writes, as a write may be running.
  Task<Status> read_plain(Bytes* into, size_t limit, CancelToken token) {
    while (plain_.empty()) CO_RETURN_IF_ERROR(co_await receive(token));
    into->append(plain_, 0, limit);
    plain_.erase(0, limit);
    co_return Status();
  }
  Task<Status> receive(CancelToken token) {
    if (!ended_.ok()) co_return ended_;
    Bytes received;
    CO_RETURN_IF_ERROR(co_await below_->read(received, kChunkBytes, token));
    ended_ = tls_->decrypt(received, plain_);
    co_return Status();
  }
  Task<Status> flush(CancelToken token) {
    const Bytes sending = std::exchange(tls_->output, {});
    co_return co_await below_->write(sending, token);
  }

  std::unique_ptr<Stream> below_;
  std::unique_ptr<TlsSession> tls_;
  Bytes plain_;   // not yet read
  Status ended_;  // what follows plain_
};

class Dialer final : public TlsDialer {
 public:
  explicit Dialer(ClientSessions sessions) : sessions_(std::move(sessions)) {}

  Task<Result<std::unique_ptr<Stream>>> encrypt(std::unique_ptr<Stream> plain,
                                                CancelToken token) override {
    const std::string address = plain->peer_address();
    std::string host = address.substr(0, address.rfind(':'));
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    CO_ASSIGN_OR_RETURN(auto tls, sessions_(host));
    auto stream = std::make_unique<ClientStream>(std::move(plain), std::move(tls));
    CO_RETURN_IF_ERROR(co_await stream->handshake(token));
    co_return std::unique_ptr<Stream>(std::move(stream));
  }

 private:
  const ClientSessions sessions_;
};

}  // namespace tls_internal

Result<std::unique_ptr<TlsDialer>> make_tls_dialer(const TlsSettings& settings) {
  ASSIGN_OR_RETURN(ClientSessions sessions, client_sessions(settings));
  return std::unique_ptr<TlsDialer>(std::make_unique<tls_internal::Dialer>(std::move(sessions)));
}

Task<Result<std::unique_ptr<Stream>>> encrypt_stream(std::unique_ptr<Stream> plain,
                                                     std::string ca_file, CancelToken token) {
  CO_ASSIGN_OR_RETURN(const auto dialer, make_tls_dialer({.ca_file = ca_file}));
  Task<Result<std::unique_ptr<Stream>>> handshake = dialer->encrypt(std::move(plain), token);
  co_return co_await handshake;
}

}  // namespace quorate::runtime
