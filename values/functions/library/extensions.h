// The extensions that CREATE EXTENSION can install. Their functions are named "public.NAME" in the
// registry, which resolves them but does not list them.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

inline constexpr std::string_view kExtensionPrefix = "public.";

struct ExtensionInfo {
  std::string_view name, version, comment;
  std::span<const FunctionInfo> functions;
  bool always_installed() const { return functions.empty(); }
};

std::span<const ExtensionInfo> available_extensions();
const ExtensionInfo* find_extension(std::string_view name);
// Null for a function that is built in.
const ExtensionInfo* extension_of(const FunctionInfo* function);

}  // namespace quorate::sql
