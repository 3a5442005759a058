#include "base/zone_files.h"

#include <strings.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace quorate {
namespace {

constexpr const char* kFolder = "/usr/share/zoneinfo";
constexpr size_t kNameBytesMax = 255;

// The entry of `folder` with this name in any case. Names that begin with a dot are never found, so
// a path cannot leave the folder.
std::optional<std::string> entry_of(const std::filesystem::path& folder, std::string_view name) {
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error)) {
    std::string entry = it->path().filename().string();
    if (entry.size() == name.size() && !entry.starts_with('.') &&
        ::strncasecmp(entry.data(), name.data(), name.size()) == 0) {
      return entry;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<ZoneFile> read_zone_file(std::string_view name) {
  if (name.empty() || name.size() > kNameBytesMax) return std::nullopt;
  ZoneFile file;
  std::filesystem::path path = kFolder;
  for (;;) {
    const size_t slash = name.find('/');
    std::optional<std::string> entry = entry_of(path, name.substr(0, slash));
    if (!entry) return std::nullopt;
    path /= *entry;
    file.name += (file.name.empty() ? "" : "/") + *entry;
    if (slash == std::string_view::npos) break;
    name.remove_prefix(slash + 1);
  }
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return std::nullopt;
  std::ifstream in(path, std::ios::binary);
  file.content.assign(std::istreambuf_iterator<char>(in), {});
  if (!in) return std::nullopt;
  return file;
}

std::vector<std::string> zone_file_names() {
  std::vector<std::string> out;
  std::error_code error;
  std::filesystem::recursive_directory_iterator it(kFolder, error), end;
  for (; !error && it != end; it.increment(error)) {
    const std::string entry = it->path().filename().string();
    const bool copy = it.depth() == 0 && (entry == "posix" || entry == "right");
    if (it->is_directory(error)) {
      if (copy) it.disable_recursion_pending();
      continue;
    }
    char magic[4] = {};
    std::ifstream(it->path(), std::ios::binary).read(magic, sizeof magic);
    if (std::string_view(magic, sizeof magic) == "TZif")
      out.push_back(it->path().lexically_relative(kFolder).string());
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace quorate
