// TLS on asio::ssl, from memory to memory. The caller does the I/O, so a session belongs to no
// thread and needs no further system calls.
#pragma once

#include <memory>
#include <string>

#include "runtime/start_tls.h"

namespace quorate::runtime {

// A node certificate has this common name, and the extended key usages serverAuth and clientAuth.
inline constexpr char kNodeCommonName[] = "quorate-node";

class TlsSession {
 public:
  virtual ~TlsSession() = default;
  // Takes all of `received`, continues the handshake and appends to `plain`, also before an error.
  // kNotFound at the peer's orderly end. The dialling side starts with an empty `received`.
  virtual Status decrypt(BytesView received, Bytes& plain) = 0;
  virtual bool established() const = 0;

  // These three need an established session.
  virtual Status encrypt(BytesView plain) = 0;
  virtual void shut_down() = 0;
  virtual TlsClient client() = 0;

  Bytes output;  // for the peer; any call may append to it, and the caller empties it
};

// The first three are those of TlsService.
enum class TlsRole : uint8_t { kAcceptSql, kAcceptDirectSql, kAcceptHttp, kAcceptNode, kDialNode };

// ca.crt, node.crt and node.key of a directory. For any thread.
class Certificates {
 public:
  static Result<std::shared_ptr<Certificates>> load(const std::string& directory);
  virtual ~Certificates() = default;
  // For later sessions. A failure changes nothing.
  virtual Status reload() = 0;
  virtual std::unique_ptr<TlsSession> session(TlsRole role) = 0;
  // When the loaded certificates end, in seconds since 1970.
  struct Expiry {
    int64_t node = 0, authority = 0;
  };
  virtual Expiry expiry() = 0;
};

}  // namespace quorate::runtime
