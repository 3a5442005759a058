// Finds a node and connects to it through libpq.
#pragma once

#include <libpq-fe.h>

#include <memory>

#include "server/client/client.h"

namespace quorate::server {

using PqConnection = std::unique_ptr<PGconn, decltype(&PQfinish)>;
using PqResult = std::unique_ptr<PGresult, decltype(&PQclear)>;

// Sets PGHOST and the like, which psql and connect_to_node() both read.
Status choose_node(const ClientFlags& flags);

// The value of a key in the configuration file that choose_node() uses. Empty if there is none.
Result<std::vector<std::string>> configured(const ClientFlags& flags, const std::string& key);
// Whether that file is used, or would be if it existed.
bool uses_configuration(const ClientFlags& flags);
// An address to listen on as one to connect to.
std::string address_to_dial(const std::string& address);

// Asks for a password if the node wants one and there is a terminal.
Result<PqConnection> connect_to_node();

}  // namespace quorate::server
