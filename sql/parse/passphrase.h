// Keeps the secrets of backups and subscriptions out of what is logged and shown. Takes any text, since a
// statement with a typing error has its secret all the same.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace quorate::sql {

// Cuts the text where a passphrase, a key in a URL or a connection string may begin.
std::string without_passphrase(std::string text);
// A syntax error in `text` that quotes nothing from there on.
Status without_passphrase(Status error, std::string_view text);

}  // namespace quorate::sql
