// The client's side of TLS over a connected stream.
#pragma once

#include "runtime/real/tls.h"
#include "runtime/tls_dialer.h"

namespace quorate::runtime {

// Makes sessions that accept only a certificate for `host`. In tls.cc.
using ClientSessions = std::function<Result<std::unique_ptr<TlsSession>>(const std::string& host)>;
Result<ClientSessions> client_sessions(const std::string& ca_file);

// Trusts the CAs in `ca_file`. If that is empty: the system's, or those of SSL_CERT_FILE and
// SSL_CERT_DIR. Blocks while it reads them.
Result<std::unique_ptr<TlsDialer>> make_tls_dialer(const std::string& ca_file);

// A dialer for one stream.
Task<Result<std::unique_ptr<Stream>>> encrypt_stream(std::unique_ptr<Stream> plain,
                                                     std::string ca_file, CancelToken token);

}  // namespace quorate::runtime
