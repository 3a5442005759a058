#include "objects/url.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

namespace quorate::objects {
namespace {

// A key in S3 has at most 1,024 bytes, and a file's name 255.
constexpr size_t kUrlBytesMax = 700, kNameBytesMax = 300, kPartBytesMax = 255;

bool made_of(std::string_view text, std::string_view signs) {
  return !text.empty() && std::ranges::all_of(text, [signs](char c) {
    return absl::ascii_isalnum(c) || signs.find(c) != std::string_view::npos;
  });
}

bool is_path(std::string_view path) {
  for (size_t slash; (slash = path.find('/')) != path.npos; path.remove_prefix(slash + 1))
    if (!is_name_part(path.substr(0, slash))) return false;
  return is_name_part(path);
}

bool cut_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

Status bad_url(const std::string& why) { return invalid_argument("invalid backup URL: " + why); }

}  // namespace

bool is_name_part(std::string_view part) {
  return part.size() <= kPartBytesMax && made_of(part, "._=+-") && part[0] != '.';
}

Result<Url> Url::parse(std::string_view text) {
  if (text.size() > kUrlBytesMax)
    return bad_url(fmt::format("it is longer than {} bytes", kUrlBytesMax));
  const bool s3 = cut_prefix(text, "s3://");
  if (!s3 && !cut_prefix(text, "file://"))
    return bad_url("write s3://BUCKET/FOLDER or file://FOLDER");
  if (text.find_first_of("@?") != text.npos)
    return bad_url("it takes no keys or parameters")
        .with_hint("Start the nodes with --s3-endpoint, --s3-region and --s3-credentials.");
  if (text.empty() || text[0] == '/')
    return bad_url(s3 ? "it names no bucket" : "file:// takes a folder relative to --backup-dir");
  if (text.ends_with('/')) text.remove_suffix(1);
  if (!is_path(text))
    return bad_url("each part needs 1 to 255 letters, digits or ._=+- and no dot in front");
  const std::string path = std::string(text) + "/";
  if (!s3) return Url{"", path};
  return Url{path.substr(0, path.find('/')), path.substr(path.find('/') + 1)};
}

std::string Url::text() const {
  std::string out = bucket.empty() ? "file://" + prefix : "s3://" + bucket + "/" + prefix;
  out.pop_back();
  return out;
}

Result<std::string> Url::object_path(std::string_view name) const {
  if (name.size() <= kNameBytesMax && is_path(name)) return prefix + std::string(name);
  return invalid_argument(
      fmt::format("invalid object name \"{}\"", escape_bytes(name.substr(0, kNameBytesMax))));
}

Result<std::string> Url::folder_path(std::string_view folder) const {
  if (folder.empty()) return prefix;
  if (folder.ends_with('/')) folder.remove_suffix(1);
  ASSIGN_OR_RETURN(const std::string path, object_path(folder));
  return path + "/";
}

Status Url::absent(std::string_view name) const {
  return not_found(fmt::format("object \"{}/{}\" does not exist", text(), name));
}

Status Url::taken(std::string_view name) const {
  return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicateObject,
                fmt::format("object \"{}/{}\" already exists with other content", text(), name));
}

Listing listing_of(std::vector<std::string> entries) {
  Listing out;
  for (std::string& entry : entries) {
    const bool folder = entry.ends_with('/');
    if (folder) entry.pop_back();
    (folder ? out.folders : out.objects).push_back(std::move(entry));
  }
  std::ranges::sort(out.folders);  // "a-b/" comes before "a/"
  return out;
}

Result<Endpoint> Endpoint::parse(std::string_view text) {
  const Status bad =
      invalid_argument("--s3-endpoint must be https://HOST[:PORT] or http://HOST[:PORT]");
  const bool tls = cut_prefix(text, "https://");
  if (!tls && !cut_prefix(text, "http://")) return bad;
  if (text.ends_with('/')) text.remove_suffix(1);
  const uint32_t usual = tls ? 443 : 80;
  uint32_t port = usual;
  if (const size_t colon = text.rfind(':'); colon != text.npos && !text.ends_with(']')) {
    if (!absl::SimpleAtoi(std::string(text.substr(colon + 1)), &port) || port == 0 || port > 65535)
      return bad;
    text = text.substr(0, colon);
  }
  const bool v6 = text.starts_with('[') && text.ends_with(']');
  if (!(v6 ? made_of(text.substr(1, text.size() - 2), ":.") : made_of(text, ".-_")) ||
      text[0] == '.')
    return bad;
  const std::string address = fmt::format("{}:{}", text, port);
  return Endpoint{tls, address, port == usual ? std::string(text) : address};
}

}  // namespace quorate::objects
