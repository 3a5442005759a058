// The error for a key of a row or an index entry that is too long to be written.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"

namespace quorate::sql {

inline Status check_key_size(BytesView key) {
  if (key.size() <= limits::kKeyBytesMax) return Status();
  return resource_exhausted("index row requires " + std::to_string(key.size()) +
                            " bytes, maximum size is " + std::to_string(limits::kKeyBytesMax));
}

}  // namespace quorate::sql
