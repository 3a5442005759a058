#include "server/client/connection.h"

#include <unistd.h>

#include <cstdlib>

#include "server/cli.h"
#include "server/config_file.h"

namespace quorate::server {
namespace {

// Empty if the environment names the node.
Result<std::vector<std::string>> node_addresses(const ClientFlags& flags) {
  if (!flags.nodes.empty()) return flags.nodes;
  const std::vector<std::string> standard = {kDefaultSqlAddress};
  std::string path = flags.config;
  if (path.empty()) {
    if (std::getenv("PGHOST") || std::getenv("PGPORT")) return std::vector<std::string>();
    path = "/etc/quorate/quorate.toml";
    if (::access(path.c_str(), R_OK) != 0) return standard;
  }
  ASSIGN_OR_RETURN(const std::vector<ConfigEntry> entries, read_config_file(path));
  for (const ConfigEntry& entry : entries) {
    if (entry.key == "sql") return entry.values;
  }
  return standard;
}

std::string host_to_dial(const std::string& address) {
  std::string host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host == "0.0.0.0") return "127.0.0.1";
  return host == "::" ? "::1" : host;
}

void export_addresses(const std::vector<std::string>& addresses, bool overwrite) {
  std::string hosts, ports;
  for (const std::string& address : addresses) {
    hosts += "," + host_to_dial(address);
    ports += "," + address.substr(address.rfind(':') + 1);
  }
  ::setenv("PGHOST", hosts.substr(1).c_str(), overwrite);
  ::setenv("PGPORT", ports.substr(1).c_str(), overwrite);
}

PqConnection log_in(const char* password) {
  return {PQsetdbLogin(nullptr, nullptr, nullptr, nullptr, nullptr, nullptr, password), PQfinish};
}

}  // namespace

Status choose_node(const ClientFlags& flags) {
  ASSIGN_OR_RETURN(const std::vector<std::string> addresses, node_addresses(flags));
  if (addresses.empty())
    export_addresses({kDefaultSqlAddress}, false);
  else
    export_addresses(addresses, true);
  // libpq would prefer these to PGHOST.
  ::unsetenv("PGHOSTADDR");
  ::unsetenv("PGSERVICE");
  ::setenv("PGUSER", flags.user.c_str(), 1);
  ::setenv("PGDATABASE", flags.database.c_str(), 1);
  ::setenv("PGCONNECT_TIMEOUT", "10", 0);
  return {};
}

Result<PqConnection> connect_to_node() {
  PqConnection connection = log_in(nullptr);
  if (PQconnectionNeedsPassword(connection.get()) && ::isatty(STDIN_FILENO))
    connection = log_in(::getpass("Password: "));
  if (PQstatus(connection.get()) == CONNECTION_OK) return connection;
  std::string message = PQerrorMessage(connection.get());
  if (message.ends_with('\n')) message.pop_back();
  return unavailable(message);
}

}  // namespace quorate::server
