#include "backup/format/names.h"

#include <fmt/format.h>

#include <charconv>

#include "backup/format/crypto.h"

namespace quorate::backup::format {
namespace {

constexpr size_t kIdBytes = 8;

bool is_hex_of(std::string_view text, size_t bytes) {
  return text.size() == 2 * bytes && text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace

Bytes random_bytes(runtime::Env& env, size_t count) {
  Bytes bytes(count, '\0');
  env.entropy(bytes.data(), count);
  return bytes;
}

std::string random_id(runtime::Env& env) { return to_hex(random_bytes(env, kIdBytes)); }

bool is_id(std::string_view text) { return is_hex_of(text, kIdBytes); }

std::string join_path(std::string_view folder, std::string_view name) {
  return folder.empty() ? std::string(name) : fmt::format("{}/{}", folder, name);
}

std::string random_object_name(runtime::Env& env, std::string_view layer_id) {
  return fmt::format("{}/{}/{}", kDataFolder, layer_id, to_hex(random_bytes(env, kSaltBytes)));
}

bool is_object_name(std::string_view name) {
  const size_t first = name.find('/'), last = name.rfind('/');
  return first < last && name.substr(0, first) == kDataFolder &&
         is_id(name.substr(first + 1, last - first - 1)) &&
         is_hex_of(name.substr(last + 1), kSaltBytes);
}

std::string manifest_name(uint64_t number) {
  return fmt::format("{}/{:016x}", kManifestFolder, ~number);
}

std::optional<uint64_t> manifest_number(std::string_view last_part) {
  uint64_t complement = 0;
  if (!is_hex_of(last_part, sizeof complement)) return std::nullopt;
  std::from_chars(last_part.data(), last_part.data() + last_part.size(), complement, 16);
  return ~complement;
}

Status in_object(std::string_view path, Status status) {
  if (status.code() != StatusCode::kCorruption) return status;
  return status.with_context(fmt::format("backup object \"{}\" is damaged", path));
}

}  // namespace quorate::backup::format
