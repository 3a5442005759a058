// How a node admits clients, as it tells another node (node/access_service.h).
#pragma once

#include <string>

#include "base/bytes.h"

namespace quorate::node {

struct Admission {
  Bytes rules;                      // a digest of those of --hba; empty: every client is trusted
  std::string first_verifier;       // of --password-file; empty: none
  bool password_is_stored = false;  // ALTER ROLE has set or removed it, so no such file counts
  uint64_t rules_since =
      0;  // when the node got these rules, in microseconds since 1970; 0: unknown
  template <class A>
  void serialize(A& a) {
    a(rules, first_verifier, password_is_stored, rules_since);
  }
};

}  // namespace quorate::node
