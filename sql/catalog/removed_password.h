// What the first superuser has in place of a verifier once its password has been removed. With an
// empty one, the password of --password-file would count again.
#pragma once

#include <string_view>

namespace quorate::sql {

// A well-formed verifier whose keys are all zeros, so that no release lets anybody in with it.
// Its salt, "removed password", tells it from a user's placeholder. Frozen: on disk.
inline constexpr std::string_view kRemovedPassword =
    "SCRAM-SHA-256$4096:cmVtb3ZlZCBwYXNzd29yZA==$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=:"
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

// Whether a role's stored verifier stands for a password.
inline bool is_password(std::string_view verifier) {
  return !verifier.empty() && verifier != kRemovedPassword;
}

}  // namespace quorate::sql
