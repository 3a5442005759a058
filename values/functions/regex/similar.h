// SIMILAR TO's patterns.
#pragma once

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::sql {

// The regular expression that says the same. 22025 for an escape of several characters.
Result<Bytes> regex_of_similar(BytesView pattern, BytesView escape);

}  // namespace quorate::sql
