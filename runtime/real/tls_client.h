// The client's side of TLS over a connected stream.
#pragma once

#include "runtime/real/tls.h"

namespace quorate::runtime {

// Accepts only a certificate for `host` that a CA in `ca_file` has signed. In tls.cc.
Result<std::unique_ptr<TlsSession>> client_session(const std::string& ca_file,
                                                   const std::string& host);

// Runs the handshake, and checks the certificate against the address that `plain` has dialled. The
// new stream takes one read or write at a time.
Task<Result<std::unique_ptr<Stream>>> encrypt_stream(std::unique_ptr<Stream> plain,
                                                     std::string ca_file, CancelToken token);

}  // namespace quorate::runtime
