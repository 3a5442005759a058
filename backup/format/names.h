// The names of a folder's objects, and errors that carry them.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/status.h"
#include "runtime/env.h"

namespace quorate::backup::format {

inline constexpr std::string_view kKeyName = "key", kManifestFolder = "manifest",
                                  kDataFolder = "data";

Bytes random_bytes(runtime::Env& env, size_t count);
// Of a folder or a layer: 16 hex digits.
std::string random_id(runtime::Env& env);
bool is_id(std::string_view text);

// `folder` may be empty.
std::string join_path(std::string_view folder, std::string_view name);

// It is also the object's salt.
std::string random_object_name(runtime::Env& env, std::string_view layer_id);
bool is_object_name(std::string_view name);

// The number is complemented, so that a listing gives the newest first.
std::string manifest_name(uint64_t number);
std::optional<uint64_t> manifest_number(std::string_view last_part);

// Decoders say what is wrong, and this adds where. Only kCorruption is changed.
Status in_object(std::string_view path, Status status);
template <class T>
Result<T> in_object(std::string_view path, Result<T> result) {
  if (result.ok()) return result;
  return in_object(path, result.status());
}

}  // namespace quorate::backup::format
