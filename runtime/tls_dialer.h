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

}  // namespace quorate::runtime
