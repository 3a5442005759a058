// The client's side of TLS over a connected stream.
#pragma once

#include "runtime/real/tls.h"
#include "runtime/tls_dialer.h"

namespace quorate::runtime {

// Makes sessions with `host`. In tls.cc.
using ClientSessions = std::function<Result<std::unique_ptr<TlsSession>>(const std::string& host)>;
Result<ClientSessions> client_sessions(const TlsSettings& settings);

// Blocks while it reads the files.
Result<std::unique_ptr<TlsDialer>> make_tls_dialer(const TlsSettings& settings);

// A dialer for one stream.
Task<Result<std::unique_ptr<Stream>>> encrypt_stream(std::unique_ptr<Stream> plain,
                                                     std::string ca_file, CancelToken token);

}  // namespace quorate::runtime
