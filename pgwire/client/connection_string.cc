#include "pgwire/client/connection_string.h"

#include <charconv>
#include <map>

#include "runtime/alarm.h"

namespace quorate::pgwire {
namespace {

using ConnectionWords = std::map<std::string, std::string, std::less<>>;

constexpr size_t kConnectionStringBytesMax = 8192;
constexpr std::string_view kOptionBlanks = " \t\n\r\f\v";

// libpq's other options, each with the values that ask for no more than this client does.
constexpr std::pair<std::string_view, std::string_view> kOtherOptions[] = {
    {"channel_binding", " disable prefer "},
    {"gssencmode", " disable prefer "},
    {"target_session_attrs", " any "},
    {"sslcompression", " 0 "},
    {"sslsni", " 1 "},
    {"ssl_min_protocol_version", " TLSv1.2 "},
    {"ssl_max_protocol_version", ""},
    {"client_encoding", " UTF8 utf8 "},
    {"replication", " database "},
    {"keepalives", " 1 "},
    {"keepalives_idle", ""},
    {"keepalives_interval", ""},
    {"keepalives_count", ""},
    {"tcp_user_timeout", ""},
    {"passfile", ""},
    {"service", ""},
    {"sslpassword", ""},
    {"sslcrl", ""},
    {"sslcrldir", ""},
    {"requirepeer", ""},
    {"krbsrvname", ""},
    {"gsslib", ""},
    {"fallback_application_name", ""}};

Status bad_connection_string(const std::string& why) {
  return invalid_argument("invalid connection string syntax: " + why, sqlstate::kSyntaxError);
}

// Takes what stands before the first `separator`, and that.
std::string_view take_before(std::string_view* rest, char separator) {
  const std::string_view part = rest->substr(0, rest->find(separator));
  rest->remove_prefix(std::min(part.size() + 1, rest->size()));
  return part;
}

void skip_option_blanks(std::string_view* rest) {
  rest->remove_prefix(std::min(rest->find_first_not_of(kOptionBlanks), rest->size()));
}

Result<std::string> take_option_value(std::string_view* rest) {
  const bool quoted = rest->starts_with('\'');
  const std::string_view ends = quoted ? "'" : kOptionBlanks;
  std::string value;
  size_t at = quoted ? 1 : 0;
  for (; at < rest->size() && ends.find((*rest)[at]) == ends.npos; ++at) {
    if ((*rest)[at] == '\\' && ++at == rest->size()) break;
    value.push_back((*rest)[at]);
  }
  if (quoted && at == rest->size()) return bad_connection_string("unterminated quoted string");
  rest->remove_prefix(quoted ? at + 1 : at);
  return value;
}

Status read_option_pairs(std::string_view rest, ConnectionWords* out) {
  for (skip_option_blanks(&rest); !rest.empty(); skip_option_blanks(&rest)) {
    const std::string name(
        rest.substr(0, std::min(rest.find('='), rest.find_first_of(kOptionBlanks))));
    rest.remove_prefix(name.size());
    skip_option_blanks(&rest);
    if (!rest.starts_with('=')) return bad_connection_string("missing \"=\" after a word");
    rest.remove_prefix(1);
    skip_option_blanks(&rest);
    ASSIGN_OR_RETURN((*out)[name], take_option_value(&rest));
  }
  return Status();
}

template <class Number>
bool read_whole_number(std::string_view text, Number* out, int base = 10) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), *out, base);
  return error == std::errc() && end == text.end();
}

Status decode_percents(std::string* text) {
  for (size_t at = 0; (at = text->find('%', at)) != text->npos; ++at) {
    uint8_t byte = 0;
    if (text->size() - at < 3 || !read_whole_number(text->substr(at + 1, 2), &byte, 16) ||
        byte == 0)
      return bad_connection_string("invalid percent-encoded token");
    text->replace(at, 3, 1, static_cast<char>(byte));
  }
  return Status();
}

Status read_option_uri(std::string_view rest, ConnectionWords* options) {
  ConnectionWords& out = *options;
  rest.remove_prefix(rest.find("//") + 2);
  if (rest.find('@') < rest.find('/')) {
    std::string_view who = take_before(&rest, '@');
    out["user"] = take_before(&who, ':');
    out["password"] = who;
  }
  std::string_view path = take_before(&rest, '?');
  // It would be the rest of a password, and errors name the host.
  if (path.find('@') != path.npos) return bad_connection_string("write \"@\" as %40, \"/\" as %2F");
  for (std::string_view hosts = take_before(&path, '/'); !hosts.empty();) {
    const std::string_view one = take_before(&hosts, ',');
    const size_t colon = one.find(':', one.starts_with('[') ? one.find(']') : 0);
    const std::string_view comma = hosts.empty() ? "" : ",";
    out["host"].append(one.substr(0, colon)).append(comma);
    out["port"].append(colon == one.npos ? "5432" : one.substr(colon + 1)).append(comma);
  }
  out["dbname"] = path;
  while (!rest.empty()) {
    std::string_view pair = take_before(&rest, '&');
    if (pair.find('=') == pair.npos) return bad_connection_string("missing \"=\" in the URI");
    const std::string name(take_before(&pair, '='));
    out[name] = pair;
  }
  for (auto& [name, value] : out) RETURN_IF_ERROR(decode_percents(&value));
  return Status();
}

std::string take_option(ConnectionWords& options, const char* name, std::string otherwise = {}) {
  const auto node = options.extract(name);
  return node.empty() || node.mapped().empty() ? otherwise : node.mapped();
}

Status take_addresses(ConnectionWords& options, std::vector<std::string>* out) {
  if (options.contains("host") && options.contains("hostaddr"))
    return unimplemented("connection option \"hostaddr\" beside \"host\"");
  const std::string all_hosts = take_option(options, "host", take_option(options, "hostaddr"));
  const std::string all_ports = take_option(options, "port", "5432");
  const auto commas = std::ranges::count(all_ports, ',');
  if (commas > 0 && commas != std::ranges::count(all_hosts, ','))
    return bad_connection_string("the numbers of hosts and of ports differ");
  for (std::string_view hosts = all_hosts, ports = all_ports; !hosts.empty();) {
    std::string host(take_before(&hosts, ','));
    const std::string_view port = commas > 0 ? take_before(&ports, ',') : ports;
    uint16_t number = 5432;
    if (!port.empty() && (!read_whole_number(port, &number) || number == 0))
      return bad_connection_string("invalid port number");
    if (host.empty() || host[0] == '/' || host[0] == '@')
      return unimplemented("a connection through a Unix-domain socket");
    if (host[0] != '[' && host.find(':') != host.npos) host = '[' + host + ']';
    out->push_back(host + ':' + std::to_string(number));
  }
  return Status();
}

Status take_tls(ConnectionWords& options, ConnectionString* out) {
  using Check = runtime::TlsSettings::Check;
  runtime::TlsSettings tls{.ca_file = take_option(options, "sslrootcert"),
                           .certificate_file = take_option(options, "sslcert"),
                           .key_file = take_option(options, "sslkey")};
  const bool system = tls.ca_file == "system";
  if (system) tls.ca_file.clear();
  const std::string mode = take_option(options, "sslmode", system ? "verify-full" : "prefer");
  // Anybody can get a certificate from one of the system's authorities.
  if (mode != "verify-full" && (system || (mode == "verify-ca" && tls.ca_file.empty())))
    return bad_connection_string("this sslmode needs a file as sslrootcert");
  if (mode == "disable") return Status();
  out->login.tls_optional = mode == "allow" || mode == "prefer";
  if (out->login.tls_optional || mode == "require" || mode == "verify-ca")
    tls.check = tls.ca_file.empty() ? Check::kNothing : Check::kIssuer;
  else if (mode != "verify-full")
    return bad_connection_string("invalid sslmode value");
  out->tls = std::move(tls);
  return Status();
}

Status check_other_option(const std::string& name, const std::string& value) {
  for (const auto& [known, accepted] : kOtherOptions) {
    if (known != name) continue;
    if (value.empty() || accepted.find(' ' + value + ' ') != accepted.npos) return Status();
    return unimplemented("this value of connection option \"" + name + "\"");
  }
  return bad_connection_string("invalid connection option");
}

}  // namespace

Result<ConnectionString> parse_connection_string(std::string_view text) {
  if (text.size() > kConnectionStringBytesMax) return bad_connection_string("it is too long");
  ConnectionWords options;
  const bool is_uri = text.starts_with("postgresql://") || text.starts_with("postgres://");
  RETURN_IF_ERROR(is_uri ? read_option_uri(text, &options) : read_option_pairs(text, &options));
  ConnectionString out;
  RETURN_IF_ERROR(take_addresses(options, &out.addresses));
  RETURN_IF_ERROR(take_tls(options, &out));
  out.login.user = take_option(options, "user", out.login.user);
  out.login.database = take_option(options, "dbname", out.login.user);
  out.login.password = take_option(options, "password");
  for (const char* name : {"options", "application_name"})
    if (const std::string value = take_option(options, name); !value.empty())
      out.login.parameters.emplace_back(name, value);
  int32_t seconds = 0;
  if (!read_whole_number(take_option(options, "connect_timeout", "0"), &seconds))
    return bad_connection_string("invalid connect_timeout");
  if (seconds > 0) out.timeout = std::chrono::seconds(seconds);
  for (const auto& [name, value] : options) RETURN_IF_ERROR(check_other_option(name, value));
  return out;
}

runtime::Task<Status> connect_to(Client* client, ConnectionString target,
                                 const runtime::TlsDialers* dialers, runtime::CancelToken token) {
  std::unique_ptr<runtime::TlsDialer> dialer;
  if (target.tls && *dialers) {
    CO_ASSIGN_OR_RETURN(dialer, (*dialers)(*target.tls));
    target.login.encrypt = std::bind_front(&runtime::TlsDialer::encrypt, dialer.get());
  } else if (target.tls && !target.login.tls_optional) {
    co_return unimplemented("TLS on this server");
  }
  Status last = invalid_argument("the connection string names no host");
  for (const std::string& address : target.addresses) {
    const runtime::Alarm alarm(*client->env().executor, target.timeout,
                               unavailable("timeout expired"), token);
    const runtime::CancelToken limited = alarm.token();
    last = co_await client->connect(address, &target.login, limited);
    if (last.ok()) break;
    client->close();
    CO_RETURN_IF_ERROR(token.status());
  }
  co_return last;
}

}  // namespace quorate::pgwire
