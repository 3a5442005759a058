// Host-based authentication: the rules of a file in the format of pg_hba.conf.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"
#include "sql/system/session_lists.h"

namespace quorate::sql {

struct HbaClient {
  std::string address, database, user;
  bool encrypted = false;
  std::vector<std::string> roles;  // the user's own name and those it is a member of
};

struct HbaName {
  std::string text;
  bool quoted = false;  // then it is no key word
};

struct HbaRule {
  HbaRow row;
  std::vector<HbaName> databases, users;
  Bytes address, mask;  // 4 or 16 bytes; empty: all
  bool needs_certificate = false, checks_certificate_name = false;
  bool matches(const HbaClient& client) const;
};

// F0000 with the number of the first line that is wrong or not supported.
Result<std::vector<HbaRule>> parse_hba(std::string_view text);

}  // namespace quorate::sql
