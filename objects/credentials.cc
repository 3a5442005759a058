#include "objects/credentials.h"

#include <absl/strings/ascii.h>

namespace quorate::objects {

Result<Credentials> Credentials::parse(std::string_view text) {
  const auto trimmed = [](std::string_view part) {
    std::string out(part);
    absl::StripAsciiWhitespace(&out);
    return out;
  };
  Credentials out;
  for (bool ours = true; !text.empty();) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const size_t equals = line.find('=');
    const std::string name = absl::AsciiStrToLower(trimmed(line.substr(0, equals)));
    if (name.starts_with('[')) ours = name.starts_with("[default]");
    if (!ours || equals == line.npos) continue;
    const std::string value = trimmed(line.substr(equals + 1));
    if (name == "aws_access_key_id") out.key_id = value;
    if (name == "aws_secret_access_key") out.secret = value;
    if (name == "aws_session_token") out.session_token = value;
  }
  RETURN_IF_ERROR(out.check());
  return out;
}

Status Credentials::check() const {
  if (key_id.empty() || secret.empty())
    return invalid_argument("aws_access_key_id and aws_secret_access_key are both needed",
                            sqlstate::kConfigFileError);
  if (!std::ranges::all_of(key_id + session_token, absl::ascii_isgraph))
    return invalid_argument("the key's id or session token has a blank or unprintable character",
                            sqlstate::kConfigFileError);
  return {};
}

}  // namespace quorate::objects
