// The file FORMAT of a store, which every release reads before it trusts anything else there.
#pragma once

#include "runtime/env.h"

namespace quorate::storage {

inline constexpr std::string_view kFormatFile = "FORMAT";
inline constexpr std::string_view kFormatText = "quorate store, format ";
// Format 2 has the layout of format 1. It says that the rows may need cluster version 3.
inline constexpr uint64_t kNewestFileFormat = 2;

// Makes release 0.1 refuse the open store in `directory`. Idempotent.
runtime::Task<Status> raise_format_file(runtime::Env* env, std::string directory);

}  // namespace quorate::storage
