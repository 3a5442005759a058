// Turning a client's stream into a TLS stream. The streams of a node with certificates can do
// this; ask by dynamic_cast.
#pragma once

#include <optional>
#include <string>

#include "runtime/network.h"
#include "runtime/tls_details.h"

namespace quorate::runtime {

struct TlsClient {
  Bytes binding;                    // tls-server-end-point (RFC 5929); empty: none
  std::optional<std::string> name;  // the common name of its verified certificate
  TlsDetails details;
};

// The first byte of a TLS handshake. Neither HTTP nor PostgreSQL's protocol begins with it.
inline constexpr char kTlsHandshakeByte = 0x16;

// What a client is going to speak inside TLS. Only SQL clients are asked for a certificate.
enum class TlsService : uint8_t {
  kSql,        // after an SSLRequest
  kDirectSql,  // without one, which is allowed only with the ALPN protocol "postgresql"
  kHttp
};

class StartsTls {
 public:
  // The server's side of the handshake. Once, while no read or write runs. A failure closes the
  // stream. `received` is what the caller has already read of the handshake.
  virtual Task<Result<TlsClient>> start_tls(TlsService service, Bytes received,
                                            CancelToken token) = 0;

 protected:
  ~StartsTls() = default;
};

}  // namespace quorate::runtime
