// The errors for a key of a row or an index entry that is too long to be written.
#pragma once

#include <string>

#include "base/limits.h"
#include "txn/transaction.h"

namespace quorate::sql {

inline Status check_key_size(BytesView key) {
  if (key.size() <= limits::kKeyBytesMax) return Status();
  return resource_exhausted("index row requires " + std::to_string(key.size()) +
                            " bytes, maximum size is " + std::to_string(limits::kKeyBytesMax));
}

inline Status old_key_too_long(BytesView key, const std::string& index) {
  return resource_exhausted("index row size " + std::to_string(key.size()) + " exceeds maximum " +
                            std::to_string(limits::kOldKeyBytesMax) + " for index \"" + index +
                            "\"");
}

// Whether the key needs cluster version 4, and that is not active. `client` may be null.
inline bool is_too_long_yet(const txn::Client* client, BytesView key) {
  return key.size() > limits::kOldKeyBytesMax && client != nullptr &&
         !client->active(Version::kThirdRelease);
}

}  // namespace quorate::sql
