// Who may connect: what a node is configured with, and the check of one client.
#pragma once

#include <functional>
#include <memory>

#include "runtime/env.h"
#include "runtime/tls_details.h"
#include "sql/auth/hba.h"
#include "values/types/password.h"

namespace quorate::sql {

class CatalogManager;

// The functions may be called from any thread.
struct AuthConfig {
  // Empty: every client is trusted.
  std::function<std::shared_ptr<const std::vector<HbaRule>>()> rules;
  std::function<Status()> reload;
  // For the first superuser, while the catalog has no password for it. Empty: none.
  std::string first_verifier;
  // Random: the node's own until the cluster's has been read (login_secret.h).
  Bytes secret;
  bool secret_is_shared = false;
  bool audit = false;
  // In a demo: a node without a quorum goes by the roles that it last knew.
  bool without_lease = false;
  bool has_tls = false;
};

// What TLS tells of a connection.
struct ChannelSecurity {
  bool encrypted = false;
  Bytes binding;                           // tls-server-end-point (RFC 5929); empty: none
  std::optional<std::string> client_name;  // the common name of a verified client certificate
  runtime::TlsDetails details = {};
};

// Who a client says it is.
struct ClientLogin {
  std::string user, database;
  // Where the client is; empty: not over TCP.
  std::string client_addr;
  int32_t client_port = 0;
  ChannelSecurity channel;
  // Whether the client knows the password. Needed where the node has rules for authentication.
  std::function<runtime::Task<Result<bool>>(const scram::Verifier*, bool cleartext)> ask_password;
};

// The role that the client has proved to be. A refusal is counted, logged and delayed.
runtime::Task<Result<Oid>> authenticate(CatalogManager* catalog, AuthConfig* config,
                                        const ClientLogin* client);
Counter& failed_logins(runtime::Env& env);

// Quoted and escaped, so that it can't break a line of the log.
std::string logged_text(std::string_view text);

}  // namespace quorate::sql
