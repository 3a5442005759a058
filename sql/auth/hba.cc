#include "sql/auth/hba.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace quorate::sql {
namespace {

using HbaField = std::vector<HbaName>;

Status bad_rule(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kConfigFileError);
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

// Empty if it is no address.
Bytes address_bytes(const std::string& text) {
  char raw[16];
  if (inet_pton(AF_INET, text.c_str(), raw) == 1) return Bytes(raw, 4);
  return inet_pton(AF_INET6, text.c_str(), raw) == 1 ? Bytes(raw, 16) : Bytes();
}

std::string address_text(const Bytes& raw) {
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(raw.size() == 4 ? AF_INET : AF_INET6, raw.data(), text, sizeof text);
  return text;
}

Bytes client_bytes(std::string text) {
  if (text.starts_with('[')) text.erase(0, 1);
  const Bytes raw = address_bytes(text.substr(0, text.find_first_of("]%")));
  // An IPv4 client of an IPv6 socket.
  return raw.starts_with(Bytes(10, 0) + "\xff\xff") ? raw.substr(12) : raw;
}

// Blanks separate fields, commas the names in a field.
std::vector<HbaField> split_fields(std::string_view line) {
  std::vector<HbaField> out;
  bool continued = false;
  for (size_t i = 0; (i = line.find_first_not_of(" \t\r,", i)) != line.npos && line[i] != '#';) {
    HbaName name{"", line[i] == '"'};
    for (bool quoted = false; i < line.size(); ++i) {
      if (quoted && line.substr(i, 2) == "\"\"")
        name.text += line[i++];
      else if (line[i] == '"')
        quoted = !quoted;
      else if (!quoted && std::string_view(" \t\r,#").find(line[i]) != line.npos)
        break;
      else
        name.text += line[i];
    }
    if (!continued) out.emplace_back();
    out.back().push_back(std::move(name));
    continued = i < line.size() && line[i] == ',';
  }
  return out;
}

class RuleReader {
 public:
  explicit RuleReader(std::vector<HbaField> fields) : fields_(std::move(fields)) {}

  Result<HbaRule> read() {
    HbaRow& row = rule_.row;
    ASSIGN_OR_RETURN(row.type, word("connection type"));
    if (!is_one_of(row.type,
                   {"local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"}))
      return bad_rule("invalid connection type \"" + row.type + "\"");
    ASSIGN_OR_RETURN(rule_.databases, names("database specification", &row.databases));
    ASSIGN_OR_RETURN(rule_.users, names("role specification", &row.users));
    if (row.type != "local") RETURN_IF_ERROR(address());
    ASSIGN_OR_RETURN(row.method, word("authentication method"));
    if (row.type == "local") return rule_;  // there is no Unix socket, so it never matches
    if (!is_one_of(row.method, {"trust", "reject", "scram-sha-256", "md5", "password", "cert"}))
      return bad_rule("authentication method \"" + row.method + "\" is not supported");
    rule_.checks_certificate_name = rule_.needs_certificate = row.method == "cert";
    while (at_ < fields_.size()) {
      ASSIGN_OR_RETURN(const std::string option, word("option"));
      if (!is_one_of(option, {"clientcert=verify-ca", "clientcert=verify-full"}))
        return bad_rule("authentication option \"" + option + "\" is not supported");
      rule_.needs_certificate = true;
      rule_.checks_certificate_name |= option.ends_with("full");
      row.options.push_back(option);
    }
    if (rule_.needs_certificate && row.type != "hostssl")
      return bad_rule("cert authentication is only supported on hostssl connections");
    return rule_;
  }

 private:
  Result<HbaField> names(const std::string& what, std::vector<std::string>* texts) {
    if (at_ == fields_.size()) return bad_rule("end-of-line before " + what);
    for (const HbaName& name : fields_[at_]) {
      if (!name.quoted && name.text.starts_with('@')) return bad_rule("@file is not supported");
      texts->push_back(name.text);
    }
    return fields_[at_++];
  }

  Result<std::string> word(const std::string& what) {
    std::vector<std::string> texts;
    RETURN_IF_ERROR(names(what, &texts));
    if (texts.size() > 1) return bad_rule("multiple values specified for " + what);
    return texts[0];
  }

  Status address() {
    ASSIGN_OR_RETURN(const std::string given, word("IP address specification"));
    rule_.row.address = given;
    if (given == "all") return {};
    const size_t slash = given.find('/');
    rule_.address = address_bytes(given.substr(0, slash));
    if (rule_.address.empty())
      return bad_rule("invalid IP address \"" + given + "\" (host names are not supported)");
    if (slash == given.npos) {
      ASSIGN_OR_RETURN(const std::string mask, word("netmask specification"));
      rule_.mask = address_bytes(mask);
      if (rule_.mask.size() != rule_.address.size())
        return bad_rule("invalid IP mask \"" + mask + "\"");
    } else {
      size_t bits = SIZE_MAX;
      const char* const end = given.data() + given.size();
      if (std::from_chars(given.data() + slash + 1, end, bits).ptr != end ||
          bits > rule_.address.size() * 8)
        return bad_rule("invalid CIDR mask in address \"" + given + "\"");
      rule_.mask.resize(rule_.address.size());
      for (size_t i = 0; i < bits; ++i) rule_.mask[i / 8] |= static_cast<char>(0x80 >> i % 8);
    }
    rule_.row.address = address_text(rule_.address);
    rule_.row.netmask = address_text(rule_.mask);
    return {};
  }

  const std::vector<HbaField> fields_;
  size_t at_ = 0;
  HbaRule rule_;
};

}  // namespace

bool HbaRule::matches(const HbaClient& client) const {
  if (!is_one_of(row.type, {"host", "hostnogssenc", client.encrypted ? "hostssl" : "hostnossl"}))
    return false;
  const Bytes from = client_bytes(client.address);
  for (size_t i = 0; i < address.size(); ++i)
    if (from.size() != address.size() || ((from[i] ^ address[i]) & mask[i])) return false;
  const auto member_of = [&](const std::string& role) {
    return std::ranges::count(client.roles, role) > 0;
  };
  const auto database = [&](const HbaName& n) {
    if (n.quoted) return n.text == client.database;
    if (n.text == "sameuser") return client.database == client.user;
    if (n.text == "samerole" || n.text == "samegroup") return member_of(client.database);
    return n.text == "all" || (n.text != "replication" && n.text == client.database);
  };
  const auto user = [&](const HbaName& n) {
    if (!n.quoted && n.text.starts_with('+')) return member_of(n.text.substr(1));
    return n.text == client.user || (!n.quoted && n.text == "all");
  };
  return std::ranges::any_of(databases, database) && std::ranges::any_of(users, user);
}

Result<std::vector<HbaRule>> parse_hba(std::string_view text) {
  std::vector<HbaRule> out;
  for (int32_t number = 1; !text.empty();) {
    const int32_t first = number;
    std::string line;
    for (bool more = true; more && !text.empty(); ++number) {
      const std::string_view part = text.substr(0, text.find('\n'));
      text.remove_prefix(std::min(text.size(), part.size() + 1));
      line += part;
      if (line.ends_with('\r')) line.pop_back();
      more = line.ends_with('\\');
      if (more) line.pop_back();
    }
    std::vector<HbaField> fields = split_fields(line);
    if (fields.empty()) continue;
    Result<HbaRule> rule = RuleReader(std::move(fields)).read();
    if (!rule.ok())
      return bad_rule(std::string("line ") + std::to_string(first) + ": " +
                      rule.status().message());
    rule->row.line = first;
    out.push_back(std::move(*rule));
  }
  if (out.empty()) return bad_rule("the file contains no entries");
  return out;
}

}  // namespace quorate::sql
