#include "server/client/connection.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "server/cli.h"
#include "server/config_file.h"

namespace quorate::server {
namespace {

// Empty if the environment names the node.
Result<std::vector<std::string>> node_addresses(const ClientFlags& flags) {
  if (!flags.nodes.empty()) return flags.nodes;
  if (!uses_configuration(flags)) return std::vector<std::string>();
  ASSIGN_OR_RETURN(std::vector<std::string> addresses, configured(flags, "sql"));
  if (addresses.empty()) addresses.emplace_back(kDefaultSqlAddress);
  return addresses;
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

bool uses_configuration(const ClientFlags& flags) {
  return !flags.config.empty() ||
         (flags.nodes.empty() && !std::getenv("PGHOST") && !std::getenv("PGPORT"));
}

Result<std::vector<std::string>> configured(const ClientFlags& flags, const std::string& key) {
  const std::string path = flags.config.empty() ? "/etc/quorate/quorate.toml" : flags.config;
  const std::vector<std::string> none;
  if (!uses_configuration(flags) || (flags.config.empty() && ::access(path.c_str(), R_OK) != 0))
    return none;
  ASSIGN_OR_RETURN(const std::vector<ConfigEntry> entries, read_config_file(path));
  const auto entry = std::ranges::find(entries, key, &ConfigEntry::key);
  return entry == entries.end() ? none : entry->values;
}

std::string address_to_dial(const std::string& address) {
  const std::string host = host_to_dial(address), port = address.substr(address.rfind(':'));
  return host.find(':') == host.npos ? host + port : "[" + host + "]" + port;
}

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
