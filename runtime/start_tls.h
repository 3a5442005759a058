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

class StartsTls {
 public:
  // The server's side of the handshake. Once, while no read or write runs. A failure closes the
  // stream.
  virtual Task<Result<TlsClient>> start_tls(CancelToken token) = 0;

 protected:
  ~StartsTls() = default;
};

}  // namespace quorate::runtime
