// Keeps passwords and the secrets of backups out of what is logged and shown. These functions take
// any text, since a statement with a typing error has its secret all the same. For text that has
// been parsed, logged_statement.h hides less.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace quorate::sql {

// Stands for what is hidden.
inline constexpr std::string_view kHiddenSecret = "********";

// Cuts the text where a passphrase, a key in a URL or a connection string may begin.
std::string without_passphrase(std::string text);
// A syntax error in `text` that quotes nothing from there on.
Status without_passphrase(Status error, std::string_view text);
// Cuts it also at a role's password, and at its first string if some string mentions_secret().
std::string without_password(std::string text);

// Whether a string, such as the body of a DO block, has a secret or builds a statement that takes
// one. The secret may then come from any string around it, also from an earlier one.
bool mentions_secret(std::string_view string);
// For those who keep only the first `size` bytes of `text`: where these must be cut because of a
// routine's body that goes on beyond them. npos: nowhere.
size_t secret_of_long_body(std::string_view text, size_t size);

}  // namespace quorate::sql
