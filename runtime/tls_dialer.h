// TLS to a server that is not a node.
#pragma once

#include "runtime/network.h"

namespace quorate::runtime {

class TlsDialer {
 public:
  virtual ~TlsDialer() = default;
  // Runs the handshake, and checks the certificate against the host that `plain` has dialled.
  // kFailedPrecondition: the server is not trusted, or speaks no TLS that we accept.
  virtual Task<Result<std::unique_ptr<Stream>>> encrypt(std::unique_ptr<Stream> plain,
                                                        CancelToken token) = 0;
};

struct TlsSettings {
  std::string ca_file;  // empty: the system's CAs, or those of SSL_CERT_FILE and SSL_CERT_DIR
  std::string certificate_file, key_file;  // the client's own; empty: none
  // What is checked of the server's certificate.
  enum class Check : uint8_t { kNothing, kIssuer, kIssuerAndHost };
  Check check = Check::kIssuerAndHost;
};
using TlsDialers = std::function<Result<std::unique_ptr<TlsDialer>>(const TlsSettings&)>;

}  // namespace quorate::runtime
