// The names of replication slots, our own and a publisher's.
#pragma once

#include "base/status.h"

namespace quorate::sql {

inline Status check_slot_name(const std::string& name) {
  constexpr size_t kBytesMax = 63;
  const auto refusal = [&](const char* why, SqlState state = SqlState("42602")) {
    return invalid_argument("replication slot name \"" + name + "\" " + why, state);
  };
  if (name.empty()) return refusal("is too short");
  if (name.size() > kBytesMax) return refusal("is too long", SqlState("42622"));
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos)
    return Status();
  return refusal("contains invalid character")
      .with_hint(
          "Replication slot names may only contain lower case letters, numbers, and the underscore "
          "character.");
}

}  // namespace quorate::sql
