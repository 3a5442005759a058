#include "runtime/real/tls_stream.h"

namespace quorate::runtime {
namespace {
constexpr size_t kTlsChunkBytes = 64 * 1024;

TlsRole role_for(TlsService service) {
  if (service == TlsService::kHttp) return TlsRole::kAcceptHttp;
  return service == TlsService::kSql ? TlsRole::kAcceptSql : TlsRole::kAcceptDirectSql;
}
}  // namespace

Task<Result<TlsClient>> TlsStream::start_tls(TlsService service, Bytes received,
                                             CancelToken token) {
  CHECK(tls_ == nullptr);
  tls_ = certificates_.session(role_for(service));
  received_ = std::move(received);
  Status s = co_await handshake(token);
  if (s.ok()) co_return tls_->client();
  close();
  co_return s;
}

Task<Status> TlsStream::handshake(CancelToken token) {
  while (!tls_->established()) {
    CO_RETURN_IF_ERROR(token.status());
    if (received_.empty())
      CO_RETURN_IF_ERROR(co_await TcpStream::read(received_, kTlsChunkBytes, token));
    ended_ = tls_->decrypt(received_, plain_);
    received_.clear();
    if (!ended_.ok() && !tls_->established()) co_return ended_;
    CO_RETURN_IF_ERROR(co_await write_tls(BytesView(), token));
  }
  co_return Status();
}

Task<Status> TlsStream::read(Bytes& into, size_t limit, CancelToken token) {
  if (tls_ == nullptr) return TcpStream::read(into, limit, std::move(token));
  return read_tls(&into, limit, std::move(token));
}

Task<Status> TlsStream::write(BytesView bytes, CancelToken token) {
  if (tls_ == nullptr) return TcpStream::write(bytes, std::move(token));
  return write_tls(bytes, std::move(token));
}

// Never writes, as a write may be running. What TLS has to answer leaves with the next one.
Task<Status> TlsStream::read_tls(Bytes* into, size_t limit, CancelToken token) {
  while (plain_.empty()) {
    if (!ended_.ok()) co_return ended_;
    received_.clear();
    CO_RETURN_IF_ERROR(co_await TcpStream::read(received_, kTlsChunkBytes, token));
    ended_ = tls_->decrypt(received_, plain_);
    if (plain_.empty() && token.cancelled()) co_return token.status();
  }
  into->append(plain_, 0, limit);
  plain_.erase(0, limit);
  co_return Status();
}

Task<Status> TlsStream::write_tls(BytesView bytes, CancelToken token) {
  if (!sending_.empty())
    co_return unavailable("an earlier write failed", sqlstate::kConnectionFailure);
  do {
    const BytesView chunk = bytes.substr(0, kTlsChunkBytes);
    bytes.remove_prefix(chunk.size());
    if (!chunk.empty()) CO_RETURN_IF_ERROR(tls_->encrypt(chunk));
    sending_.swap(tls_->output);
    CO_RETURN_IF_ERROR(co_await TcpStream::write(sending_, token));
    sending_.clear();
  } while (!bytes.empty());
  co_return Status();
}

void TlsStream::close() {
  if (tls_ != nullptr && sending_.empty()) {
    if (tls_->established()) tls_->shut_down();
    try_send(tls_->output);  // the last alert
  }
  plain_.clear();
  TcpStream::close();
}

}  // namespace quorate::runtime
