// libpq's connection strings: "host=a port=5432" and "postgresql://user@a:5432/db".
// Neither the environment nor a file is read, and no error quotes what may be a password.
#pragma once

#include "pgwire/client/client.h"
#include "runtime/tls_dialer.h"

namespace quorate::pgwire {

struct ConnectionString {
  std::vector<std::string> addresses;                    // "host:port", tried in this order
  Login login;                                           // without `encrypt`
  std::optional<runtime::TlsSettings> tls;               // none: sslmode=disable
  runtime::Duration timeout = std::chrono::seconds(10);  // for each address
};

// 42601 for bad syntax or an unknown option, 0A000 for an unsupported one.
Result<ConnectionString> parse_connection_string(std::string_view text);

// The error is that of the last address. `*dialers` is empty where there is no TLS.
runtime::Task<Status> connect_to(Client* client, ConnectionString target,
                                 const runtime::TlsDialers* dialers, runtime::CancelToken token);

}  // namespace quorate::pgwire
